#!/usr/bin/python3
"""Health, readiness and searches tell the truth about nodes that are cut off or behind."""

import re
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from kit import Broker, Cluster, errors, main, new_topic, numbered, options, same, scenario
from kit import stays, step, until
from kit.health import console, health, is_healthy, is_named, is_reported
from kit.process import in_memory
from kit.relays import Relays
from kit.requests import OF_BROKER, SET
from kit.secured import Secured, basic

SEARCHES = (
    "/api/v1/search?" + urllib.parse.urlencode({"query": "* | count", "topic": "t"}),
    "/loki/api/v1/query_range?" + urllib.parse.urlencode({"query": '{topic="t"}'}),
    "/loki/api/v1/labels",
)


def is_ready(node):
    return node.get("/readyz")[0] == 200


def both_say(c, kind, *causes):
    """Waits until the command finds just these, and the console the same. Returns their texts."""
    seen = []

    def agree():
        told = health(c)
        found = [f["cause"] for f in told.get("findings", []) if f["kind"] == kind]
        seen[:] = found, sorted(told.get(kind + "s", [])), sorted(console(c[1], kind + "s"))
        return found == list(causes) and seen[1] == seen[2]

    until(agree, lambda: f"not {causes} in both, but {seen}")
    return seen[1]


def follow_advice(c, text):
    c.rollway(*re.search("`rollway (.*?)`", text)[1].split())


def set_key(node, key, value):
    same("NONE", node.alter(OF_BROKER, str(node.id), (key, SET, str(value)))[0])


@scenario("a node that is cut off says so, is not ready, and gives no old counts")
def _():
    c = Cluster(network=Relays(), voters=3, rollway_http_search="on", rollway_http_rpc="on")
    active = c.active_controller()
    alone, other = [n for n in c.brokers if n is not active]
    c.create("t", [(alone.id, other.id, active.id)], rollway_search="on")
    c.write("t", numbered("before", 3))
    step("the leader is cut off")
    c.cut_off(alone)
    c.settled("t")
    c.write("t", numbered("after", 4))
    for path in SEARCHES:
        status, text = alone.get(path)
        assert "cut off" in text and '"count"' not in text, f"{path}: {status} {text}"
    assert '"count":7' in other.get(SEARCHES[0])[1]
    assert "cut off" in alone.get("/readyz")[1] and is_ready(other)
    is_reported(c, alone, "cut_off")
    step("health, asked at that node, takes the others' word")
    is_named(c, f"broker {alone.id} runs, but", "t-0: under-replicated", at=alone)
    c.mend()
    is_healthy(c)
    assert '"count":7' in alone.get(SEARCHES[0])[1]
    until(lambda: is_ready(alone), "it does not get ready again")


@scenario("without a controller all brokers stay ready, and search")
def _():
    c = Cluster(rollway_http_search="on")
    c.create("t", rollway_search="on")
    c.write("t", numbered("line", 3))
    until(lambda: all(map(is_ready, c.brokers)), "the brokers do not get ready")
    c.controller.kill()
    until(lambda: c[1].metric("rollway_cluster_metadata_age_seconds") >= 5, "metadata stays young")
    stays(lambda: all(map(is_ready, c.brokers)), "a broker is not ready", 1)
    assert '"count":3' in c[2].get(SEARCHES[0])[1]
    step("a broker that dies now stays in the metadata, but is not said to serve")
    c[3].kill()
    assert "it may be down" in c[1].says("cause=link_broken ")


@scenario("a broker that cannot fetch is named, and is not ready until it has caught up")
def _():
    keys = {"replica_lag_time_max_ms": 1500, "replica_socket_timeout_ms": 1000}
    keys["broker_session_timeout_ms"] = 60000  # or the broken link may move the leader to node 2
    c = Cluster(network=Relays(), rollway_http_rpc="on", **keys)
    c.create("t", [(1, 2, 3)])
    c.create("own", [(3,), (3,)], min_insync_replicas=1)
    c.network.cut(c[3], [c[1]], ["INNER"])
    c.write("t", ["meanwhile"])
    is_reported(c, c[3], "leader_unreachable")
    is_named(c, "broker 3 is behind: .* t-0")
    until(lambda: re.search(r"(?s)broker 3: .*broker 3 is behind", str(console(c[2]))), "console")
    step("after a restart one replica is enough to keep it from being ready")
    c[3].stop()
    c[3].start()
    until(lambda: "1 of this broker's 3 replicas" in c[3].get("/readyz")[1], "it does not say so")
    c.mend()
    is_healthy(c)
    until(lambda: is_ready(c[3]), "it does not get ready")


