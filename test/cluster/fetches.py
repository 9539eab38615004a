#!/usr/bin/python3
"""What a broker answers to a Fetch, by who asks and by its role."""

from kit import Cluster, errors, main, same, scenario, until
from kit.kwire import Client


def topic_id(c, name="t"):
    return c.running()[0].ask("Metadata", 12, topics=[{"name": name}])["topics"][0]["topic_id"]


def request(c, partitions=(0,), **more):
    rows = [{"partition": p, "fetch_offset": 0, "partition_max_bytes": 9999} for p in partitions]
    return {"topics": [{"topic_id": topic_id(c), "partitions": rows}], "min_bytes": 1, **more}


def rows_of(answer):
    return [p for t in answer["responses"] for p in t["partitions"]]


@scenario("a broker that does not lead names the leader and its address")
def _():
    c = Cluster()
    c.create("t", [(1, 2)])
    for node in c[2], c[3]:  # a follower, and a broker without a replica
        got = node.ask("Fetch", 16, **request(c))
        same(["NOT_LEADER_OR_FOLLOWER"], errors(got), f"the answer of {node}")
        same(1, rows_of(got)[0]["current_leader"]["leader_id"], "the leader")
        told = [(e["node_id"], e["port"]) for e in got["node_endpoints"]]
        same([(1, c[1].port)], told, "its address")


@scenario("only a follower on the brokers' listener reads what is not committed")
def _():
    c = Cluster(broker_session_timeout_ms=60000, replica_lag_time_max_ms=60000)
    c.create("t")
    c[3].pause()
    c[1].produce("t", 0, ["a"], acks=1)
    as_follower = request(c, replica_state={"replica_id": 3, "replica_epoch": 1 << 40})
    same(b"", rows_of(c[1].ask("Fetch", 17, **as_follower))[0]["records"], "as a client")
    with Client((c[1].host, c[1].listens["INNER"])) as inner:
        same(b"", rows_of(inner.ask("Fetch", 17, **request(c)))[0]["records"], "as a consumer")
        assert rows_of(inner.ask("Fetch", 17, **as_follower))[0]["records"]
        stranger = inner.ask("Fetch", 17, **request(c, replica_state={"replica_id": 77}))
        assert errors(stranger) and not rows_of(stranger)[0]["records"], stranger


@scenario("a fetch from before a follower began its log anew vouches for nothing")
def _():
    c = Cluster(broker_session_timeout_ms=60000, replica_lag_time_max_ms=60000)
    c.create("t", [(1, 2, 3)])
    c[3].pause()
    c[1].produce("t", 0, ["a"], acks=1)

    def fetch(inner, copy_number, offset):
        asked = request(c, replica_state={"replica_id": 3, "replica_epoch": 1 << 40})
        asked["topics"][0]["partitions"][0].update(copy_number=copy_number, fetch_offset=offset)
        return errors(inner.ask("Fetch", 17, **asked))

    with Client((c[1].host, c[1].listens["INNER"])) as inner:
        same([], fetch(inner, 1, 0), "the new copy")
        same(["NOT_LEADER_OR_FOLLOWER"], fetch(inner, 0, 1), "the old one")


@scenario("a waiting session learns that the lead has gone, and goes on when it is back")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)] * 8)
    with c[1].client() as client:
        session = client.ask("Fetch", 17, **request(c, range(8), session_epoch=0))["session_id"]
        poll = {"session_id": session, "min_bytes": 1, "max_wait_ms": 50000}
        client.send("Fetch", 17, session_epoch=1, **poll)
        c.lead("t", {5: 2})
        got = client.receive("Fetch", 17)
        same(["NOT_LEADER_OR_FOLLOWER"], errors(got), "while it waits")
        same([5], [p["partition_index"] for p in rows_of(got)], "the partitions with news")
        c.write("t", ["a"], 5)
        c.lead("t", {5: 1})
        until(lambda: c[1].fetch("t", 5, 0)[1], "the old leader does not serve again")
        got = rows_of(client.ask("Fetch", 17, session_epoch=2, **poll))
        same([(5, True)], [(p["partition_index"], bool(p["records"])) for p in got], "afterwards")


main()
