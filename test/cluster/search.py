#!/usr/bin/python3
"""Every node answers for the logs of the whole cluster, or says which partition it has missed."""

import itertools
import json
import time
import urllib.parse
import urllib.request

from kit import SPREAD, Broker, Cluster, main, same, scenario, step, until
from kit.health import is_missed
from kit.transactions import Anywhere, surely
from kit.txn_requests import Producer

SEARCHABLE = {"rollway_http_search": "local", "rollway_search_default": "on"}
MARK = "rollway.search.detected"
ALONE = ((1,), (2,), (3,))


def line(n, padding=""):
    level = "error" if n % 10 == 0 else "info"
    return f"level={level} n={n} user=u{n % 7} msg=paid{padding}"


def fill(c, lines, padding=""):
    """Line n goes to partition n % 3, in several batches."""
    for first in range(0, lines, 900):
        for p in range(3):
            numbers = range(first + p, min(first + 900, lines), 3)
            c.write("logs", [line(n, padding) for n in numbers], p)


def get(node, path, **params):
    return node.get(path + "?" + urllib.parse.urlencode(params))


def search(node, query, **params):
    status, text = get(node, "/api/v1/search", query=query, **params)
    assert status == 200, f"{query} at {node}: {status} {text}"
    *rows, end = map(json.loads, text.splitlines())
    same("end", end.get("type"), f"the last line of {query}: {end}")
    return rows


def loki(node, route, **params):
    params.setdefault("start", "1000000000")
    return node.json("/loki/api/v1/" + route, **params)["data"]


def numbers(rows):
    return [int(r["line"].split()[1][2:]) for r in rows]


def places(rows):
    return [(r["time"], r["partition"], r["offset"]) for r in rows]


class Follower:
    def __init__(self, node, **params):
        self.stream, self.position = node.open("/api/v1/search", **{"follow": 1, **params}), None
        same(200, self.stream.status)

    def rows(self, count):
        """The next ones, up to the position behind them."""
        rows = []
        for one in map(json.loads, self.stream):
            assert one.get("type") != "error", one
            if "line" in one:
                rows.append(one)
            elif "position" in one and len(rows) >= count:
                self.position = one["position"]
                return numbers(rows)
        raise AssertionError(f"the stream ends after {rows}")


def is_marked(node, topic):
    asked = {"resource_type": 2, "resource_name": topic, "configuration_keys": [MARK]}
    told = node.ask("DescribeConfigs", 1, resources=[asked])["results"][0]["configs"]
    return [row["value"] for row in told] == ["true"]


@scenario("that a topic holds logs is stored once, for every partition and leader")
def _():
    c = Cluster(rollway_http_search="local")
    c.create("billing", [(1, 2), (3, 2)], min_insync_replicas=1)
    c.create("orders")
    frames = ["\tat shop.Billing.charge(Billing.java:7)"] * 100
    c.write("billing", [*frames, line(1)], 0)
    c.write("billing", ["paid in cash"], 0)
    c.write("billing", ["paid by card"], 1)
    c.write("orders", [*frames, "paid"])
    for node in c.brokers:
        until(lambda: search(node, "paid") and is_marked(node, "billing"), "there is no mark")
    until(lambda: len(search(c[2], "paid")) == 3, "a partition is passed over")
    step("the line that it was judged by is gone, and so is the broker that judged")
    c.rollway("topic", "trim", "billing", "-p", 0, "--offset", 101, "--yes")
    c[1].stop()
    same({"paid in cash", "paid by card"}, {row["line"] for row in search(c[2], "paid")})
    step("without the mark it is judged anew")
    c.rollway("topic", "alter", "billing", "--delete", MARK)
    until(lambda: not search(c[2], "paid"), "it is still searched")
    step("a single line decides")
    c.create("quiet", [(2,)], min_insync_replicas=1)
    c.write("quiet", ["INFO hi"])
    until(lambda: search(c[2], "hi") and is_marked(c[2], "quiet"), "there is no mark")


