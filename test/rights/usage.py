"""Who uses a secured broker: `rollway client list`, ListClients and the metrics by user."""

import json
import socket

from kit import free_port, here, main, same, scenario, until, write_file
from kit.kwire import batch
from kit.letters import reject_all
from kit.logins import PLAIN_MODULE, plain
from kit.permits import set_quota
from kit.requests import Connection, fetch_request, produce_request
from kit.secured import Secured, basic

RECORDS = batch([b"x" * 1000])


def started(*settings):
    b = Secured(*settings, users=("ann", "bob"), anonymous_admin=True)
    b.allow("allow ann all topic *", "allow bob all topic shop.*")
    return b


def connect(b, user, client_id):
    c = Connection(b.port)
    c.ask("ApiVersions", 3, client_software_name="lib", client_software_version="1.2")
    plain(c, user, user + "-secret")
    c.ask("Metadata", 9, sender=client_id, topics=[])
    return c


def listed(b, *words):
    return json.loads(b.rollway("client", "list", "--json", *words))["clients"]


def figures(rows, *keys):
    keys += ("connections", "bytes_in", "bytes_out")
    return sorted(tuple(row[key] for key in keys) for row in rows)


@scenario("connections and bytes are listed by user, client id, software and topic")
def _():
    b, n = started(), len(RECORDS)
    b.create("staff")
    shop = b.create("shop.a", 2)
    hostile = b"till\n\x1b[2J\xff" + b"y" * 30000
    with connect(b, "ann", b"app") as one, connect(b, "ann", b"app") as two, \
            connect(b, "bob", hostile) as bob, Connection(b.port) as stranger:
        stranger.ask("ApiVersions", 3, sender=b"stranger", client_software_name="a",
                     client_software_version="1")
        one.ask("Produce", 9, **produce_request("shop.a", {0: RECORDS, 1: RECORDS}))
        two.ask("Produce", 13, **produce_request(shop, {0: RECORDS}))
        two.produce("staff", 0, RECORDS)
        for topic in ("staff", "shop.missing"):  # neither may become a row
            assert bob.produce(topic, 0, RECORDS)[0] != "NONE"
        bob.ask("Fetch", 11, **fetch_request("shop.a"))
        bob.ask("Fetch", 13, **fetch_request(shop, 1))
        same([("ann", "app", "lib 1.2", 2, 4 * n, 0)],
             figures(listed(b, "--user", "ann"), "user", "client_id", "software"))
        same([("shop.a", 3, 3 * n, 3 * n), ("staff", 1, n, 0)],
             figures(listed(b, "--by", "topic"), "topic"))
        same([("ann", 2, 3 * n, 0), ("bob", 1, 0, 3 * n)],
             figures(listed(b, "--by", "user", "-t", "shop.*"), "user"))
        same([], listed(b, "--client-id", "stranger"), "a client that has not authenticated")
        same(255, len(listed(b, "--user", "bob")[0]["client_id"]))
        table = b.rollway("client", "list", "--user", "bob", "--plain", stdin=b"")
        assert table.count(b"\n") == 1 and b"\x1b" not in table, table
        metrics = b.get("/metrics", **basic("admin"))[1]
        assert 'rollway_user_connections{rollway_user="ann"} 2\n' in metrics
        assert f'{{rollway_user="bob",rollway_request="consume"}} {3 * n}\n' in metrics
    until(lambda: figures(listed(b, "--user", "ann")) == [(0, 4 * n, 0)], "connections remain")


@scenario("a throttled client is listed with its quota, and withheld records do not count")
def _():
    b = started()
    b.create("t")
    with b.client() as c:
        set_quota(c, {"user": "ann"}, producer_byte_rate=10, consumer_byte_rate=1)
    same([], listed(b, "--throttled"))
    with connect(b, "ann", b"writer") as writer, connect(b, "ann", b"reader") as reader:
        writer.produce("t", 0, RECORDS)
        same([RECORDS[21:], b""], [reader.fetch_batches("t")[1][21:] for _ in range(2)])
        rows = listed(b, "--throttled")
    same({"writer": (["producer_byte_rate"], 0), "reader": (["consumer_byte_rate"], len(RECORDS))},
         {row["client_id"]: (row["throttled_by"], row["bytes_out"]) for row in rows})
    assert 'rollway_user_throttles_total{rollway_user="ann"} 2\n' in b.get(
        "/metrics", **basic("admin"))[1]


@scenario("the records of a share group and of a fetch session count")
def _():
    b = started()
    b.create("t")
    b.produce("t", 0, RECORDS)
    with connect(b, "ann", b"session") as c:
        c.ask("Fetch", 11, **fetch_request("t", session_epoch=0))
        same([(1, 0, len(RECORDS))], figures(listed(b, "--user", "ann", "-t", "t")))
    b.create("dead")
    reject_all(b, "t")
    same(len(RECORDS), listed(b, "--user", "admin", "-t", "t")[0]["bytes_out"])


@scenario("the callers of HTTP, the JSON API and syslog count for their users")
def _():
    port = free_port()
    b = started(f"rollway.syslog.listen=127.0.0.1:{port}", "rollway.syslog.user=ann")
    b.create("t")
    b.send("t", "a line\n", basic("ann"))
    for method, request in (("Produce", {"records": [{"value": "eA=="}]}),
                            ("Read", {"start": {"offset": 0}})):
        b.json("/rollway.v1.BrokerService/" + method, {"topic": "t", **request}, basic("ann"))
    with socket.create_connection(("127.0.0.1", port)) as s:
        s.sendall(b"<14>a message\n")
    until(lambda: listed(b, "--software", "syslog"), "syslog is not listed")
    rows = {row["software"]: row for row in listed(b, "--user", "ann")}
    same((7, 0), (rows["http"]["bytes_in"], rows["http"]["bytes_out"]))
    assert rows["grpc"]["bytes_in"] > 0 and rows["grpc"]["bytes_out"] > 0, rows
    same(["ann"], [row["user"] for row in listed(b, "--by", "user", "-t", "t")])


@scenario("listing needs Describe on the cluster, and a wrong key is explained")
def _():
    b = started()
    login = write_file(here("bob"), "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                       f'sasl.jaas.config={PLAIN_MODULE} username="bob" password="bob-secret";')
    as_bob = ("client", "list", "--command-config", login, "-b", b.address)
    assert "Describe on the cluster" in b.rollway(*as_bob, status=4)
    with b.log_in("bob") as c:
        same(None, c.ask("DescribeCluster", 0, clients_by=1).get("clients"))
    b.allow("allow bob describe cluster")
    assert "bob" in b.rollway(*as_bob)
    assert "choose from user" in b.rollway("client", "list", "--by", "user,host", status=2)
    assert "longer than 255" in b.rollway("client", "list", "--user", "u" * 256, status=2)
    same(400, b.call("/rollway.v1.AdminService/ListClients", {"by": "host"}, basic("bob"))[0])


main()
