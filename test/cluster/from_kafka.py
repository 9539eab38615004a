#!/usr/bin/python3
"""Apache Kafka from 2.1 on as a source that is only read: from_kafka.py ROLLWAY"""

import json
import re
import types

import confluent_kafka as ck

from kit import (
    Broker, here, main, numbered, same, scenario, step, text_of, try_rollway, until, write_file,
)
from kit.logins import AUTHORIZER, PLAIN_MODULE
from kit.mirror import Mirror
from kit.process import output_of
from kit.sources import RELEASES, Kafka
from kit.transactions import retried

TOPICS = ("orders", "payments", "stock")
AUTHORIZERS = {"2.1": "kafka.security.auth.SimpleAclAuthorizer",
               "3.9": "kafka.security.authorizer.AclAuthorizer",
               "4.4": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
PARTLY, UNHEALTHY = 7, 8


def write(kafka, topic, count, *words):
    lines = "".join(f"{value[-1]}:{value}\n" for value in numbered(topic, count))
    kafka.rollway("produce", topic, "-K:", *words, stdin=lines)


def records(cluster, *topics):
    lines = cluster.rollway("consume", "-e", "--read-committed", "--json", *topics).splitlines()
    fields = ("topic", "partition", "offset", "timestamp", "key", "value", "headers")
    return sorted([r[f] for f in fields] for r in map(json.loads, lines))


def transact(kafka):
    producer = ck.Producer({"bootstrap.servers": kafka.bootstrap, "transactional.id": "payer",
                            "transaction.timeout.ms": 600000})
    retried(producer.init_transactions)
    for value in "first", "aborted", "last":
        producer.begin_transaction()
        producer.produce("payments", value, "key")
        producer.flush()
        retried(producer.abort_transaction if value == "aborted" else producer.commit_transaction)
    until(lambda: len(records(kafka, "payments")) == 2, "the last marker is not written")


def allow_reading(kafka):
    """The user of the backups and mirrors may change nothing."""
    kafka.rollway("acl", "allow", "reader", "read", "describe-configs", "--topic", "*")
    kafka.rollway("acl", "allow", "reader", "describe", "--group", "*")
    kafka.rollway("acl", "allow", "reader", "describe", "describe-configs", "--cluster")


def new_copy():
    return Broker(AUTHORIZER, "super.users=User:ANONYMOUS")


def filled(release):
    kafka = Kafka(release, login="secret", authorizer_class_name=AUTHORIZERS[release],
                  super_users="User:ANONYMOUS")
    allow_reading(kafka)
    kafka.create("orders", 2, retention_ms=123456789)
    kafka.create("payments", message_timestamp_type="LogAppendTime")
    kafka.create("stock", cleanup_policy="compact", flush_messages=10000)
    for partition, codec in enumerate(("gzip", "lz4")):
        write(kafka, "orders", 50, "-p", partition, "-z", codec, "-H", "from:kafka")
    write(kafka, "stock", 30)
    transact(kafka)
    kafka.rollway("topic", "trim", "orders", "-p", 0, "-o", 7, "--yes")
    kafka.rollway("consume", "orders", "-g", "billing", "-e")
    return kafka


def login():
    return write_file(here("reader.properties"), (
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        f'sasl.jaas.config={PLAIN_MODULE} username="reader" password="secret";\n'))


def with_login(kafka):
    return types.SimpleNamespace(bootstrap=kafka.login_bootstrap)


def back_up(kafka, *words, status=0):
    done = try_rollway("-b", kafka.login_bootstrap, "--command-config", login(),
                       "--connect-timeout=1m", "cluster", "backup", here("backup"), *words)
    return output_of(done, status)


def check_copy(kafka, copy):
    same(records(kafka, *TOPICS), records(copy, *TOPICS), "the records")
    same(7, copy.start_of("orders"), "the start")
    same({0: 50, 1: 50}, copy.committed("billing", "orders", range(2)), "the positions")
    same(kafka.rollway("acl", "list"), copy.rollway("acl", "list"), "the ACLs")
    same("123456789", copy.configs("orders")["retention.ms"])
    same("compact", copy.configs("stock")["cleanup.policy"])
    same(["1"] * 3, [copy.configs(topic)["flush.messages"] for topic in TOPICS], "flush.messages")


def check_restore(kafka):
    step("two generations, and a restore")
    back_up(kafka)
    write(kafka, "orders", 5, "-p", 1)
    back_up(kafka)
    with new_copy() as copy:
        copy.rollway("cluster", "restore", "--yes", here("backup"))
        check_copy(kafka, copy)


def check_mirror(kafka):
    step("a mirror, and its promotion")
    words = ("--from-config", login(), "--connect-timeout=1m")
    with new_copy() as copy:
        copy.rollway("cluster", "mirror", "--from", kafka.login_bootstrap, "--dry", *words)
        mirror = Mirror(with_login(kafka), copy, "--acls", *words)
        mirror.reaches("stock", 30)
        mirror.kill()
        write(kafka, "stock", 5)
        mirror.start()
        mirror.reaches("stock", 35)
        copy.rollway("cluster", "promote", "--yes", *words)
        mirror.ends()
        check_copy(kafka, copy)


def check_namesake(kafka, mirror):
    step("a topic without an id is made anew")
    mirror.reaches("stock", 35)
    mirror.reaches("payments", 5)
    mirror.kill()
    for topic, count in ("stock", 3), ("payments", 20):
        kafka.delete(topic)
        kafka.create(topic)
        write(kafka, topic, count)
    before = records(mirror.target, "stock", "payments")
    mirror.start()
    for topic in "stock", "payments":
        mirror.until(lambda: re.search(topic + "(-0 is stopped| is not mirrored)",
                                       text_of(mirror.output)), f"{topic} goes on")
    same(before, records(mirror.target, "stock", "payments"), "the copies")
    said = back_up(kafka, status=UNHEALTHY)
    assert "stock-0, which has lost records" in said, said
    back_up(kafka, "--accept-loss")


def check_old_format(kafka, mirror):
    step("records of Kafka 0.10")
    kafka.create("old", message_format_version="0.10.2")
    same(("NONE", 0), kafka.brokers[0].produce("old", 0, ["a value"], version=3))
    for said in back_up(kafka, status=PARTLY), kafka.rollway("consume", "old", "-e", status=1):
        assert "the format of Kafka 0.10" in said, said
    mirror.says("the format of Kafka 0.10")
    said = mirror.target.rollway("cluster", "mirror", "--from", kafka.bootstrap, "--dry", "old",
                                 status=PARTLY)
    assert "the format of Kafka 0.10" in said, said


def check_quota(kafka):
    step("fetches under a quota")
    kafka.create("large")
    kafka.rollway("produce", "large", stdin=("x" * 999 + "\n") * 14000)
    kafka.rollway("quota", "set", "user=reader", "consumer_byte_rate=1000000")
    back_up(kafka)
    mirror = Mirror(with_login(kafka), Broker(), "--from-config", login(), "large")
    mirror.reaches("large", 14000)
    same(records(kafka, "large"), records(mirror.target, "large"))


def copies(release):
    kafka = filled(release)
    check_restore(kafka)
    check_mirror(kafka)
    if release == "2.1":
        mirror = Mirror(kafka, Broker(), "--connect-timeout=1m")
        check_namesake(kafka, mirror)
        check_old_format(kafka, mirror)
    else:
        check_quota(kafka)


for one in RELEASES:
    scenario(f"copies of Kafka {one} have its records, positions and settings", one,
             long=True)(copies)

main()
