#!/usr/bin/python3
"""Routes on three brokers."""

import json

from kit import Cluster, main, same, scenario, until
from kit.requests import OF_TOPIC
from routed import ROUTES, TOPICS, all_of, body, sample, stored


@scenario("any node routes to topics that others lead, and a search on any node covers them")
def _():
    def has_routes(node):
        return node.describe(OF_TOPIC, "logs", ["rollway.routes"])[1]["rollway.routes"]["value"]

    def count(node):
        status, text = node.call("/api/v1/search", query="topic:logs | count")
        return status == 200 and json.loads(text.splitlines()[0]).get("count")

    c = Cluster(rollway_http_ingest="local", rollway_http_search="local")
    for topic, replicas in zip(TOPICS, [(1, 2, 3), (2, 3, 1), (3, 1, 2), (2, 1, 3)]):
        c.create(topic, [replicas])
    c.configure("logs", rollway_routes="\n".join(ROUTES))
    until(lambda: all(has_routes(node) for node in c.brokers), "a broker lacks the routes")
    for node in c.brokers:
        same((204, b""), node.call("/api/v1/ingest", body(all_of(sample()))))
    same({topic: lines * 3 for topic, lines in sample().items()}, stored(c))
    for node in c.brokers:
        until(lambda: count(node) == 3 * len(all_of(sample())), lambda: count(node))


main()
