"""Wildcards give nothing on Rollway's own topics; backups say what they lack, and are private."""

import os
import pathlib
import stat

from kit import batch, errors, here, main, same, scenario
from kit.alerts import RULES, group, put
from kit.permits import TOPIC as REFUSED
from kit.requests import NAMES, OF_TOPIC, SET
from kit.schemas import MARK, record, register
from kit.secured import Secured, basic

ALERTS, SCHEMAS = "__rollway_alerts", "_schemas"
RULE = group("g", {"alert": "A", "expr": "vector(1)"})
ADMIN = basic("admin")
OPERATOR = ("describe cluster", "describe-configs cluster")


def broker(*settings):
    doors = (f"rollway.http.{door}=on" for door in ("search", "ingest", "schemas", "rpc"))
    return Secured(*doors, *settings, users=["tool"])


def fill(b):
    b.create("t")
    b.write("t", ["a record"])
    put(b, RULE, headers=ADMIN)
    register(b, "t-value", record("a"), ADMIN)


def creation(c, topic, **keys):
    return NAMES[c.try_create(topic, **keys)["error_code"]]


def check_nothing_is_given(b):
    tool = b.log_in("tool")
    for topic in (ALERTS, SCHEMAS):
        same(REFUSED, creation(tool, topic, retention_ms=1), topic)
        asked = tool.ask("Metadata", 12, topics=[{"name": topic}], allow_auto_topic_creation=True)
        same([REFUSED], errors(asked), topic)
        same(403, b.call("/api/v1/ingest", "x", basic("tool"), topic=topic)[0], topic)
        method = "/rollway.v1.AdminService/CreateTopic"
        same(403, b.call(method, {"topic": topic}, basic("tool"))[0], topic)
    same(403, b.call(RULES + "/mine", RULE, basic("tool"))[0])
    same([], b.topics())

    fill(b)
    same(["t"], tool.topics())
    for topic in (ALERTS, SCHEMAS):
        topic_id = b.ask("Metadata", 12, topics=[{"name": topic}])["topics"][0]["topic_id"]
        same([REFUSED] * 9, [
            tool.fetch_batches(topic, 0, 0)[0],
            tool.produce(topic, 0, batch(key=b"k"))[0],
            tool.describe(OF_TOPIC, topic)[0],
            tool.alter(OF_TOPIC, topic, ("delete.retention.ms", SET, "1"))[0],
            tool.grow(topic, 2),
            tool.delete_records(topic, 0, 1)[0],
            creation(tool, topic, cleanup_policy="compact"),
            *errors(tool.ask("DeleteTopics", 6, topics=[{"name": topic}])),
            *errors(tool.ask("DeleteTopics", 6, topics=[{"name": None, "topic_id": topic_id}])),
        ], topic)
        same(403, b.call("/api/v1/search", None, basic("tool"), query="*", topic=topic)[0], topic)


@scenario("neither * nor a prefix nor a right on the cluster gives anything; the name does")
def _():
    b = broker()
    b.allow(*("allow tool " + right for right in (
        "all topic *", "all topic _*", "create cluster", "delete cluster")))
    b.allow("deny tool describe cluster")  # which Delete implies
    check_nothing_is_given(b)
    b.allow("allow ANONYMOUS all cluster")
    for topic in (ALERTS, SCHEMAS):
        check = ("acl", "check", "tool", "read", "--topic", topic)
        assert "only an ACL with its name" in b.try_rollway(*check).stdout, topic
    b.rollway("acl", "allow", "tool", "all", "--topic", ALERTS, "--topic", SCHEMAS)
    tool = b.log_in("tool")
    same(["NONE"] * 2, [tool.fetch_batches(topic, 0, 0)[0] for topic in (ALERTS, SCHEMAS)])
    put(b, RULE, "mine", basic("tool"))
    b.allow("deny tool read topic _*")
    same([REFUSED] * 2, [tool.fetch_batches(topic, 0, 0)[0] for topic in (ALERTS, SCHEMAS)])


@scenario("nor does allow.everyone.if.no.acl.found")
def _():
    b = broker("allow.everyone.if.no.acl.found=true")
    b.allow("deny tool describe cluster")
    check_nothing_is_given(b)


@scenario("an operator's wildcard counts for looking after replicas, and not for records")
def _():
    b = broker()
    fill(b)
    b.allow("allow tool all topic *", "allow tool describe cluster")
    tool, throttle = b.log_in("tool"), ("leader.replication.throttled.replicas", SET, "*")
    same([ALERTS, SCHEMAS, "t"], sorted(tool.topics()))
    same("compact", tool.configs(ALERTS)["cleanup.policy"])
    same(REFUSED, tool.alter(OF_TOPIC, ALERTS, throttle)[0])
    b.allow("allow tool alter cluster", "allow ANONYMOUS all cluster")
    b.rollway("acl", "check", "tool", "alter-configs", "--topic", ALERTS)
    for topic in (ALERTS, SCHEMAS):
        same("NONE", tool.alter(OF_TOPIC, topic, throttle)[0])
        same(REFUSED, tool.fetch_batches(topic, 0, 0)[0])


