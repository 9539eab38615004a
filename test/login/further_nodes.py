"""`rollway secure` in a directory that is in use: further_nodes.py ROLLWAY"""

import glob
import json
import os
import shutil

from kit import PATIENCE, Broker, free_port, here, main, rollway, same, scenario, step, until
from kit.certificates import openssl, read, write

MACHINES = ("m1", "m2", "m3", "--production", "--node-dir", "/etc/rollway", "--data", "/srv/a b")


def secure(*words, **how):
    return rollway("secure", "--dir", here("d"), *words, **how)


def files():
    paths = glob.glob(here("d/**"), recursive=True)
    return {os.path.relpath(p, here("d")): read(p) for p in paths if os.path.isfile(p)}


def changed(before):
    return sorted(name for name, content in files().items() if before.get(name) != content)


def settings(node):
    lines = files()[f"node-{node}/server.properties"].decode().splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line)


def names(node):
    """Those that the certificate has beside the loopback names, once the CA has verified it."""
    pem = here(f"d/node-{node}/node.pem")
    openssl("verify", "-CAfile", here("d/ca.crt"), pem)
    listed = openssl("x509", "-in", pem, "-noout", "-ext", "subjectAltName").decode().split("\n")[1]
    found = [name.split(":", 1)[1] for name in listed.split(",")]
    return found[:1] + found[4:]


def start(node, name="server.properties"):
    return Broker(command=("server", here(f"d/node-{node}/{name}"), "--strict"), bare=True,
                  start=False)


def run_all(nodes):
    for node in nodes:
        node.start(wait=False)
    for node in nodes:
        node.ready()


def as_admin(*words):
    return rollway(*words, "--command-config", here("d/admin.properties"),
                   "--timeout", f"{PATIENCE}s")


@scenario("a further machine gets the CA and the settings of the others, and nothing else changes")
def _():
    secure(*MACHINES, "-p", 7000, "--http-port", 7500, *"--rack a --rack b --rack c".split())
    with open(here("d/node-1/server.properties"), "a", encoding="utf-8") as f:
        f.write("log.retention.hours=5\r\nrollway.http.advertised.url=https://m1\r\n")
    write(here("d/hosts"), "\ufeffm1\r\n\r\nM2 \r\nm3")
    before = files()
    assert "--rack" in secure("m4", status=2)
    for words in ((), ("m2",), MACHINES):
        assert "further host" in secure(*words, status=6)
    same([], changed(before))
    assert "on m4, with the files of node-4 in /etc/rollway" in secure("m4", "--rack", "a")
    same(["hosts", "node-4/ca.crt", "node-4/node.pem", "node-4/server.properties"], changed(before))
    same(["m4"], names(4))
    own = {"node.id": "4", "process.roles": "broker",
           "listeners": "CLIENTS://:7000,BROKERS://:7100",
           "advertised.listeners": "CLIENTS://m4:7000,BROKERS://m4:7100"}
    wanted = {**settings(1), **own}
    del wanted["rollway.initial.users"], wanted["rollway.http.advertised.url"]
    same(wanted, settings(4))

    step("a replacement under a new name, and a voter whose files were lost")
    voter = settings(3)
    shutil.rmtree(here("d/node-3"))
    secure("m1", "m3", "m5", *"--rack a --rack c --rack b".split())
    same({**voter, "log.retention.hours": "5"}, settings(3))
    same((["m3"], ["m5"], "b"), (names(3), names(5), settings(5)["broker.rack"]))


@scenario("further names are added to certificates, and survive renewal")
def _():
    secure(*MACHINES, "--name", "all.example")
    before = files()
    for wrong in ("m9=a.example", "a,DNS:b", "m1="):
        secure("--name", wrong, status=2)
    secure("--name", "m2=10.0.0.2", "--name", "ALL.example")
    same(["names", "node-2/node.pem"], changed(before))
    secure("--name", "m2=10.0.0.2", status=6)
    secure("m4")
    secure("--renew")
    same([["m1", "all.example"], ["m2", "all.example", "10.0.0.2"], ["m4", "all.example"]],
         [names(node) for node in (1, 2, 4)])


@scenario("no second CA is made where the key or the nodes' settings were taken away")
def _():
    secure(*MACHINES)
    os.rename(here("d/ca.key"), here("ca.key"))
    before = files()
    assert "ca.key" in secure("m4", *MACHINES, status=5)
    same([], changed(before))
    os.rename(here("ca.key"), here("d/ca.key"))
    shutil.copytree(here("d/node-3"), here("d/node-4"))  # made by hand, and so not to be replaced
    assert "does not list it" in secure("m4", status=6)
    for node in (1, 2, 3, 4):
        shutil.rmtree(here(f"d/node-{node}"))
    before = files()
    assert "no server.properties" in secure("m4", status=5)
    same([], changed(before))


@scenario("other machines are not added to a node that listens only on loopback")
def _():
    secure()
    before = files()
    assert "where m2 cannot reach it" in secure("m2", "m3", status=2)
    same([], changed(before))
    write(here("d/hosts"), "m1\n")
    secure("--renew")
    secure("m2", "m3")
    for name in ("node-1/cluster.properties", "node-2/server.properties"):
        assert b"m1:" in files()[name] and b"localhost" not in files()[name], files()[name]


@scenario("a single node grows to three, and a fourth joins them")
def _():
    secure("127.0.0.1", "--port", free_port(204), "--http-port", free_port(4))
    with start(1) as single:
        single.start()
        as_admin("topic", "create", "t")
    assert "cluster grow" in secure("--nodes", 3)
    nodes = [start(1, "cluster.properties"), start(2), start(3)]
    run_all(nodes)
    as_admin("cluster", "grow")
    same(4, len(json.loads(secure("--nodes", 4, "--json"))["nodes"]))
    nodes.append(start(4))
    run_all(nodes[3:])
    until(lambda: "brokers 4 (0 unreachable)" in as_admin("cluster", "health", "-e"), "node 4")
    for node in nodes:
        node.kill()  # the last one would wait for a quorum


main()
