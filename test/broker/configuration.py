#!/usr/bin/env python3
"""What people bring along from Apache Kafka: configuration files, and requests that change
settings: configuration.py ROLLWAY

Answers are those of Apache Kafka 4.4 to the same requests. Speaks TAP.
"""

import json
import os
import shutil
import signal
import subprocess

from kit import EARLIEST, NAMES, Broker, Connection, batch, free_port, here, main, same
from kit import scenario, spawn, try_rollway, until, write_file
from kit.requests import APPEND, DELETE, OF_BROKER, OF_TOPIC, SET, SUBTRACT


def write(text):
    return write_file(here("server.properties"), text)


def check(text, **environment):
    """--check-config: exit status, what is printed, and the warnings or errors."""
    done = try_rollway("server", "--config", write(text), "--check-config", env=environment)
    return done.returncode, done.stdout, done.stderr


def running(*settings, **how):
    return Broker(*settings, command="server", **how)


def replace(b, kind, name, key, value):
    row = {"resource_type": kind, "resource_name": name, "configs": [{"name": key, "value": value}]}
    return NAMES[b.ask("AlterConfigs", 1, resources=[row])["responses"][0]["error_code"]]


def settings_of(b, *which):
    error, rows = b.describe(*which)
    same("NONE", error)
    return {key: row["value"] for key, row in rows.items()}


# Of Kafka 2 to 4, of listeners, and of plugins that are common beside it.
IDLE = """
inter.broker.protocol.version=3.9
log.message.format.version=3.0
zookeeper.connection.timeout.ms=100

zookeeper.ssl.keystore.password=secret
port=9092
group.coordinator.threads=4
controller.quorum.retry.backoff.ms=20
share.coordinator.threads=1
remote.log.reader.threads=5
listener.name.plain-9092.num.network.threads=3
client.quota.callback.static.produce=1000000
confluent.license.topic.replication.factor=1
rsm.config.bucket=b
"""


@scenario("real keys of Kafka, of listeners and of plugins pass --check-config, and each is named "
          "in a warning")
def _():
    status, _, said = check(IDLE)
    same(0, status, said)
    for number, line in enumerate(IDLE.split("\n"), 1):
        key = line.split("=")[0]
        if key:
            assert (
                "server.properties:%d: %s is accepted for compatibility and has no effect"
                % (number, key)
                in said
            ), key
    assert "port is accepted for compatibility and has no effect; use listeners" in said
    assert "secret" not in said


@scenario("misspelt keys are mistakes, those of listeners included")
def _():
    for line, right in (
        ("log.retentoin.hours=5", "log.retention.hours"),
        ("num.partition=3", "num.partitions"),
        ("rollway.shard=1", "rollway.shards"),
    ):
        status, _, said = check(line)
        same(2, status)
        assert (
            "server.properties:1: unknown configuration key" in said
            and "did you mean '%s'" % right in said
        ), said
    same(2, check("listener.name.plaintext.max.connectionz=5")[0])
    started = try_rollway("server", "--config", write("log.retention.hour=8760"), "-d", here("new"))
    assert started.returncode == 2 and "log.retention.hours" in started.stderr, started.stderr


@scenario("the settings of a cluster with ZooKeeper are refused, and those of one broker are not")
def _():
    single = "zookeeper.connect=zk:2181\noffsets.topic.replication.factor=1\n"
    same(0, check(single)[0])
    for line in ("broker.id=2", "offsets.topic.replication.factor=3", "zookeeper.connect=a:1,b:1",
                 "default.replication.factor=2"):
        status, _, said = check(single + line)
        assert status == 2 and "controller.quorum.voters" in said, (line, said)


@scenario("files from other systems: byte order mark, line ends of Windows, continued lines, "
          "blanks")
def _():
    text = (
        "\ufeffnum.partitions = 7 \r\nlog.retention.hours : 5\r\nlisteners=PLAINTEXT://:9092,\\\r\n"
        "    OTHER://:9093\r\n"
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT\r\n"
    )
    status, out, said = check(text)
    same((0, ""), (status, said))
    for line in (
        "num.partitions=7 ",
        "log.retention.hours=5 ",
        "listeners=PLAINTEXT://:9092,OTHER://:9093 ",
    ):
        assert line in out, out


