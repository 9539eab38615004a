#!/usr/bin/python3
"""An exactly-once Kafka Streams application moves from three brokers of Apache Kafka, as
docs/start/migration.md says: moving_streams.py ROLLWAY"""

import random
import types
from collections import Counter

import confluent_kafka as ck

from kit import Cluster, apache, here, main, note, same, scenario, step, text_of, until
from kit.mirror import Mirror
from kit.process import TOP, spawn
from kit.sources import JAVA_PATIENCE, Kafka
from kit.transactions import retried

PARTITIONS = 3
SETTINGS = ("replication.factor=3", "repartition.purge.interval.ms=1000",
            "transaction.timeout.ms=60000")


class WordCount:
    def __init__(self):
        self.written, self.random = Counter(), random.Random(1)
        self.jars = apache.fetch_jars("java", TOP + "/test/interop/java/pom.xml")

    def start(self, cluster, name, *settings):
        self.cluster, self.output = cluster, here(name + ".out")
        self.process = spawn(
            ["java", *apache.QUICK_START.split(), "-Djava.io.tmpdir=" + here(""), "-cp",
             self.jars + "/*", TOP + "/test/interop/java/WordCount.java", cluster.bootstrap,
             here(name), *SETTINGS, *settings], self.output)

    def stop(self):
        self.process.terminate()
        self.process.wait(JAVA_PATIENCE)

    def write(self, count=600):
        lines = [[f"w{self.random.randrange(50)}" for _ in range(5)] for _ in range(count)]
        self.written.update(word for line in lines for word in line)
        self.cluster.rollway("produce", "lines", "-f", r"%p %v\n", stdin="".join(
            f"{i % PARTITIONS} {' '.join(line)}\n" for i, line in enumerate(lines)))

    def counts(self):
        assert self.process.poll() is None, text_of(self.output)
        return self.cluster.rollway("consume", "counts", "-e", "--read-committed",
                                    "-f", r"%k %v\n").splitlines()

    def counts_more(self):
        self.write()
        until(lambda: len(self.counts()) >= self.written.total(),
              lambda: "it does not count: " + text_of(self.output), JAVA_PATIENCE, every=1)

    def check(self):
        """Every update is written, so a repeated or lost word shows."""
        seen = Counter()
        for word, count in map(str.split, self.counts()):
            seen[word] += 1
            same(seen[word], int(count), word)
        same(self.written, seen)
        note(f"{seen.total()} words are counted exactly once")


def start_offset(kafka, topic):
    consumer = ck.Consumer({"bootstrap.servers": kafka.bootstrap, "group.id": "unused"})
    start = consumer.get_watermark_offsets(ck.TopicPartition(topic, 0), JAVA_PATIENCE)[0]
    consumer.close()
    return start


def click(kafka):
    kafka.rollway("produce", "clicks", stdin="click\n" * 100)


def overtake(mirror, kafka, app):
    """Returns the topics whose start offsets have passed the end of their copies."""
    repartition, = (t for t in kafka.brokers[0].topics() if t.endswith("-repartition"))
    topics = repartition, "clicks"
    for topic in topics:
        mirror.reaches(topic, 1)
    mirror.kill()
    click(kafka)
    app.counts_more()
    until(lambda: app.write(3)
          or all(start_offset(kafka, t) > mirror.target.end(t) for t in topics),
          "nothing is purged", JAVA_PATIENCE, every=1)
    return topics


def close_beside_a_transaction(kafka):
    """The transaction's marker must still be written, or the promotion would wait forever."""
    forgotten = ck.Producer({"bootstrap.servers": kafka.bootstrap, "transactional.id": "forgotten",
                             "log_level": 0})
    retried(forgotten.init_transactions)
    forgotten.begin_transaction()
    forgotten.produce("lines", "never committed", partition=0)
    same(0, forgotten.flush(JAVA_PATIENCE))
    for topic in kafka.running()[0].topics():
        if not topic.startswith("__"):
            kafka.rollway("topic", "alter", topic, "--set", "max.message.bytes=78")
    failures = []

    def is_rejected():
        forgotten.produce("lines", "eleven byte", partition=0,
                          on_delivery=lambda error, _: error and failures.append(error.code()))
        forgotten.flush(JAVA_PATIENCE)
        return failures

    same([ck.KafkaError.MSG_SIZE_TOO_LARGE], until(is_rejected, "the source stays open"))
    retried(forgotten.abort_transaction)


@scenario("from Kafka 4.4, in a streams group", "4.4", "streams")
@scenario("from Kafka 3.9 on ZooKeeper", "3.9", "classic")
def _(release, protocol):
    app = WordCount()
    kafka = Kafka(release, size=3, log_retention_check_interval_ms=1000,
                  log_initial_task_delay_ms=1000, auto_create_topics_enable="true")
    target = Cluster(voters=3)
    for topic in "lines", "counts":
        kafka.create(topic, PARTITIONS)
    kafka.create("clicks", retention_ms=3000)
    click(kafka)
    app.start(kafka, "old", "group.protocol=" + protocol)
    app.counts_more()
    first = kafka.brokers[0]
    target.rollway("cluster", "mirror", "--from", first.address, "--dry")
    mirror = Mirror(types.SimpleNamespace(bootstrap=first.address), target)

    step("the source deletes records while the mirror is down")
    overtaken = overtake(mirror, kafka, app)

    step("the only broker that --from names is killed, and the mirror restarts")
    first.kill()
    kafka.formed()
    mirror.start()
    app.counts_more()
    for topic in overtaken:
        mirror.says(topic + " has a gap")

    step("an idle application prevents the promotion")
    until(lambda: "word-count still has members" in target.rollway(
        "cluster", "promote", "--yes", "--idle=0", "--wait=3s", status=1), "it is not named")

    step("the application stops with a backlog, and the source is closed")
    app.write()
    app.stop()
    app.write()
    click(kafka)
    close_beside_a_transaction(kafka)
    target.rollway("cluster", "promote", "--yes")
    mirror.ends()

    step("the application continues on Rollway")
    app.start(target, "new")
    app.counts_more()
    app.counts_more()
    app.check()


main()
