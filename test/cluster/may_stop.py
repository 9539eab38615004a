#!/usr/bin/python3
"""may-stop and the console say yes only if writes and the quorum would go on, and they agree."""

import json
from concurrent.futures import ThreadPoolExecutor

from kit import SPREAD, Cluster, main, options, same, scenario, spawn, step, until
from kit.relays import Relays
from kit.secured import Secured


def ask_console(node, about):
    told = node.json("/rollway.v1.AdminService/MayStop", {"node": about})
    names = {r.split()[0] for r in told["reasons"] if "would take no writes:" in r}
    return told["mayStop"], told["unavoidable"], names


def as_console(told):
    """What the console must say where the command has told this."""
    quorum = told["quorum"]
    stops = told["partitions"] + [quorum] * (quorum["left"] < quorum["needed"])
    names = {f"{p['topic']}-{p['partition']}" for p in told["partitions"]}
    return not stops, bool(stops) and all(s["unavoidable"] for s in stops), names


def ask(node, about, *words):
    """Both are asked at the same moment. The console gives a broker one second to answer, so it
    may say no once too often on a busy machine, but never yes."""
    with ThreadPoolExecutor() as pool:
        at_once = pool.submit(ask_console, node, about)
        done = node.try_rollway("cluster", "may-stop", about, "--json", *words)
    told = json.loads(done.stdout)
    same(0 if told["may_stop"] else 8, done.returncode, told)
    assert told["may_stop"] or not at_once.result()[0], told
    if not told["unknown"] and at_once.result() != as_console(told):
        until(lambda: ask_console(node, about) == as_console(told), f"the console differs: {told}")
    return told


def stopped(told):
    return {(p["topic"], p["partition"], p["unavoidable"]) for p in told["partitions"]}


@scenario("partitions that would stop are named, also before a dead replica has left the ISR")
def _():
    c = Cluster(rollway_http_rpc="local")
    c.create("t", SPREAD)
    c.create("loose", min_insync_replicas=1)
    c.create("single", [(2,)])
    assert ask(c[1], 1, "--wait")["may_stop"]
    c[1].rollway("cluster", "may-stop", 7, status=5)
    c[1].rollway("cluster", "may-stop", "one", status=2)

    step("what no waiting can mend")
    told = ask(c[1], 2)
    same((False, {("single", 0, True)}), (told["may_stop"], stopped(told)))
    assert ask(c[1], 2, "--accept-unavoidable")["may_stop"]
    for node in (2, c.controller.id):
        done = c[1].try_rollway("cluster", "may-stop", node, "--wait", "--timeout", "1h")
        assert done.returncode == 8 and "--accept-unavoidable" in done.stdout, done
    told = ask(c[1], c.controller.id)
    same((False, True), (told["may_stop"], told["quorum"]["unavoidable"]))

    step("a broker has died")
    c[3].kill()
    told = ask(c[1], 1, "--accept-unavoidable")
    same((False, {("t", i, False) for i in range(3)}), (told["may_stop"], stopped(told)))
    command = [options.program, "cluster", "may-stop", 1, "--wait", "-b", c[1].address]
    waiting = spawn(command, "waiting")
    assert not ask(c[2], 1)["may_stop"] and waiting.poll() is None
    c[3].start()
    same(0, waiting.wait(120), "the status of --wait")

    step("without a controller nothing is known")
    c.controller.kill()
    assert ask(c[1], 1, "--timeout", "3s")["unknown"]
    c.controller.start()


@scenario("a voter that has just died does not count")
def _():
    c = Cluster(voters=3, rollway_http_rpc="local")
    leader = c.active_controller()
    dead, other = [n for n in c.brokers if n is not leader]
    assert ask(leader, other.id, "--wait")["may_stop"]
    dead.kill()
    told = ask(leader, other.id, "--accept-unavoidable")
    assert not told["may_stop"], told
    same({"voters": 3, "left": 1, "needed": 2, "unavoidable": False}, told["quorum"])
    assert ask(leader, dead.id, "--wait")["may_stop"]


@scenario("a broker that has just been cut off does not count, although it answers")
def _():
    c = Cluster(network=Relays(), rollway_http_rpc="local")
    c.create("t")
    assert ask(c[1], 2, "--wait")["may_stop"]
    c.cut_off(c[3])
    same({("t", 0, False)}, stopped(ask(c[1], 2)))
    c.mend()


@scenario("a broker may stop that a slow move is only copying to")
def _():
    c = Cluster(rollway_http_rpc="local")
    c.create("t", [(1,)], min_insync_replicas=2, follower_replication_throttled_replicas="*")
    for _ in range(30):
        c.write("t", ["x" * 200000])
    c.rollway("cluster", "config", "set", "follower.replication.throttled.rate=1000")
    c.reassign("t", {0: [2]})
    until(lambda: 2 in c.partitions("t")[0].replicas, "the move does not begin")
    assert ask(c[3], 2, "--wait", "--timeout", "30s")["may_stop"]
    same({("t", 0, False)}, stopped(ask(c[3], 1)))


@scenario("a user from whom a topic is hidden gets no yes")
def _():
    b = Secured("rollway.http.rpc=local", clustered=True)
    b.create("secret")
    b.allow("allow ANONYMOUS describe cluster")
    assert "may not describe it" in ask(b, 1, "--accept-unavoidable")["unknown"]
    b.allow("allow ANONYMOUS describe topic secret")
    assert "settings of a topic" in ask(b, 1, "--accept-unavoidable")["unknown"]
    b.allow("allow ANONYMOUS describe-configs topic secret")
    assert ask(b, 1, "--accept-unavoidable", "--wait")["may_stop"]


main()
