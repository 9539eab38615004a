#!/usr/bin/python3
"""The clients of a whole cluster, in `rollway client list` and the console: usage.py ROLLWAY"""

import json

from confluent_kafka import Consumer, Producer, TopicPartition, libversion

from kit import PATIENCE, SPREAD, Cluster, main, same, scenario, step, until

LIST = "/rollway.v1.AdminService/ListClients"


@scenario("librdkafka's bytes are summed over the brokers, and a broker that is down is reported")
def _():
    c = Cluster(rollway_http_rpc="local", rollway_http_search="local")
    c.create("t", SPREAD)
    settings = {"bootstrap.servers": c.bootstrap}
    producer = Producer({**settings, "client.id": "till", "enable.idempotence": True})
    for partition in range(3):
        producer.produce("t", "x" * 1000, partition=partition)
    same(0, producer.flush(PATIENCE), "records that are left")
    consumer = Consumer({**settings, "client.id": "audit", "group.id": "g"})
    consumer.assign([TopicPartition("t", partition, 0) for partition in range(3)])
    same(3, len(consumer.consume(3, PATIENCE)), "records that were read")
    stored = sum(c[1].sizes()["t", partition] for partition in range(3))
    c[1].json("/rollway.v1.BrokerService/Read", {"topic": "t", "start": {"offset": 0}})

    step("neither replication nor forwarded calls count")
    rows = json.loads(c[1].rollway("client", "list", "-t", "t", "--json"))["clients"]
    rows = {row["client_id"]: row for row in rows}
    same({"till", "audit", ""}, set(rows))
    same(stored, rows["audit"]["bytes_out"])
    assert rows["till"]["bytes_in"] >= stored and rows["till"]["connections"] >= 3, rows
    assert rows["till"]["software"].endswith(libversion()[0]), rows
    assert "rollway-" not in c[1].rollway("client", "list", "--all")
    told = until(lambda: not (t := c[2].json(LIST, {"clientId": "audit"}))["missing"] and t, "late")
    same([str(stored)], [row["bytesOut"] for row in told["clients"]])
    consumer.close()

    def reports_broker_3(words):
        done = c[1].try_rollway("client", "list", "--json")
        same(7, done.returncode, done.stderr)
        assert "the clients of broker 3 are missing" in done.stderr, done.stderr
        told = json.loads(done.stdout)
        assert "till" in [row["client_id"] for row in told["clients"]], told
        same([3], [broker["node"] for broker in told["missing"]])
        return words in told["missing"][0]["reason"]

    step("broker 3 dies")
    c[3].kill()
    until(lambda: reports_broker_3("down or fenced"), "it is not reported as fenced")
    until(lambda: [b["node"] for b in c[1].json(LIST, {})["missing"]] == [3], "the console")


main()
