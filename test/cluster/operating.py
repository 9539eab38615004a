#!/usr/bin/python3
"""Maintenance mode, a cluster that looks after its replicas, and the report."""

import collections
import json
import os
import tarfile

from kit import SPREAD, Cluster, here, main, new_topic, options, same, scenario, step, until
from kit.health import health, is_named, is_reported
from kit.permits import AUTHORIZER
from kit.secured import Secured, basic


def ask(c, *words):
    return json.loads(c.rollway(*words, "--json"))


def leaders(c, topic):
    return [p.leader for p in c.settled(topic)]


def admin_call(at, method, **fields):
    return at.json("/rollway.v1.AdminService/" + method, fields)


@scenario("a broker in maintenance leads only what no other can, also after restarts")
def _():
    c = Cluster(rollway_http_rpc="local", rollway_http_anonymous="rpc")
    c.create("t", SPREAD)
    c.create("single", [(1,)])
    c[1].rollway("cluster", "maintenance", "on", 7, status=5)
    assert "1, such as single-0" in c.rollway("cluster", "maintenance", "on", 1)
    until(lambda: 1 not in leaders(c, "t"), "broker 1 still leads")
    same([[1, 2, 3]] * 3, [sorted(p.isr) for p in c.settled("t")], "the replicas in sync")
    same([1], ask(c, "cluster", "info")["in_maintenance"])
    assert "broker 1 is in maintenance; partitions that it leads: 1" in health(c)["notes"]

    def only_single_would_stop():
        told = admin_call(c[2], "MayStop", node=1)
        return told.get("unavoidable") and [r.split()[0] for r in told["reasons"]] == ["single-0"]

    until(only_single_would_stop, "MayStop does not name just that")

    step("it restarts, and so does the controller")
    for node in [c[1]] + [c.controller] * (options.controller == "rollway"):
        node.stop()
        node.start()
    c.formed()
    c.settled("t")
    c.elect("t", range(3))
    assert 1 not in leaders(c, "t")
    until(lambda: leaders(c, "single") == [1], "its only replica does not lead")
    rows = ask(c, "cluster", "maintenance", "status")["brokers"]
    same([True, False, False], [row["maintenance"] for row in rows])
    until(lambda: admin_call(c[1], "MayStop", node=3).get("mayStop"), "broker 3 may not stop")

    step("the console's method ends the mode")
    assert admin_call(c[2], "GetCluster")["nodes"][0]["maintenance"]
    admin_call(c[2], "SetMaintenance", node=1, enabled=False)
    until(lambda: sorted(leaders(c, "t")) == [1, 2, 3], "broker 1 does not lead again")


@scenario("a broker that dies while there is no controller is not shown as running")
def _():
    c = Cluster()
    c.controller.kill()
    c[3].kill()
    rows = ask(c, "cluster", "maintenance", "status")["brokers"]
    same({1: True, 2: True, 3: False}, {row["node"]: row["running"] for row in rows})


@scenario("topics that the user may not describe are not passed over in silence")
def _():
    c = Cluster(authorizer_class_name=AUTHORIZER, allow_everyone_if_no_acl_found="true")
    c.create("hidden", [(3,)])
    same("", c[1].try_rollway("cluster", "maintenance", "status").stderr)
    c.rollway("acl", "allow", "bob", "describe", "--topic", "hidden")
    for node in c.brokers:
        until(lambda n=node: "hidden" not in n.rollway("topic", "list"), "the ACL does not hold")
    for status, words in (
        (4, ("drain", 3)),
        (4, ("remove", 3)),
        (4, ("grow",)),
        (7, ("rebalance",)),
        (7, ("maintenance", "on", 3)),
        (7, ("maintenance", "status")),
    ):
        done = c[1].try_rollway("cluster", *words)
        assert done.returncode == status and "may not describe" in done.stderr, done


def set_for_all(c, **keys):
    c.rollway("cluster", "config", "set", *(f"{k.replace('_', '.')}={v}" for k, v in keys.items()))


def held(c):
    return collections.Counter(r for p in c.partitions("t") for r in p.replicas)