@scenario("placeholders that nobody has replaced are mistakes where they matter")
def _():
    status, _, said = check(
        "log.dirs=/data/log${BROKER}\nnode.id={{ id }}\nssl.key.password=${env:SECRET}\n"
        "background.threads=${env:THREADS}\n"
    )
    same(2, status)
    for words in (
        (
            "server.properties:1: nobody has replaced the placeholder in '/data/log${BROKER}' for"
            " log.dirs"
        ),
        "server.properties:2: nobody has replaced the placeholder",
    ):
        assert words in said, said
    assert "properties:3" not in said and "properties:4" not in said, said


@scenario("keys that look like no other are taken for those of plugins")
def _():
    status, _, said = check("acme.audit.url=http://localhost\n")
    same(0, status)
    assert "unknown configuration key 'acme.audit.url'" in said, said


@scenario("variables of container images; those of other programs are no mistakes")
def _():
    status, out, said = check(
        "",
        KAFKA_CFG_NODE_ID="0",
        KAFKA_NUM_PARTITIONS="4",
        KAFKA_CFG_NUM_PARTITIONS="5",
        KAFKA_PORT="tcp://10.0.0.1:9092",
        KAFKA_HEAP_OPTS="-Xmx1G",
        KAFKA_BROKER_URL="a:9092",
        KAFKA_CFG_LISTENERS="PLAINTEXT://:9092,CONTROLLER://:9093",
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR="1",
        KAFKA_CFG_CONTROLLER_LISTENER_NAMES="CONTROLLER",
        KAFKA_ZOOKEEPER_CONNECT="zoo:2181",
    )
    same(0, status, said)
    for line in (
        "node.id=0  # environment KAFKA_CFG_NODE_ID",
        "num.partitions=5  # environment KAFKA_CFG_NUM_PARTITIONS",
    ):
        assert line in out, out
    assert "did you mean 'broker.id'" in said and "HEAP" not in said, said
    status, _, said = check("", ROLLWAY_LOG_DIRZ="/x")
    same(2, status)


@scenario("settings that ask for a protection that is lacking are refused, unless that is accepted")
def _():
    for line in (
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
        "authorizer.class.name=${env:AUTHORIZER}",
        "security.inter.broker.protocol=SASL_SSL",
        "create.topic.policy.class.name=org.example.Policy",
        "alter.config.policy.class.name=org.example.Policy",
    ):
        status, _, said = check(line)
        same(2, status, line)
        assert "server.properties:1" in said and line.split("=")[0] in said, said
    same(0, check("authorizer.class.name=\nsecurity.inter.broker.protocol=plaintext")[0])
    status, _, said = check("authorizer.class.name=a.B\nrollway.takeover.anyway=true")
    assert status == 0 and "authorizer.class.name protects nothing" in said, said


@scenario("the advice for a protection that can be had does not lead to a broker without it")
def _():
    zookeepers = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"
    for line, advice in (
        (zookeepers, "Set it to org.apache.kafka.metadata.authorizer.StandardAuthorizer, and add"),
        (zookeepers, "those in ZooKeeper are not read"),
        ("authoriser.class.name=a.B", "did you mean 'authorizer.class.name'"),
    ):
        status, _, said = check(line)
        assert status == 2 and advice in said, said
        assert "emove" not in said and "anyway" not in said, said


@scenario("the start and --check-config name what weakens an acknowledgement, stored or not")
def _():
    def named(text):
        return [key in text for key in ("interval.messages=10000", "election.enable=true", ": t")]

    lazy = "log.flush.interval.messages=10000"
    same([True, False, False], named(check(lazy)[2]))
    same([False] * 3, named(check(lazy + "\nlog.flush.interval.ms=0")[2]))
    b = running()
    b.create("t", flush_messages=2)
    b.rollway("cluster", "config", "set", "unclean.leader.election.enable=true")
    assert "acknowledged" not in b.log(), b.log()
    b.restart(signal.SIGTERM, lazy)
    same([True] * 3, named(b.log()), b.log())
    b.stop()
    said = check(f"{lazy}\nlog.dirs={b.data}")[2]
    same([True] * 3, named(said), said)


@scenario("a key that restricts access and would have no effect stops the start; its neighbours do"
          " not")