@scenario("a search that follows forgets deleted topics, in a cluster and on a node alone")
def _():
    c, b = Cluster(**SEARCHABLE), Broker("rollway.search.default=on", http=True)
    followers = []
    for site, node in (c, c[1]), (b, b):
        for topic in "job", "logs":
            site.create(topic)
        follower = Follower(node, query="*")
        follower.rows(0)
        for topic in "job", "logs":
            site.write(topic, [line(0)])
        follower.rows(2)
        same(2, follower.position.count("~"), "the partitions in the position")
        site.delete("job")
        followers.append((site, follower))
    counter = itertools.count(1)

    def have_forgotten():
        n = next(counter)
        for site, follower in followers:
            site.write("logs", [line(n)])
            same([n], follower.rows(1))
        return all(follower.position.count("~") == 1 for _, follower in followers)

    until(have_forgotten, "a position keeps the deleted topic")
    assert have_forgotten()


@scenario("every kind of answer says what an open transaction holds back at another node")
def _():
    c = Cluster(**SEARCHABLE, transaction_state_log_num_partitions=1)
    c.create("logs", ALONE)
    c.write("logs", [line(0)], 1)
    follower = Follower(c[1], query="*")
    follower.rows(0)
    p = Producer(Anywhere(c), "job")
    surely(p.init)
    for partition in (1, 2):
        surely(lambda: p.add("logs", partition)[0])
        surely(lambda: p.produce("logs", partition, b"open"))
    c.write("logs", [line(10)], 1)
    words = "3 records were not searched"
    until(lambda: words in (one := follower.stream.readline().decode()) and '"position"' in one,
          "no position tells the follower")
    for option in ("--count", "--csv", "--json"):
        assert words in c[1].try_rollway("search", option, "level:error").stderr, option
    assert "holds back" in c[1].try_rollway("pipe", "logs", "-e").stderr
    for route, query in (("query_range", "%s"), ("query", "count_over_time(%s[1h])")):
        told = c[1].json("/loki/api/v1/" + route, query=query % '{topic="logs"}')
        assert words in told["warnings"][0], told
    assert "warning" not in get(c[1], "/api/v1/search", query="_partition:0")[1]
    surely(lambda: p.end(False))
    until(lambda: "warning" not in get(c[1], "/api/v1/search", query="*")[1], "it warns on")
    same([0, 10], sorted(numbers(search(c[1], "*"))))


