#!/usr/bin/python3
"""What a topic gets when nobody has set anything, and what its name keeps after a deletion."""

import os

from kit import Broker, Cluster, Connection, errors, main, new_settings, same, scenario
from kit import step, until
from kit.relays import Relays
from kit.requests import NAMES, OF_BROKER, OF_TOPIC

MINIMUM = "min.insync.replicas"


def minimum_of(node, topic):
    row = node.describe(OF_TOPIC, topic)[1].get(MINIMUM)
    return row and (row["value"], row["config_source"])


def default_factor(node):
    return node.describe(OF_BROKER, str(node.id))[1]["default.replication.factor"]["value"]


@scenario("three nodes keep three copies and acknowledge with two, also while one is down")
def _():
    default, for_all_brokers = 5, 3
    c = Cluster(voters=3)
    c[3].stop()
    c.rollway("topic", "create", "t")
    same(3, len(until(lambda: c.partitions("t"), "no topic")[0].replicas))
    until(lambda: minimum_of(c[1], "t") == ("2", default), "the minimum is not the default of 2")
    same("3", default_factor(c[1]))
    step("a tool replaces the topic's settings")
    c.admin("AlterConfigs", 1,
            resources=[{"resource_type": OF_TOPIC, "resource_name": "t", "configs": []}])
    c[3].start()
    c.settled("t")
    same(("2", default), minimum_of(c[3], "t"))
    step("with two replicas, every restart would stop the writes")
    c.rollway("topic", "alter", "t", "--replicas", "2")
    until(lambda: minimum_of(c[1], "t") == ("1", default), "the minimum stays")
    c.rollway("topic", "alter", "t", "--replicas", "3")
    until(lambda: minimum_of(c[1], "t") == ("2", default), "the minimum does not rise")
    c.rollway("cluster", "config", "set", MINIMUM + "=1")
    until(lambda: minimum_of(c[1], "t") == ("1", for_all_brokers), "a setting does not count")


@scenario("a change of settings fails if its broker has missed the replacement of the topic")
def _():
    c = Cluster(network=Relays())
    c.create("t", ((1, 2),))
    c.cut_off(c[3])
    with Connection(c[3].port) as connection:
        connection.send("IncrementalAlterConfigs", 0, **new_settings("t", retention_ms=-1))
        c[3].view()  # the broker has read the request by now
        c.delete("t")
        c.create("t", ((1, 2),))
        c.mend(late=True)
        got = errors(connection.receive("IncrementalAlterConfigs", 0))
    assert got in (["UNKNOWN_TOPIC_OR_PARTITION"], ["REQUEST_TIMED_OUT"]), got  # it may give up


@scenario("a name that had masks is not created automatically, also after a restart")
def _():
    def is_created(topic):
        b.ask("Metadata", 9, topics=[{"name": topic}], allow_auto_topic_creation=True)
        return topic in b.topics()

    b = Broker("auto.create.topics.enable=true")
    same("1", default_factor(b))
    for name, keys in (("masked", {"rollway_mask_fields": "password"}), ("plain", {})):
        b.create(name, **keys)
        b.delete(name)
    b.restart()
    is_created("masked")
    until(lambda: is_created("plain"), "no topic is created")
    assert "masked" not in b.topics() and "had masks" in b.log(), b.log()
    b.create("masked")


@scenario("a name in another letter case is rejected if the file system ignores case")
def _():
    b = Broker()
    b.create("orders")
    b.create("ORDERS")
    os.symlink("meta.properties", b.data + "/META.PROPERTIES")  # as such a file system shows it
    b.restart()
    got = b.try_create("Orders")
    same("INVALID_TOPIC_EXCEPTION", NAMES[got["error_code"]])
    assert "letter case" in got["error_message"], got
    b.create("orders2")


main()