def _():
    sasl = "listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=SCRAM-SHA-256\n"
    own, validator = "listener.name.sasl_plaintext.", "sasl.oauthbearer.jwt.validator.class="
    acls = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
    for text, words in (
        (sasl + validator + "org.example.ByRole", "validator.class"),
        (sasl + own + "oauthbearer." + validator + "org.example.ByRole", "validator.class"),
        (sasl + own + "scram-sha-256.sasl.jaas.config=org.example.Ldap required;", "Ldap"),
        (sasl + own + "ssl.trustmanager.algorithm=Spiffe", "trustmanager"),
        (sasl + "security.providers=org.example.Provider", "security.providers"),
        (acls + "principal.builder.class=org.example.ByAddress", "principal.builder.class"),
        ("client.quota.callback.class=org.example.Tenants", "client.quota.callback.class"),
        ("max.connections.per.ip.overrides=[::1]:9, 192.0.2.1:0", "overrides"),
        ("listener.name.plaintext.max.connections=0", "max.connections"),
        ("host.name=127.0.0.1", "host.name"),
        ("listener.name.extrenal.ssl.client.auth=required", "no listener of that name"),
        ("listener.name.http.ssl.client.auth=required", "rollway.http.ssl=true"),
    ):
        status, _, said = check(text)
        assert status == 2 and words in said, (text, status, said)
    for text in (
        sasl + validator + "org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator",
        sasl + "ssl.trustmanager.algorithm=SunX509",
        "security.providers=org.example.Provider",
        "max.connections.per.ip=5\nmax.connections.per.ip.overrides=192.0.2.1:50",
        "host.name=127.0.0.1\nlisteners=PLAINTEXT://:1",
        "listener.name.sasl_ssl.ssl.client.auth=required",
    ):
        status, _, said = check(text)
        same(0, status, said)
    for variables, words in (
        ({"ROLLWAY_HTTP_RPC_TOKN": "x"}, "did you mean"),
        ({"KAFKA_LISTENER_NAME_PLAINTEXT_MAX_CONNECTIONS": "0"}, "max.connections"),
        ({"KAFKA_OPTS": "-Xmx1G -Dcom.sun.net.ssl.checkRevocation=true"}, "revoked"),
    ):
        status, _, said = check("", **variables)
        assert status == 2 and words in said, (variables, status, said)
    b = Broker()
    block = ("max.connections.per.ip.overrides", SET, "192.0.2.1:0")
    error, text = b.alter(OF_BROKER, "", block)
    assert error != "NONE" and "no effect" in text, text