@scenario("any node searches all partitions")
def _():
    c = Cluster(**SEARCHABLE, rollway_http_ingest="local")
    c.create("logs", ALONE)
    fill(c, 9000, "x" * 300)
    for node in c.brokers:
        step(f"rows at {node}")
        everything = search(node, "*")
        same(list(range(9000)), sorted(numbers(everything)), "all lines")
        same(sorted(places(everything), reverse=True), places(everything), "their order")
        same(everything[:7], search(node, "* | limit 7"), "the newest")
        same(everything[::-1][:7], search(node, "* | limit 7", order="oldest"), "the oldest")
        largest = search(node, "level:error | sort by n desc | limit 3")
        same([8990, 8980, 8970], numbers(largest), "sorted by a field")
        same([47, 50, 53], sorted(numbers(search(node, "n:50 | context partition 1"))), "context")
        at = numbers(everything).index(899)
        same(places(everything[at - 400:at + 401]), places(search(node, "n:899 | context 400")),
             "the context of the stream")
        found = search(node, "n:in(level:error user:u3 | fields n)")
        same(list(range(10, 9000, 70)), sorted(numbers(found)), "a subquery")
        step(f"groups at {node}")
        same([900], [g["count"] for g in search(node, "level:error | count")], "a count")
        (g,) = search(node, "* | stats sum(n) as s, count_uniq(user) as users, max(n) as m")
        same((sum(range(9000)), 7, 8999), tuple(g["stats"].values()), "statistics")
        same(9000, len(search(node, "* | count by n")), "many groups")
        top = search(node, "* | count by user | filter count:>1285")
        same(5, len(top), "a filter on the sums, not on their parts")
        step(f"Loki's API at {node}")
        same(["logs"], loki(node, "label/topic/values"), "a label's values")
        streams = loki(node, "query_range", query='{topic="logs"} | logfmt | n < 6')["result"]
        same(6, sum(len(s["values"]) for s in streams), "lines behind a parser")
        query = 'sum(sum_over_time({topic="logs"} | logfmt | unwrap n [3650d]))'
        (total,) = loki(node, "query", query=query, time=int(time.time()) + 60)["result"]
        same(sum(range(9000)), float(total["value"][1]), "a sum over time")
        patterns = loki(node, "patterns", query='{topic="logs"}')
        same(9000, sum(n for p in patterns for _, n in p["samples"]), "lines in patterns")
    step("tenants and advice")
    c.create("shared", [(2,)])
    for tenant in "abba":
        header = {"X-Scope-OrgID": tenant}
        same(204, c[1].get("/api/v1/ingest?topic=shared", b"HEAD~1", **header)[0], "ingestion")
    text = c[3].get("/api/v1/search?topic=shared&query=_offset:0|context+1", **header)[1]
    rows = [row for row in map(json.loads, text.splitlines()) if "line" in row]
    same([3, 0], [row["offset"] for row in rows], "a tenant's context")
    same([4], [g["count"] for g in search(c[3], "HEAD~1 | count")], "text that looks foreign")
    same([0], [g["count"] for g in search(c[3], "HEAD~2 | count")], "and that no line has")


@scenario("a search names the partition that it misses")
def _():
    c = Cluster(**SEARCHABLE)
    c.create("logs", ALONE)
    c.create("other", [(1,)])
    fill(c, 30)
    c.write("other", [line(99)])
    c[3].kill()
    for path, query in (
        ("/api/v1/search", "* | count"),
        ("/api/v1/search", "paid | limit 1"),
        ("/loki/api/v1/query_range", '{topic="logs"}'),
        ("/loki/api/v1/labels", ""),
    ):
        status, text = get(c[1], path, query=query)
        assert status == 503 and "logs-2" in text, f"{path} {query}: {status} {text}"
    same([99], numbers(search(c[2], "-topic:logs")), "what the message suggests")
    c[3].start()
    c.settled("logs")
    same([31], [g["count"] for g in search(c[2], "* | count")], "with the broker back")


@scenario("searches ride through the loss of a leader")
def _():
    c = Cluster(**SEARCHABLE)
    c.create("logs", SPREAD)
    fill(c, 30)
    follower = Follower(c[1], query="paid | limit 4")
    same(numbers(search(c[1], "paid | limit 4"))[::-1], follower.rows(4), "the backlog")
    for p in range(3):
        c.write("logs", [line(100 + p)], p)
    same([100, 101, 102], sorted(follower.rows(3)), "new lines")
    position = follower.position
    c[2].kill()
    same([33], [g["count"] for g in search(c[3], "* | count")], "a count during the election")
    is_missed(c, c[2])
    c.settled("logs")
    for p in range(3):
        c.write("logs", [line(200 + p)], p)
    same([200, 201, 202], sorted(follower.rows(3)), "lines behind a new leader")
    c.create("later", [(3, 1)])
    c.write("later", [line(300)])
    same([300], follower.rows(1), "a line of a new topic")
    again = Follower(c[3], query="paid", position=position)
    same([200, 201, 202, 300], sorted(again.rows(4)), "from a position, at another node")
    c[1].stop()


@scenario("followers index their replicas")
def _():
    c = Cluster(**SEARCHABLE)
    c.create("logs", ((1, 2, 3),) * 3)
    fill(c, 9000, "x" * 100)
    for node in c.brokers:
        until(lambda: node.metric("rollway_search_index_bytes") > 0, f"{node} has no index")


main()