@scenario("a planned move is no fault, and a partition without a leader says whom it waits for")
def _():
    c = Cluster()
    c.create("t", [(1, 2)])
    c.create("alone", [(2,)], min_insync_replicas=1)
    for _ in range(10):
        c.write("t", ["x" * 900000])
    set_key(c[3], "follower.replication.throttled.rate", 1000)
    c.configure("t", follower_replication_throttled_replicas="*")
    c.reassign("t", {0: [1, 3]})
    until(lambda: 3 in c.partitions("t")[0].replicas, "the move does not begin")
    told = is_healthy(c)
    same((1, 0), (told["moving_partitions"], told["under_replicated_partitions"]), "the counts")
    assert '"under_replicated_partitions": 0' in c[1].rollway("topic", "list", "t", "--json")
    assert re.search(r'underreplicated\{.*"t".*\} 0', c[1].get("/metrics/kafka")[1])
    until(lambda: is_ready(c[3]), "the broker that is being filled is not ready")
    c[2].kill()
    is_named(c, "broker 2 is down", "alone-0: no leader; it waits for broker 2 ")
    until(lambda: "alone-0: no leader; it waits for broker 2 " in str(console(c[1])), "the console")
    c[2].wipe()
    c[2].start()
    is_named(c, "alone-0: no leader; it waits for broker 2 .*its disk is new")


@scenario("two voters get a warning, and a level that is not raised a note")
def _():
    c = Cluster(voters=2, rollway_version_auto_upgrade="false", rollway_http_rpc="local")
    told = is_healthy(c)
    assert "two voters" in "".join(told["warnings"]), told
    assert "rollway.version is 0" in "".join(told["notes"]), told
    for kind in ("warnings", "notes"):
        wanted = sorted(told[kind])
        until(lambda: sorted(console(c[2], kind)) == wanted, f"other {kind} are shown")


@scenario("topics that are created and deleted block neither health nor may-stop")
def _():
    b, ended = Broker(), []

    def churn(name):
        with b.client() as connection:
            while not ended:
                connection.create(name)
                connection.ask("DeleteTopics", 3, topic_names=[name], timeout_ms=30000)

    with ThreadPoolExecutor() as pool:
        churning = [pool.submit(churn, name) for name in "abc"]
        try:
            for _ in range(30):
                b.rollway("cluster", "health")
                b.rollway("cluster", "may-stop", 1, "--accept-unavoidable")
        finally:
            ended.append(True)
    for one in churning:
        one.result()


@scenario("a dead voter is a problem for the command and for the console")
def _():
    c = Cluster(voters=3)
    c[3].kill()
    assert "voter 3 " in both_say(c, "problem", "voter_silent")[0]


@scenario("shared racks and too few copies get warnings, whose commands mend them")
def _():
    c = Cluster(start=False, min_insync_replicas=1)
    c.add(4)
    for node, rack in zip(c.brokers, "abca"):
        node.keys["broker.rack"] = rack
    c.start()
    c.create("t", [(1, 2, 4)], min_insync_replicas=2)
    is_healthy(c)
    follow_advice(c, *both_say(c, "warning", "replicas_share_rack"))
    c.create("u", [(1,)], min_insync_replicas=1)
    c.create("v", [(1, 2)], min_insync_replicas=1)
    until(lambda: "alter u v " in both_say(c, "warning", "few_replicas")[0], "one is not named")
    follow_advice(c, *both_say(c, "warning", "few_replicas"))
    is_healthy(c)
    follow_advice(c, *both_say(c, "warning", "low_min_isr"))
    both_say(c, "warning")


