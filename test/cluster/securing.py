#!/usr/bin/python3
"""An open cluster is secured under load by the blocks of docs/operations/security.md, and a secured
one gets new certificates."""

import functools
import os
import re
import shlex
import socket
import ssl
import subprocess

from kit import PATIENCE, SPREAD, Cluster, apache, errors, free_port, main, note, options, same
from kit import scenario, security, step, text_of, until
from kit.certificates import FOR_NODES, Certificate, read, write
from kit.clients import Reader, Writer, anomalies
from kit.health import is_healthy, is_reported
from kit.logins import connect, scram
from kit.transactions import Transactor

MANUAL = text_of(apache.TOP + "/docs/operations/security.md")
MANUAL = MANUAL.partition("\n## Securing a running cluster\n")[2].partition("\n## ")[0]
OPEN, MOVE, MOVE_GROWN, CLOSE = re.findall(r"(?s)```properties\n(.*?)```", MANUAL)
_, CERTIFICATES, USERS = re.findall(r"(?s)```sh\n(.*?)```", MANUAL)
BEFORE = text_of(apache.TOP + "/docs/operations/cluster.md").partition("by hand\n")[2]
BEFORE = "\n".join(re.findall(r"(?m)^(?:listener|inter\.).*", BEFORE.partition("###")[0]))
PORTS = {"9092": "CLIENT", "9093": "INNER", "9094": "CONTROLLER"}


def checked(node):
    """--check-config of its settings as they are now."""
    return node.try_rollway("server", "--check-config", node.format())


class Operator:
    """Has the cluster of docs/operations/cluster.md. A grown one has begun as one node, and has a
    fourth that is no voter."""

    def __init__(self, grown):
        self.c = c = Cluster(start=False, voters=3)
        if grown:
            c.add(4)
        self.ports, self.environment = {}, dict(os.environ)
        for node in c.nodes:
            self.ports.update({(node.id, old): node.listens.get(n) for old, n in PORTS.items()})
            self.ports.update({(node.id, new): free_port() for new in ("9192", "9193", "9194")})
            self.edit(node, BEFORE + "\nadvertised.listeners=")
            if grown:
                first = "%s:%d" % (c[1].host, c[1].listens["CONTROLLER"])
                node.keys["controller.quorum.voters"] = ""
                node.keys["controller.quorum.bootstrap.servers"] = first
        c.start()
        for number in (2, 3) if grown else ():
            words = ("cluster", "quorum", "add", number)
            until(lambda: not c[1].try_rollway(*words).returncode, "add")

    def here(self, text, own=1):
        def address(found):
            number = own if found[1] == "//m1" else int(found[1][-1])
            return "%s127.0.0.1:%s" % (found[1][:-2], self.ports[number, found[2]])

        text = re.sub(r"((?://)?m\d):(\d+)", address, text.replace("://:", "://m1:"))
        return text.replace("/etc/rollway", f"rollway-secure/node-{own}")

    def edit(self, node, block):
        if "controller" not in node.roles:
            block = re.sub(r",CONTROLLER\w*://[\w:]+", "", block)
        if "FROM_ROLLWAY_SECURE" in block:
            written = text_of("rollway-secure/node-1/server.properties")
            users = re.search("initial.users=(.*)", written)
            block = block.replace("FROM_ROLLWAY_SECURE", users[1])
        lines = [line for line in self.here(block, node.id).splitlines() if line[0] != "#"]
        node.keys.update(line.split("=", 1) for line in lines)

    def run(self, block, stdin=""):
        for line in self.here(block).replace("$PWD", os.getcwd()).splitlines():
            first, *words = shlex.split(line)
            if first == "export":
                self.environment.update([words[0].split("=")])
                continue
            done = subprocess.run([options.program, *words], env=self.environment, input=stdin,
                                  capture_output=True, text=True, check=False)
            assert done.returncode == 0, f"{line}: {done.stderr}"

    def round(self, block, *writers):
        for node in self.c.nodes:
            step(f"{node} restarts with {block.splitlines()[0]}")
            self.edit(node, block)
            done = checked(node)
            assert done.returncode == 0, done.stderr
            node.stop()
            node.start()
            self.c.formed()
            self.c.settled("orders")
            is_healthy(self.c)
            for writer in writers:
                writer.goes_on()

    def log_in(self):
        """From now on the scenario itself asks by the secured listeners."""

        def client(node, seconds=PATIENCE):
            c = connect(node.port, context, node.host, seconds)
            c.s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return scram(c, "admin", password)

        def aim(node):
            login = self.environment["ROLLWAY_COMMAND_CONFIG"]
            return {"ROLLWAY_BROKERS": node.address, "ROLLWAY_COMMAND_CONFIG": login}

        password = re.search('password="(.*)"', text_of("rollway-secure/admin.properties"))[1]
        context = ssl.create_default_context(cafile="rollway-secure/ca.crt")
        for node in self.c.nodes:
            node.port = self.ports[node.id, "9192"]
            node.client = functools.partial(client, node)
            node.aim = functools.partial(aim, node)