@scenario("not even a super user lets the rules expire")
def _():
    b = broker()
    same("INVALID_CONFIG", creation(b, ALERTS, cleanup_policy="delete"))
    put(b, RULE, headers=ADMIN)
    assert "would expire" in b.alter(OF_TOPIC, ALERTS, ("cleanup.policy", SET, "compact,delete"))[1]


@scenario("another registry makes and uses _schemas by a wildcard, until it is taken over")
def _():
    b = broker()
    b.allow("allow tool all topic *")
    tool = b.log_in("tool")
    same("NONE", creation(tool, SCHEMAS, cleanup_policy="compact"))
    same("TOPIC_ALREADY_EXISTS", creation(tool, SCHEMAS, cleanup_policy="compact"))
    same("NONE", tool.produce(SCHEMAS, 0, batch([None], b'{"keytype":"NOOP","magic":0}'))[0])
    same("NONE", tool.fetch_batches(SCHEMAS, 0, 0)[0])
    b.configure(SCHEMAS, **{MARK: "true"})
    same(REFUSED, tool.fetch_batches(SCHEMAS, 0, 0)[0], "what the shard has remembered")
    b.configure(SCHEMAS, **{MARK: "false"})
    same("NONE", tool.fetch_batches(SCHEMAS, 0, 0)[0])


@scenario("a backup names what its user cannot see, and the last copy of it is not pruned")
def _():
    b = broker()
    fill(b)
    b.allow(*("allow ANONYMOUS " + right for right in (*OPERATOR, "all topic *")))

    def back_up(more=("--visible-only",)):
        done = b.try_rollway("cluster", "backup", "--keep-last=1", *more, here("backup"))
        same(0, done.returncode, done.stderr)
        return done.stderr

    b.allow("allow ANONYMOUS alter cluster")
    b.rollway("acl", "allow", "ANONYMOUS", "read", "describe-configs", "-t", ALERTS, "-t", SCHEMAS)
    assert "not in this generation" not in back_up(())
    for topic, words in (
            (ALERTS, f"the alert rules, if there are any: this user may not read {ALERTS}"),
            (SCHEMAS, "the schemas, if there are any, of subjects that this user may not")):
        b.rollway("acl", "remove", "ANONYMOUS", "read", "-t", topic)
        said = back_up()
        assert words in said, said
        assert "any topics" not in said and "removed" not in said and "deleted" not in said, said
    said = back_up()
    same(2, said.count("stays: it is the last copy"), said)
    b.allow("deny ANONYMOUS all topic staff.*")
    assert "any topics that this user may not see" in back_up()


def modes(path):
    """What group and others may do with it, and with all below it."""
    top = pathlib.Path(here(path))
    return {one.stat().st_mode & 0o077 for one in (top, *top.rglob("*"))}


@scenario("backups, restored files, exports and spools are private; exports are audited")
def _():
    os.umask(0o022)
    b = broker("super.users=User:admin;User:ANONYMOUS")
    fill(b)
    b.rollway("user", "set", "ann", stdin="ann's own\n")
    assert "exported" not in b.log()
    b.rollway("cluster", "backup", here("new"), "--metrics-file", here("metrics"),
              env={"ROLLWAY_BACKUP_PASSPHRASE": "x"})
    b.says("exported.*user=ANONYMOUS.*operation=ExportScramKeys")
    b.rollway("schema", "export", here("schemas"))
    b.says("exported.*user=ANONYMOUS.*operation=ExportSchemas")
    b.rollway("log", "backup", b.data, here("files"))
    b.rollway("log", "restore", "--no-users", here("new"), here("restored"))
    for path in ("new", "files", "restored", "schemas"):
        same({0}, modes(path), path)
    same({0o044}, modes("metrics"))

    for folder, mode, of_data in (("open", 0o755, {0}), ("shared", 0o750, {0o050, 0o040})):
        os.mkdir(here(folder), mode)
        b.rollway("cluster", "backup", "--no-users", here(folder))
        same(mode, stat.S_IMODE(os.stat(here(folder)).st_mode))
        same(of_data, modes(folder + "/data"), folder)

    b.rollway("collect", "--exit", "--state", here("open"), here("metrics"))
    same(0o700, stat.S_IMODE(os.stat(here("open/spool")).st_mode))


main()