@scenario("the variables of Kafka's images that are no keys")
def _():
    status, out, said = check(
        "",
        CLUSTER_ID="from-the-image",
        KAFKA_ADVERTISED_LISTENERS="IN://node:29092,OUT://[::1]:9094",
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="IN:PLAINTEXT,OUT:PLAINTEXT,SASL_SSL:SASL_SSL",
        KAFKA_SSL_KEYSTORE_FILENAME="node.jks",
        KAFKA_SSL_KEY_CREDENTIALS="no-such-file",
        KAFKA_TLS_CLIENT_AUTH="requested",
        KAFKA_TLS_OUT_CLIENT_AUTH="required",
        KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH="required",
        KAFKA_CLIENT_USERS="ann",
    )
    same(0, status, said)
    for line in (
        "cluster.id=from-the-image",
        "listeners=IN://:29092,OUT://localhost:9094",
        "ssl.keystore.location=/etc/kafka/secrets/node.jks",
        "ssl.client.auth=requested",
        "listener.name.out.ssl.client.auth=required",
        "listener.name.sasl_ssl.ssl.client.auth=required",
    ):
        assert "\n" + line + " " in out, line
    assert "/etc/kafka/secrets/no-such-file" in said and "KAFKA_CLIENT_USERS" in said, said
    assert "cluster.id=own " in check("cluster.id=own", CLUSTER_ID="x", KAFKA_NODE_ID="1")[1]
    mapped = check("", KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://a:1")[1]
    assert "\nlisteners=PLAINTEXT://:9092 " in mapped
    b = Broker()
    made_up = b.ask("DescribeCluster", 0)["cluster_id"]
    b.env = {"CLUSTER_ID": "from-the-image", "KAFKA_NODE_ID": "1"}
    b.restart()
    same(made_up, b.ask("DescribeCluster", 0)["cluster_id"], "a directory keeps its id")
    b.stop()
    shutil.rmtree(b.data)
    b.start()
    same("from-the-image", b.ask("DescribeCluster", 0)["cluster_id"])


@scenario("a place in a cluster that can not work is refused, with what to do")
def _():
    both = (
        "process.roles=broker,controller\ncontroller.listener.names=C\n"
        "listeners=PLAINTEXT://:1,C://:2\n"
    )
    hidden = "process.roles=broker\ncontroller.quorum.bootstrap.servers=a:1\n"
    broker = hidden + "listeners=PLAINTEXT://:1\n"
    for text, words in (
        (hidden, "only on localhost, but its controller is on a: set listeners"),
        ("process.roles=broker", "needs controllers"),
        ("process.roles=broker\ncontroller.quorum.voters=a:1", "is not id@host:port"),
        ("process.roles=broker\ncontroller.quorum.voters=1@a:1", "each node needs its own"),
        ("process.roles=controller", "serves no clients"),
        (both + "controller.quorum.voters=1@a:2,1@b:2", "names node 1 twice"),
        (both + "controller.quorum.voters=2@b:2", "needs process.roles=broker"),
        (broker + "inter.broker.listener.name=INNER", "none of this broker's"),
        (
            broker + "controller.listener.names=C\n"
            "listener.security.protocol.map=C:SASL_SSL,PLAINTEXT:PLAINTEXT",
            "sasl.mechanism.controller.protocol is GSSAPI",
        ),
    ):
        status, _, said = check(text)
        same(2, status, text)
        assert words in said, said
    data = f"log.dirs={here('data')}\n"  # the check reads it, so not this machine's own
    same(0, check(data + both + "controller.quorum.voters=1@a:2")[0])
    same(0, check(data + broker)[0])


@scenario("Kafka's combined configuration: clients are served on their port alone, and told "
          "nothing else")
def _():
    other = free_port()
    port = free_port()
    listeners = "listeners=PLAINTEXT://{0}:%d,CONTROLLER://{0}:%d" % (port, other)
    b = running("process.roles=broker,controller", "controller.listener.names=CONTROLLER",
                listeners.format("127.0.0.1"),
                "advertised." + listeners.format("localhost"), port=port)
    same([("localhost", port)],
         [(n["host"], n["port"]) for n in b.ask("Metadata", 9, topics=[])["brokers"]])
    # Nobody has joined, so groups do not wait for three brokers.
    found = b.ask("FindCoordinator", 3, key="g", key_type=0)
    same((0, 1), (found["error_code"], found["node_id"]))
    try:
        Connection(other).ask("Metadata", 9, topics=[])
    except (OSError, EOFError):
        return
    raise AssertionError("served")


@scenario("broker keys: what Kafka changes while it runs is taken; read-only keys and wrong values"
          " are named")
def _():
    b = running()
    for key, value in (
        ("leader.replication.throttled.rate", "1000"),
        ("log.cleaner.io.max.bytes.per.second", "1000"),
        ("sasl.kerberos.min.time.before.relogin", "58000"),
        ("background.threads", "11"),
        ("listener.name.plaintext.max.connections", "100"),
        ("num.recovery.threads.per.data.dir", "3"),
        ("listeners", "PLAINTEXT://127.0.0.1:%d" % b.port),
    ):
        same(("NONE", None), b.alter(OF_BROKER, "1", (key, SET, value)), key)
    told = settings_of(b, OF_BROKER, "1")
    same(("11", "100", None),
         (told["background.threads"],
          told["listener.name.plaintext.max.connections"], told["broker.rack"]))
    for key, value in (
        ("num.partitions", "6"),
        ("message.max.bytes", "many"),
        ("message.max.bytes", None),
        ("log.cleaner.threads", "-1"),
        ("listeners", "PLAINTEXT://127.0.0.1:1"),
    ):
        error, words = b.alter(OF_BROKER, "1", (key, SET, value))
        same("INVALID_REQUEST", error, key)
        assert key in words, words
    same("INVALID_REQUEST", replace(b, OF_BROKER, "1", "num.partitions", "6"))
    same("1", settings_of(b, OF_BROKER, "1")["node.id"])


@scenario("null is no value of a topic's key, whatever is done with it")
def _():
    b = running()
    b.create("t")
    for key, operation in (
        ("retention.ms", SET),
        ("cleanup.policy", APPEND),
        ("cleanup.policy", SUBTRACT),
    ):
        error, words = b.alter(OF_TOPIC, "t", (key, operation, None))
        same("INVALID_REQUEST", error)
        assert key in words, words
    same(("NONE", None), b.alter(OF_TOPIC, "t", ("retention.ms", DELETE, None)))
    same("INVALID_REQUEST", replace(b, OF_TOPIC, "t", "retention.ms", None))


@scenario("a topic without a cleanup policy keeps everything, and can still be trimmed")
def _():
    b = running("log.retention.check.interval.ms=50")
    b.create("made", cleanup_policy="", retention_ms="1", segment_ms="1")
    b.create("altered", retention_ms="1", segment_ms="1")
    b.create("other", retention_ms="1", segment_ms="1")
    same(("NONE", None), b.alter(OF_TOPIC, "altered", ("cleanup.policy", SUBTRACT, "delete")))

    for name in ("made", "altered", "other"):
        same("delete" if name == "other" else "", settings_of(b, OF_TOPIC, name)["cleanup.policy"])
        for _ in range(3):
            b.produce(name, 0, batch((b"x",), timestamps=[1000]))
    until(lambda: b.offsets("other", (0, EARLIEST)) != [("NONE", 0)], "retention has come round")
    for name in ("made", "altered"):
        same([("NONE", 0)], b.offsets(name, (0, EARLIEST)))
        same(("NONE", 2), b.delete_records(name, 0, 2))


GONE = {
    "message.format.version",
    "message.downconversion.enable",
    "message.timestamp.difference.max.ms",
}


@scenario("a topic's configuration can be copied to Kafka 4: keys that it removed are taken, but "
          "not listed")
def _():
    b = running()
    made = b.try_create("t", message_format_version="3.0", retention_ms="5000")
    same(0, made["error_code"])
    told = {c["name"]: c["value"] for c in made["configs"]}
    listed = settings_of(b, OF_TOPIC, "t")
    same(listed, told)
    same(set(), GONE & set(listed))
    same({"message.format.version": "3.0"},
         settings_of(b, OF_TOPIC, "t", ["message.format.version"]))


@scenario("a topic that is only asked for is answered with the configuration that it would have")
def _():
    b = running("log.segment.bytes=5000000")
    got = b.try_create("t", validate_only=True, retention_ms="5s")
    same((0, None, 1, 1), (got["error_code"], got["error_message"], got["num_partitions"],
                           got["replication_factor"]))
    configs = {c["name"]: (c["value"], c["config_source"]) for c in got["configs"]}
    same((("5000", 1), ("5000000", 4), ("delete", 5)),
         (configs["retention.ms"], configs["segment.bytes"], configs["cleanup.policy"]))
    got = b.try_create("t", validate_only=True, retention_ms="soon")
    same(("INVALID_CONFIG", bytes(16), []),
         (NAMES[got["error_code"]], got["topic_id"], got["configs"]))


def files_of(folder):
    paths = [os.path.join(at, name) for at, _, names in os.walk(folder) for name in names]
    return {path: (os.stat(path).st_size, os.stat(path).st_mtime_ns) for path in paths}


@scenario("--check-config names what in the data will stop the start, in the start's words")
def _():
    def is_refused(words, line=""):
        text, before = f"log.dirs={b.data}\n{line}\n", files_of(b.data)
        status, out, err = check(text)
        same((2, "", before), (status, out, files_of(b.data)), err)
        assert words in err, err
        said = try_rollway("server", write(text), *(f"--set={s}" for s in b.settings)).stderr
        assert err.splitlines()[-1] in said, said

    with running() as b:
        b.create("t")
        b.produce("t", 0, batch())
        b.alter(OF_BROKER, "", ("log.retention.ms", SET, "5000"))
        status, _, err = check(f"log.dirs={b.data}\nlog.retention.ms=7000\n")
        stored = "log.retention.ms=5000 is stored in the cluster for all brokers"
        same((0, [stored + ", and wins over the file"]), (status, err.splitlines()))
        b.stop()
        is_refused("belongs to node 1, this is node 2", "node.id=2")
        is_refused("but cluster.id says", "cluster.id=AAAAAAAAAAAAAAAAAAAAAQ")
        is_refused("rollway.initial.users, user 1", "rollway.initial.users=admin")
        write_file(b.data + "/__cluster_metadata-0/quorum-state", "half")
        is_refused("quorum-state")
        shutil.rmtree(b.data + "/__cluster_metadata-0")
        is_refused("but no __cluster_metadata-0")
        os.unlink(b.data + "/meta.properties")
        is_refused("neither meta.properties nor")
    status, _, err = check(f"log.dirs={write('')}\n")
    same((2, True), (status, "is a file" in err), err)


@scenario("--check-config warns that an authorizer without ACLs locks all clients out")
def _():
    b = Broker()
    b.stop()
    authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    status, _, err = check(f"authorizer.class.name={authorizer}\nlog.dirs={b.data}\n")
    same((0, True), (status, "locks all clients out" in err), err)


@scenario("with --json a broker tells that it is ready as JSON")
def _():
    b = Broker(command=("dev", "--json"), start=False)
    process = spawn(b.command(), "log", stdout=subprocess.PIPE)
    told = json.loads(process.stdout.readline())
    process.terminate()
    same(b"", process.stdout.read())
    same((1, b.address, None), (told["node"], told["kafka"], told["http_port"]))


main()