@scenario("nothing goes to a full disk; the cluster replaces a dead broker, and evens out")
def _():
    c = Cluster(start=False, rollway_balance_interval_ms=200)
    c.add(4).keys["rollway.disk.free.bytes.min"] = 1 << 50
    c.start()
    c.create("t", SPREAD + SPREAD[:1])
    with c[1].client() as leader:
        for _ in range(100):
            same("NONE", leader.produce("t", 0, ["x" * 8000])[0])
    is_reported(c, c[4], "disk_full")
    same(0, ask(c, "cluster", "rebalance", "--dry")["copies"], "copies")
    done = c[1].try_rollway("cluster", "drain", 3)
    assert done.returncode == 8 and "whose disk is too full" in done.stderr, done
    if options.controller == "rollway":
        c.admin("CreateTopics", 4, **new_topic("new", partitions=4, factor=1))
        assert all(p.replicas != [4] for p in c.settled("new"))
        c.delete("new")

    step("broker 3 dies, and there is no room for its replicas")
    set_for_all(c, rollway_balance_dead_broker_ms=200, rollway_balance_bytes_per_second=10000)
    c[3].kill()
    is_reported(c, c[1], "replicas_not_replaced")

    step("there is, but the rate is low")
    c.rollway("cluster", "config", "set", "--broker", 4, "rollway.disk.free.bytes.min=0")

    def slow_move():
        moves = ask(c, "cluster", "moves")["moves"]
        return [m for m in moves if m["partition"] == 0 and m["copied_bytes"]]

    (move,) = until(slow_move, "t-0 is not being copied")
    same(([1, 2, 3], [1, 2, 4]), (sorted(move["from"]), sorted(move["to"])))
    assert move["copied_bytes"] < 800000 < move["bytes"], move
    set_for_all(c, rollway_balance_bytes_per_second="1GiB")
    until(lambda: held(c) == {1: 4, 2: 4, 4: 4}, lambda: f"the replicas are at {held(c)}")

    step("it comes back, and gets its share")
    set_for_all(c, rollway_balance_dead_broker_ms=-1, rollway_balance_enable="true")
    c[3].start()
    until(lambda: held(c) == dict.fromkeys((1, 2, 3, 4), 3), lambda: f"they are at {held(c)}")
    until(lambda: sorted(leaders(c, "t")) == [1, 2, 3, 4], "the leaders are not even")
    same(100, len(c.read("t")), "records")


@scenario("a move that the balancer may not cancel is a trouble, and is logged once")
def _():
    c = Cluster(start=False, rollway_balance_interval_ms=200)
    c.add(4)
    c.add(5)
    c.start()
    c.create("t", [(1, 2)])
    for number in (2, 4):
        c[number].stop()
    c.reassign("t", {0: [1, 3, 4]})
    until(lambda: sorted(c.partitions("t")[0].isr) == [1, 3], "broker 3 has no second copy")
    set_for_all(c, rollway_balance_dead_broker_ms=200)
    is_reported(c, c[1], "moves_stuck")
    is_named(c, "1, such as t-0, which waits for broker 4, which is dead")
    same({"t"}, c.moving(), "what moves")

    step("the advice ends it")
    c.rollway("cluster", "drain", 4)
    c[1].says("ended=moves_stuck")
    same(1, c[1].log().count("cause=moves_stuck "), "lines")


def report(node, name, status=0, **how):
    node.rollway("cluster", "report", here(name), status=status, **how)
    with tarfile.open(here(name)) as archive:
        files = {m.name.split("/", 1)[1]: archive.extractfile(m).read() for m in archive}
    return {path: text.decode() for path, text in files.items()}


@scenario("a report has every node that answers, and names the others")
def _():
    c = Cluster()
    c.create("t", SPREAD, retention_ms=123456789)
    c[3].kill()
    c.formed()
    files = report(c[1], "report.tar.gz", status=7)
    assert "node 3 does not respond" in files["README.txt"], files["README.txt"]
    assert "broker 3 is down" in files["health.txt"] and "t " in files["partitions.txt"]
    assert "retention.ms=123456789" in files["topic-settings.txt"]
    same(100, json.loads(files["quorum.json"])["leader"])
    for node in [1, 2] + [100] * (options.controller == "rollway"):
        assert f"node.id={node} " in files[f"node-{node}/settings.txt"]
        assert "data directory is open" in files[f"node-{node}/log.txt"]
        assert "rollway_node_troubles" in files[f"node-{node}/metrics.txt"]
    assert ("node 100" in files["README.txt"]) == (options.controller == "kafka")
    same(0o600, os.stat(here("report.tar.gz")).st_mode & 0o777)
    c[1].rollway("cluster", "report", here("report.tar.gz"), status=6)


@scenario("a report needs its rights, and has no secret and no record")
def _():
    b = Secured(
        "rollway.http.ingest=on",
        "rollway.http.search.token=token-secret",
        "sasl.oauthbearer.token.endpoint.url=https://ann:url-secret@login.invalid/a?key=b-secret",
        "stray.line-secret=x",
        clustered=True,
    )
    b.create("t")
    b.write("t", ["record-secret"])
    headers = {**basic("admin"), "Content-Type": "application/json"}
    same(400, b.call("/loki/api/v1/push", b'{"streams": [line-secret', headers)[0])
    try:
        b.log_in("typed-secret")
    except (AssertionError, OSError):
        b.says("typed-secret")
    open_port = {"env": {"ROLLWAY_BROKERS": f"127.0.0.1:{b.open_port}"}}
    b.allow("allow ANONYMOUS describe cluster")
    b.rollway("cluster", "report", here("refused.tar.gz"), status=4, **open_port)
    assert not os.path.exists(here("refused.tar.gz"))
    b.allow("allow ANONYMOUS describe-configs cluster")
    files = report(b, "allowed.tar.gz", **open_port)
    assert "login.invalid" in files["node-1/settings.txt"]
    assert "refused logs" in files["node-1/log.txt"] and "user=(hidden)" in files["node-1/log.txt"]
    same([], [line for text in files.values() for line in text.splitlines() if "-secret" in line])


main()