def secure(grown):
    operator = Operator(grown)
    c = operator.c
    c.create("orders", ((1, 2, 3), (2, 3, 4), (4, 1, 2)) if grown else SPREAD)
    c.create("numbers", SPREAD)
    old, transactor = Writer(c, "orders", 3), Transactor(c, "numbers", 3)
    operator.run(CERTIFICATES.replace("m3", "m3 m4"))
    operator.round(OPEN, old)

    operator.run(USERS, stdin="billing-secret\n")
    billing = {"security_protocol": "SASL_SSL", "ssl_ca_location": "rollway-secure/ca.crt"}
    billing.update(sasl_mechanisms="SCRAM-SHA-512", sasl_username="billing")
    billing.update(sasl_password="billing-secret")
    billing.update(bootstrap_servers=operator.here("m1:9192,m2:9192,m3:9192"))
    for node in c.nodes:  # the last of its rights has arrived
        until(lambda: "group" in node.try_rollway("acl", "list").stdout.lower(), f"ACLs of {node}")
    new = Writer(c, "orders", 3, **billing)
    reader = Reader(c, "orders", 3, group_id="billing", **billing)
    move = "".join(MOVE.splitlines(True)[:-1]) + MOVE_GROWN if grown else MOVE
    operator.round(move, old, new, transactor)

    old.finish()
    transactor.check()
    operator.log_in()
    operator.round(CLOSE, new)
    new.finish()
    logs = {i: c.read("orders", i) for i in range(3)}
    total = sum(map(len, logs.values()))
    until(lambda: reader.sound() and len(reader.seen) >= total, "the consumer does not get all")
    reader.finish()
    same([], anomalies(logs, [old, new, reader]), "the anomalies")
    note("the longest pause of a partition: %.1f s" % max(old.gap(0), new.gap(0)))


@scenario("a cluster that has grown is secured node by node, and no write fails")
def _():
    secure(grown=True)


@scenario("the three machines of the manual are secured node by node", long=True)
def _():
    secure(grown=False)


@scenario("a coordinator that does not have the client's listener yet is not available")
def _():
    c = Cluster(start=False)
    c[1].listens["NEW"] = c[1].advertises["NEW"] = free_port()
    protocols = c[1].settings()["listener.security.protocol.map"]
    c[1].keys["listener.security.protocol.map"] = protocols + ",NEW:PLAINTEXT"
    c.start()
    group = next(name for name in "abcdefgh" if c.coordinator(name) is not c[1])
    with connect(c[1].listens["NEW"]) as new:
        same(["COORDINATOR_NOT_AVAILABLE"], errors(new.ask("FindCoordinator", 1, key=group)), group)


@scenario("stores that other nodes refuse are not taken; a new authority is, when all have it")
def _():
    def shown(node):
        with connect(node.listens["INNER"], both.context()) as inner:
            return inner.s.getpeercert(True)

    def give(node, own, *authorities):
        write(node.dir + "/trust", b"".join(read(a.crt) for a in authorities))
        write(node.dir + "/key", read(own.pem))

    def alter(own):
        configs = [{"name": "listener.name.controller.ssl.keystore.location", "value": own.pem}]
        asked = {"resource_type": 4, "resource_name": "1", "configs": configs}
        return c[1].ask("IncrementalAlterConfigs", 1, resources=[asked])["responses"][0]

    options.secured = True
    c = Cluster(start=False, voters=3)
    root, heir = security.authority(), Certificate(os.getcwd(), "heir")
    first, second = root.issue("first", "/CN=node"), heir.issue("second", "/CN=node")
    both = Certificate(os.getcwd(), "both")
    write(both.crt, read(root.crt) + read(heir.crt))
    c.keys["ssl.allow.dn.changes"] = "true"
    for node in c.nodes:
        give(node, first, root)
        for name in ("inner", "controller"):
            node.keys[f"listener.name.{name}.ssl.keystore.location"] = node.dir + "/key"
            node.keys[f"listener.name.{name}.ssl.truststore.location"] = node.dir + "/trust"
    c.start()
    c.create("t", SPREAD)

    for_servers = FOR_NODES.replace(",clientAuth", "")
    for own, words in (
        (root.issue("s", "/CN=node", extensions=for_servers), "clientAuth"),
        (root.issue("somebody"), "not in super.users"),
        (second, "is not trusted"),
    ):
        assert words in (alter(own)["error_message"] or ""), alter(own)

    step("only node 1 knows the new authority")
    give(c[1], second, root, heir)
    for name in ("INNER", "CONTROLLER"):  # only the latter demands certificates
        words = f'listener {name}" detail="another node could not be called'
        until(lambda: words in c[1].log(), f"node 1 does not ask the others at {name}")
    is_reported(c, c[1], "store_refused")
    same(first.der, shown(c[1]), "its certificate")
    done = checked(c[1])
    assert done.returncode == 2 and "does not trust our certificate" in done.stderr, done.stderr

    step("all do")
    for node in c.nodes[1:]:
        give(node, second, root, heir)
    until(lambda: all(shown(n) == second.der for n in c.nodes), "the new certificate is not shown")
    is_healthy(c)
    same(0, checked(c[1]).returncode, "--check-config")
    c[1].stop()
    c[1].start()
    c.settled("t")


main()
