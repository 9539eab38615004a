#!/usr/bin/env python3
"""A new node's configuration, data directory and addresses, and how commands find its HTTP port."""

import os
import pathlib
import shutil
from collections.abc import Callable

from kit import Broker, Skip, batch, free_port, here, main, rollway, same, scenario, try_rollway
from kit.relay import Relay
from kit.requests import OF_BROKER, SET

CLUSTER = "cluster.id=cm9sbHdheS1jbHVzdGVyMQ"
METADATA = "__cluster_metadata-0"


def contents(b: Broker) -> dict[pathlib.Path, bytes]:
    return {p: p.read_bytes() for p in pathlib.Path(b.data).rglob("*") if p.is_file()}


def takes_identity(b: Broker, node: int) -> None:
    b.start(CLUSTER, f"node.id={node}")
    same((node, CLUSTER), (b.id, f"cluster.id={b.view().cluster_id}"))
    b.create("t")
    b.produce("t", 0, batch())
    assert "rollway-unused-metadata" not in os.listdir(b.data)


@scenario("a directory that never stored anything takes the configured identity")
def _() -> None:
    for node, end in (1, Broker.stop), (2, Broker.kill):
        with Broker(command="server") as b:
            b.restart()
            b.rollway("cluster", "health", "-e")
            second = Broker(CLUSTER, command="server", data=b.data, start=False).try_start()
            assert "in use by another process" in second.stderr, second.stderr
            end(b)
            before = contents(b)
            checked = b.try_start("--check-config", "--set", CLUSTER)
            assert checked.returncode == 0 and "will reset it" in checked.stderr, checked.stderr
            assert "empty directory" in b.try_start("--set", "node.id=2").stderr
            assert before == contents(b)
            takes_identity(b, node)


@scenario("the data is private to the broker's user, also what an earlier release left open")
def _() -> None:
    def open_to_others(top: pathlib.Path) -> set[str]:
        return {p.name for p in (top, *top.iterdir()) if p.stat().st_mode & 0o077}

    data = pathlib.Path(here("private"))
    without_umask = ("sh", "-c", 'umask 0; exec "$@"', "-")
    with Broker(command="server", data=str(data), wrap=without_umask) as b:
        b.create("t")
        b.produce("t", 0, batch())
        same(set(), open_to_others(data) | open_to_others(data / "t-0"))
        for others in (set(), {"private", "www"}):
            b.stop()
            if others:
                (data / "www").mkdir()
            for path in (data, *data.iterdir()):
                path.chmod(0o755 if path.is_dir() else 0o644)
            b.start()
            same(others, open_to_others(data))


@scenario("an interrupted reset is completed")
def _() -> None:
    for deleted in ".rollway-controller", "meta.properties":
        with Broker(command="server") as b:
            b.stop()
            os.rename(f"{b.data}/{METADATA}", f"{b.data}/rollway-unused-metadata")
            os.unlink(f"{b.data}/{deleted}")
            takes_identity(b, 2)


@scenario("a directory that stored anything, or may have, is left unchanged")
def _() -> None:
    def delete_topic(b: Broker) -> None:
        b.create("t")
        b.rollway("topic", "delete", "t", "--yes")

    def truncate_metadata(b: Broker) -> None:
        segment = f"{b.data}/{METADATA}/{0:020}.log"
        size = os.path.getsize(segment)
        b.rollway("user", "set", "ann", stdin="secret\n")
        b.stop()
        os.truncate(segment, size)

    def lose_metadata(b: Broker) -> None:
        b.stop()
        shutil.rmtree(f"{b.data}/{METADATA}")

    uses: list[Callable[[Broker], object]] = [
        lambda b: b.create("empty"),
        lambda b: b.rollway("user", "set", "ann", stdin="secret\n"),
        lambda b: b.alter(OF_BROKER, "", ("log.retention.ms", SET, "5000")),
        lambda b: os.mkdir(b.data + "/notes"),
        delete_topic, truncate_metadata, lose_metadata,
    ]
    for use in uses:
        b = Broker(command="server")
        use(b)
        b.kill()
        before = contents(b)
        error = b.try_start("--set", CLUSTER).stderr
        assert "use an empty directory" in error, error
        assert before == contents(b)


@scenario("a voter whose name is 127.0.1.1 in /etc/hosts gives that as a reason for its wait")
def _() -> None:
    if os.system("unshare -rm true"):
        raise Skip("this machine allows no namespaces")
    hosts = pathlib.Path(here("hosts"))
    hosts.write_text("127.0.0.1 localhost\n127.0.1.1 m1\n")
    port = free_port()
    b = Broker(
        CLUSTER, "process.roles=controller", f"listeners=C://m1:{port}",
        "controller.listener.names=C", f"rollway.http.listen=m1:{free_port()}",
        f"controller.quorum.voters=1@m1:{port},2@localhost:{free_port()}",
        command="server", start=False,
        wrap=["unshare", "-rm", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts])
    b.start(wait=False)
    b.says(f"host=m1 port={port}")
    b.says("reason=\"a listener's host name resolves to a loopback address")


@scenario("search and alert use the HTTP port of the broker that -b names")
def _() -> None:
    def search(brokers: str, *more: str) -> tuple[int, str, str]:
        done = try_rollway("-b", brokers, "search", "-t", "t", "--count", *more)
        return done.returncode, done.stdout.strip(), done.stderr

    two = Broker(http=True)
    one = Broker("rollway.http.listen=127.0.0.1:0", "rollway.http.advertised.url=" + two.url)
    down = f"127.0.0.1:{free_port()}"
    one.rollway("produce", "t", stdin="a\n")
    two.rollway("produce", "t", stdin="a\nb\n")
    same((0, "1", ""), search(one.address))
    same((0, "2", ""), search(f"{down},{two.address}"))
    same((0, "2", ""), search(one.address, "--url", two.url))
    same((0, "2", ""), search(f"127.0.0.1:{two.http}"))
    same(0, try_rollway("-b", one.address, "alert", "list").returncode)
    with Relay(one.port, bytes) as mapping:
        same((0, "2", ""), search(f"127.0.0.1:{mapping.port}"))
    with Relay(two.port, bytes) as mapping:
        assert "behind a port mapping" in search(f"127.0.0.1:{mapping.port}")[2]
    for brokers, words in (down, down), (Broker().address, "HTTP turned off"):
        status, _, error = search(brokers)
        assert status == 3 and words in error and "9644" not in error, error


@scenario("rollway secure writes production settings and racks only on request")
def _() -> None:
    def settings(name: str, *options: str) -> str:
        rollway("secure", "m1", "m2", "m3", "--dir", here(name), *options)
        return pathlib.Path(here(name), "node-2", "server.properties").read_text()

    plain = settings("plain")
    full = settings("full", "--production", "--rack=a", "--rack=b", "--rack=c")
    for line in "broker.rack=b", "auto.create.topics.enable=false":
        assert line in full.splitlines() and line.split("=")[0] not in plain, line
    for wrong in "--production", "m1 m2 --rack=a", "--rack=", "--renew --production":
        rollway("secure", "--dir", here("wrong"), *wrong.split(), status=2)


main()