@scenario("settings that weaken an acknowledgement get warnings, whose commands mend them")
def _():
    lazy, unclean = "log.flush.interval.messages", "unclean.leader.election.enable"
    c = Cluster(start=False)
    c.controller.keys.update({unclean: "true", lazy: 9})
    c[2].keys[lazy] = 10000
    c.start()
    c.create("t")
    texts = both_say(c, "warning", "lazy_flush", "unclean_election")
    assert texts[0].startswith(f"node 100 has {unclean}=true ("), texts
    assert texts[1].startswith(f"node 2 has {lazy}=10000 ("), texts
    c.controller.says(f"node 100 has {unclean}=true")
    c[2].says(f"node 2 has {lazy}=10000")
    step("what is stored in the cluster wins")
    c.rollway("cluster", "config", "set", unclean + "=false", lazy + "=5")
    until(lambda: "all brokers" in both_say(c, "warning", "lazy_flush")[0], "the file is blamed")
    follow_advice(c, *both_say(c, "warning", "lazy_flush"))
    both_say(c, "warning")
    set_key(c[3], lazy, 7)
    follow_advice(c, *both_say(c, "warning", "lazy_flush"))
    both_say(c, "warning")
    step("topics")
    c.create("synced", flush_messages=9, flush_ms=0)
    c.configure("t", flush_messages=9, unclean_leader_election_enable="true")
    texts = both_say(c, "warning", "lazy_flush", "unclean_election")
    c.rollway("cluster", "health", "-e")  # exits with 0
    for text in texts:
        assert "alter t --set" in text, text
        follow_advice(c, text)
    both_say(c, "warning")
    step("one command mends many topics, also those that inherit flush.messages")
    c.rollway("cluster", "config", "set", lazy + "=50", "log.flush.interval.ms=0")
    for i in range(6):
        c.create(f"lazy{i}", flush_ms=1000)
    until(lambda: both_say(c, "warning", "lazy_flush")[0].startswith("6 topics"), "not all")
    (text,) = both_say(c, "warning", "lazy_flush")
    assert "flush.ms other than 0" in text and "inherited" in text, text
    follow_advice(c, text)
    both_say(c, "warning")
    step("a broker's own check says what it cannot see")
    settings = c[2].dir + "/server.properties"
    told = c[2].try_rollway("server", "--config", settings, "--check-config").stderr
    assert f"node 2 has {lazy}=10000" in told and "are not checked" in told, told


@scenario("a voter that no broker's settings name is heard")
def _():
    c = Cluster(voters=3)
    late = c.add_controller(20, "rollway")
    late.keys["unclean.leader.election.enable"] = "true"
    late.start()
    until(lambda: not c[1].try_rollway("cluster", "quorum", "add", 20).returncode, "not added")
    until(lambda: "node 20 has unclean" in str(health(c).get("warnings")), "it is not heard")


@scenario("what a user may not see is not called broken, nor healthy")
def _():
    b = Secured("rollway.http.rpc=on", users=["ops"])
    with b.client() as admin:
        admin.create("secret")
    done = b.try_rollway("cluster", "health", "-e")
    same(4, done.returncode, "the exit code")
    told = done.stdout
    assert told.startswith("unknown: ") and "permission to describe the cluster" in told, told
    assert "topics that this user may not describe" in told, told
    b.allow("allow ANONYMOUS describe cluster", "allow ops describe cluster")
    until(lambda: "topics are not checked" in b.try_rollway("cluster", "health").stdout, "silence")
    same([], console(b, **basic("ops")), "the console's problems")


@scenario("the troubles of a node that is only a controller are shown")
def _():
    c = Cluster(start=False, rollway_http_rpc="on")
    c.controller.keys["rollway.disk.free.bytes.min"] = 1 << 60
    c.start()
    is_reported(c, c.controller, "disk_full")
    assert "controller 100: " in str(console(c[1]))


@scenario("a forwarded request outlives the time-out of another client's")
def _():
    def create(name, timeout_ms):
        fields = {**new_topic(name, [(2,)]), "timeout_ms": timeout_ms}
        return errors(c[1].ask("CreateTopics", 4, **fields))

    c = Cluster(network=Relays())
    same([], create("first", 60000), "errors")
    c.network.cut(c[1], [c.controller])
    with ThreadPoolExecutor() as pool:
        patient = pool.submit(create, "patient", 60000)
        same(["REQUEST_TIMED_OUT"], create("hasty", 1000), "the errors of the hasty one")
        c.mend(late=True)
        same([], patient.result(), "the errors of the patient one")


@scenario("a node that dies during a login is not blamed for its password or protocol")
def _():
    options.secured = True
    folders = [in_memory() for _ in range(4)]  # an overdue sync is an error too
    c = Cluster(start=False)
    for node in c.nodes:
        node.data = folders.pop()
    c.start()
    c.create("t", [(1, 2, 3)])
    c[1].pause()
    step("node 2 connects to it while it hangs")
    c[2].stop()
    c[2].start()
    c.create("u", [(2, 3)])
    c[1].kill()
    is_named(c, "broker 1 is down")
    for node in c.running():
        same([], re.findall("level=error.*", node.log()), f"the errors of {node}")


main()
