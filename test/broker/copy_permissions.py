#!/usr/bin/env python3
"""Backup, mirror and promote name each kind of state that they do not copy. Speaks TAP."""

import pathlib

from kit import Broker, errors, free_port, main, same, scenario, until
from kit.group_requests import commit
from kit.logins import PLAIN_MODULE
from kit.mirror import Mirror
from kit.secured import Secured

HIDDEN = "topics that this user may not see"
# A user, what that user is denied, the backup's status and words, and those of mirror and promote.
CASES = [
    ("topics", ["all topic hidden"], 7, HIDDEN, 7, HIDDEN),
    ("settings", ["describe-configs topic t"], 1, "settings of 't'", 7, "needs DescribeConfigs"),
    ("offsets", ["all topic __consumer_offsets", "all group g"], 7, "committed offsets",
     7, "committed offsets of g"),
    ("schemas", ["all topic _schemas"], 7, "the schemas", 7, "the schemas"),
    ("alerts", ["all topic __rollway_alerts"], 7, "the alert rules", 0, "the alert rules"),
    # Several kinds share one permission, and a backup fails at the first of them.
    ("users", ["describe cluster"], 4, "the users",
     7, "SCRAM users|any ACLs|hidden topics cannot be ruled out|offsets of any groups"),
    ("quotas", ["describe-configs cluster"], 1, "the settings", 7, "any quotas|settings of groups"),
]


def mirrored_pair(users):
    old = Secured(users=users, anonymous_admin=True)
    new = Broker("offsets.topic.num.partitions=1")
    for user in "admin", *users:
        pathlib.Path(user).write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
            f'sasl.jaas.config={PLAIN_MODULE} username="{user}" password="{user}-secret";\n')
    old.create("t")
    old.write("t", ["a"])
    mirror = Mirror(old, new, "--from-config", "admin")
    mirror.reaches("t", 1)
    mirror.stop()
    return old, new


def messages(broker, *words, status=0):
    done = broker.try_rollway(*words)
    same(status, done.returncode, done.stderr)
    return done.stderr


def dry_runs(old, new, user, status=0):
    return [messages(new, "cluster", command, "--from", old.address, "--from-config", user, "--dry",
                     status=status) for command in ("mirror", "promote")]


@scenario("each kind of state is denied in turn, and backup, mirror and promote name it")
def _():
    old, new = mirrored_pair([case[0] for case in CASES])
    old.create("hidden")
    old.coordinator("g")
    until(lambda: not errors(old.ask("OffsetCommit", 8, **commit("g", "t", {0: 1}))), "no commit")
    for user, denied, backup_status, backup_words, status, words in CASES:
        everything = "cluster", "group *", "topic *", "topic _schemas", "topic __rollway_alerts"
        old.allow(*(f"allow {user} all {resource}" for resource in everything),
                  *(f"deny {user} {permission}" for permission in denied))
        output = messages(old, "-b", old.address, "--command-config", user, "cluster", "backup",
                          user + ".backup", status=backup_status)
        assert backup_words in output, (user, output)
        for output in dry_runs(old, new, user, status):
            assert all(part in output for part in words.split("|")), (user, output)
    promote = "cluster", "promote", "--from-config", "topics", "--yes", "--idle", "0"
    assert HIDDEN in messages(new, *promote, "--dry", "--visible-only")
    mirror = Mirror(old, new, "--from-config", "topics")
    mirror.says(HIDDEN)
    mirror.until(lambda: mirror.metric("faults") == 1, "the omission is not counted")
    assert HIDDEN in messages(new, *promote, status=7)
    mirror.ends(7)
    same(1, new.write("t", ["promoted"]))


@scenario("a backup with an omission is a success only if that was requested")
def _():
    old, _ = mirrored_pair(["ann"])
    old.allow("allow ann all cluster", "allow ann all topic *", "deny ann all topic hidden")
    old.rollway("user", "set", "bob", stdin="bob-secret\n")
    for words, status in ((["--no-users"], 7), (["--visible-only"], 7),
                          (["--no-users", "--visible-only"], 0)):
        messages(old, "-b", old.address, "--command-config", "ann", "cluster", "backup", "backup",
                 "--metrics-file", "success.prom", *words, status=status)
        same(status == 0, pathlib.Path("success.prom").exists())


@scenario("a dry run of the mirror names the permissions that it lacks in either cluster")
def _():
    old, _ = mirrored_pair(["ann"])
    new = Secured(users=["ann"])
    old.coordinator("g")
    until(lambda: not errors(old.ask("OffsetCommit", 8, **commit("g", "t", {0: 1}))), "no commit")
    words = ("-b", new.address, "--command-config", "ann", "cluster", "mirror", "--dry",
             "--from", f"127.0.0.1:{free_port()},{old.address}", "--from-config", "ann")
    for b in old, new:
        b.allow("allow ann describe-configs cluster", "allow ann describe-configs topic *",
                *(f"allow ann describe {what}" for what in ("cluster", "topic *", "group *")))
    output = messages(new, *words, status=7)
    for needed in ("Read on t at the source", "Write on t", "Delete on t", "AlterConfigs on t",
                   "needs Read on g", "needs Read on t in", "ClusterAction"):
        assert needed in output, output
    for b in old, new:
        b.allow(*(f"allow ann all {what}" for what in ("cluster", "topic *", "group *")))
    before = set(old.topics()), set(new.topics())
    assert "__consumer_offsets" not in before[1]
    assert "this user" not in messages(new, *words)
    same(before, (set(old.topics()), set(new.topics())))
    # The status is 7 only once the mirror itself fails.
    new.allow("deny ann delete topic t", "deny ann alter-configs topic t")
    assert "lacks Delete on t" in messages(new, *words)
    mirror = Mirror(old, new, "--from-config", "ann", "--command-config", "ann")
    mirror.until(lambda: new.committed("g", "t", [0])[0] == 1, "the offset does not follow")
    mirror.until(lambda: mirror.metric("faults") == 0, "the mirror fails")
    old.delete_records("t", 0, 1)
    mirror.says("advancing the start offset of a copy")
    mirror.stop()
    assert "needs Delete on t" in messages(new, *words, status=7)
    # A broker that is down does not hide that another one rejects the password.
    pathlib.Path("wrong").write_text(pathlib.Path("ann").read_text().replace("-secret", ""))
    messages(new, *words[:-1], "wrong", status=4)


@scenario("a restore names a partition that the backup could not read")
def _():
    old, _ = mirrored_pair(["ann"])
    old.allow("allow ann all cluster", "allow ann all topic *", "deny ann read topic t")
    assert "needs Read" in messages(old, "-b", old.address, "--command-config", "ann", "cluster",
                                    "backup", "backup", status=7)
    output = messages(Broker(), "cluster", "restore", "--yes", "backup", "t", status=7)
    assert "t lacks the records of partition 0" in output and "are restored" not in output, output


@scenario("a mirror warns of ACLs, quotas and users only if the source has some")
def _():
    old, new = mirrored_pair([])
    for output in dry_runs(old, new, "admin"):
        assert "not copied" not in output, output
    old.allow("allow ann read topic t")
    old.rollway("quota", "set", "user=ann", "producer_byte_rate=1000000")
    old.rollway("user", "set", "ann", stdin="ann-secret\n")
    for output in dry_runs(old, new, "admin"):
        assert all(f"not copied: any {kind}" in output for kind in ("ACLs", "quotas", "SCRAM"))


main()
