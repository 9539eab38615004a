"""Nobody gets anything without a login: in each set-up that has logins, with and without an
authorizer, every request, route and method is tried. The ACLs allow everything to User:*."""

import functools
import json
import os
import re
import socket
import ssl
import struct
from http.client import HTTPConnection, HTTPSConnection

from kit import TOP, free_port, here, main, rollway, same, scenario, text_of, try_rollway, until
from kit.certificates import Certificate, Signer, key_set, write
from kit.logins import AUTHORIZER, connect
from kit.logs import Web
from kit.permits import plain_users
from kit.secured import Secured, basic
from tables import NO_LOGIN, PROBES, request, routes, served, table, versions

ROOT = Certificate(here(), "root")
NODE, ADMIN = ROOT.issue("node"), ROOT.issue("admin")
PROVIDER = Signer(here(), "provider")
ROUTES = list(routes())
DOORS = [f"rollway.http.{routes}=on" for routes in ("search", "ingest", "rpc", "schemas")]
QUICK = ("connection.failed.authentication.delay.ms=0", "rollway.shards=1")
SCRAM = (
    "sasl.enabled.mechanisms=SCRAM-SHA-512",
    "rollway.initial.users=SCRAM-SHA-512=[name=admin,password=admin-secret]",
)
TLS = ("ssl.keystore.location=" + NODE.pem, "ssl.truststore.location=" + ROOT.crt)


class Guarded(Web):
    """self.port is the listener C, with this protocol. `closed` are the ports that must turn
    strangers away, with the tables that they serve."""

    def __init__(self, protocol, *settings, trust=None):
        port = free_port()
        self.trust, self.login, self.own = trust, basic("admin"), None
        self.closed = {port: ("rw_handlers", "rw_broker_handlers")}
        self.has_tls = protocol.endswith("SSL")
        own = (f"listeners=C://127.0.0.1:{port}", "listener.security.protocol.map=C:" + protocol)
        more = [s.replace("$PORT", str(port)) for s in settings]
        super().__init__(*own, *DOORS, *QUICK, *more, port=port, command="server")
        self.ready()

    @functools.cache
    def context(self, own=None):
        context = ssl.create_default_context(cafile=self.trust)
        if own:
            context.load_cert_chain(own.pem)
        return context

    @functools.cache
    def connection(self, own):
        """It connects again after the node has closed it."""
        if not self.trust:
            return HTTPConnection("127.0.0.1", self.http, 60)
        return HTTPSConnection("127.0.0.1", self.http, timeout=60, context=self.context(own))

    def status(self, path, body=None, headers=(), own=None):
        c, sent = self.connection(own), {"Content-Type": "application/json", **dict(headers)}
        c.request("GET" if body is None else "POST", path, json.dumps(body) if body else None, sent)
        with c.getresponse() as answer:
            answer.read()
            return answer.status

    def as_admin(self, method, body):
        return self.status("/rollway.v1.AdminService/" + method, body, self.login, self.own)

    def grpc_status(self, path):
        """Of a call with an empty message. Two digits are too short for Huffman's code."""
        fields = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "localhost"}
        block = b"".join(
            bytes([0, len(k)]) + k.encode() + bytes([len(v)]) + v.encode()
            for k, v in {**fields, "content-type": "application/grpc"}.items()
        )
        frames = [(4, 0, 0, b""), (1, 4, 1, block), (0, 1, 1, bytes(5))]
        s = self.connect()
        s = self.context().wrap_socket(s, server_hostname="127.0.0.1") if self.trust else s
        with s, s.makefile("rb") as f:
            s.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + b"".join(
                struct.pack(">IBI", len(p) << 8 | kind, flags, stream) + p
                for kind, flags, stream, p in frames
            ))  # fmt: skip
            while True:
                head, flags, _ = struct.unpack(">IBI", f.read(9))
                payload = f.read(head >> 8)
                if head & 255 == 1:
                    found = re.search(rb"\x02(\d\d)", payload)
                    return int(found[1]) if found and flags & 1 else None


# ---- the set-ups ----


def by_plain(*more):
    users = "listener.name.c.plain.sasl.jaas.config=" + plain_users(["admin"])
    return Guarded("SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN", users, *more)


def by_scram_for_this_machine(*more):
    return Guarded("SASL_PLAINTEXT", *SCRAM, *(d.replace("=on", "=local") for d in DOORS), *more)


def by_token(*more):
    keys = write(here("keys"), key_set(PROVIDER))
    checks = ["jwks.endpoint.url=file:" + keys, "expected.audience=kafka"]
    checks = ["sasl.oauthbearer." + s for s in (*checks, "expected.issuer=" + Signer.ISSUER)]
    b = Guarded("SASL_PLAINTEXT", "sasl.enabled.mechanisms=OAUTHBEARER", *checks, *more)
    groups = [f"{i:08}-0000-4000-8000-000000000000" for i in range(200)]  # 11 kB, as of Entra ID
    b.login = {"Authorization": "Bearer " + PROVIDER.token("admin", groups=groups)}
    return b


def by_certificate(*more):
    demand = ("ssl.client.auth=required", "ssl.principal.mapping.rules=RULE:CN=(.*)/$1/")
    b = Guarded("SSL", *TLS, *demand, "rollway.http.ssl=true", *more, trust=ROOT.crt)
    b.login, b.own = {}, ADMIN
    return b


def for_http_alone(*more):
    b = Guarded("PLAINTEXT", "listener.name.http." + SCRAM[0], SCRAM[1], *more)
    b.closed = {}
    return b


def as_controller(security, *settings):
    controller = free_port()
    b = Guarded(
        "SASL_PLAINTEXT",
        *SCRAM,
        f"listeners=C://127.0.0.1:$PORT,I://127.0.0.1:{free_port()},Q://127.0.0.1:{controller}",
        f"listener.security.protocol.map=C:SASL_PLAINTEXT,I:PLAINTEXT,Q:{security}",
        "process.roles=broker,controller",
        "inter.broker.listener.name=I",
        "controller.listener.names=Q",
        f"controller.quorum.voters=1@127.0.0.1:{controller}",
        *settings,
    )
    if security != "PLAINTEXT":
        b.closed[controller] = ("rw_controller_handlers",)
    return b


def with_open_listeners_for_nodes(*more):
    return as_controller("PLAINTEXT", *more, "super.users=User:admin;User:ANONYMOUS")


def with_a_closed_controller(*more):
    return as_controller("SASL_PLAINTEXT", *more)


def by_rollway_secure(*more):
    made = json.loads(rollway("secure", "--dir", here("secure"), "127.0.0.1", "--json"))
    own = "#|listener|advertised|log.dirs|rollway.http.listen|authorizer"
    lines = text_of(made["nodes"][0]["config"]).splitlines()
    kept = [line.strip() for line in lines if "=" in line and not re.match(own, line)]
    password = re.search('password="(.*?)"', text_of(made["command_config"]))[1]
    b = Guarded("SASL_SSL", *kept, *more, trust=made["authority"])
    b.login = basic("admin", password)
    return b


# ---- what a stranger tries ----


def try_requests(b):
    for port, tables in b.closed.items():
        for api in (api for name in tables for api in table(name) if api not in NO_LOGIN):
            try:
                with connect(port, b.context() if b.has_tls else None) as c:
                    answer = c.ask(api, versions(api)[-1], **request(api, "t", os.urandom(16)))
                raise AssertionError(f"{api}: {answer}")
            except (ConnectionError, ssl.SSLError):
                pass


def try_routes(b):
    for file, path in ROUTES:
        path = "/insert/elasticsearch" * (path == "/x") + path
        statuses = {b.status(path), b.status(path, {})} - {405}
        if path in PROBES or file == "query/console.c":
            assert 401 not in statuses, path
        elif path.startswith("/grpc.health.v1."):  # a probe, which only gRPC reaches
            same({415}, statuses, path)
        elif file == "http/sign_in.c":  # see test/login/sign_in.py
            same({200 if path == "/session" else 403}, statuses, path)
        elif path.startswith("/metrics") and not b.closed:
            same(401, b.status(path, headers={"X-Forwarded-For": "192.0.2.1"}), path)
        else:
            same({401}, statuses, path)


def try_methods(b):
    paths = [f"/rollway.v1.{service}Service/{name}" for name, service in served().items()]
    for path in paths:
        body = {"user": "admin", "password": "x"} if path.endswith("SetUser") else {}
        same(401, b.status(path, body), path)
        same(401, b.status(path, body, {"Authorization": "Bearer guess"}), path)
    with open(TOP + "/src/broker/rpc/methods.c", encoding="utf-8") as f:
        paths += [p for p in re.findall(r'\{"(/[^"]+)"', f.read()) if ".health." not in p]
    for path in paths:
        same(16, b.grpc_status(path), path)


def try_syslog(b, port):
    b.says("cause=syslog_refused")  # before any message is lost
    with socket.create_connection(("127.0.0.1", port), 60) as s:
        s.sendall(b"<14>forged\n")
    b.says("messages without a client certificate are dropped")
    b.says("login refused.*rollway.syslog.user is not set")


def try_all(set_up, has_authorizer):
    port = free_port()
    more = [AUTHORIZER, "super.users=User:admin"] * has_authorizer
    with set_up(f"rollway.syslog.listen=127.0.0.1:{port}", *more) as b:
        try_syslog(b, port)
        same(200, b.as_admin("CreateTopic", {"topic": "t"}))
        everything = {"topic": "*", "group": "*", "cluster": "kafka-cluster"}
        for kind, name in everything.items() if has_authorizer else ():
            on = {"resourceType": kind, "resource": name, "operation": "all"}
            same(200, b.as_admin("CreateAcl", {"acl": {"principal": "User:*", **on}}))
        try_routes(b)
        try_methods(b)
        try_requests(b)
        b.connection(b.own).close()  # it may have been idle for too long
        same(200, b.status("/metrics", None, b.login, b.own))
        same(404, b.as_admin("GetTopic", {"topic": "syslog"}))


for one in (
    by_plain,
    by_scram_for_this_machine,
    by_token,
    by_certificate,
    for_http_alone,
    with_open_listeners_for_nodes,
    with_a_closed_controller,
    by_rollway_secure,
):
    for checks in (False, True):
        words = one.__name__.replace("_", " ") + ", and an authorizer" * checks
        scenario("logins " + words, one, checks)(try_all)


# ---- what a setting opens ----


@scenario("a setting opens what it names, and nothing else")
def _():
    port = free_port()
    opened = ["rollway.http.anonymous=ingest", "rollway.http.metrics.open=true"]
    opened += ["rollway.http.search.token=r", "rollway.syslog.user=relay"]
    b = by_plain(*opened, f"rollway.syslog.listen=127.0.0.1:{port}")
    b.send("t", "a line")
    same(401, b.call("/api/v1/ingest", "x", basic("admin", "guess"), topic="t")[0])
    same(200, b.status("/metrics"))
    same(401, b.status("/rollway.v1.AdminService/GetTopic", {"topic": "t"}))
    logins = ({}, {"Authorization": "Bearer r"}, basic("admin"))
    same([401, 200, 200], [b.status("/api/v1/search?query=*", None, h) for h in logins])
    with socket.create_connection(("127.0.0.1", port), 60) as s:
        s.sendall(b"<14>relayed\n")
    until(lambda: b.as_admin("GetTopic", {"topic": "syslog"}) == 200, "the topic")


@scenario("beside an open listener, routes for this machine stay open to it")
def _():
    b = Secured("rollway.http.search=on", anonymous_admin=True)
    b.send("t", "a line")
    same([200, 401], [b.call(path, query="*")[0] for path in ("/metrics", "/api/v1/search")])


@scenario("the start and cluster health name each open port")
def _():
    http, syslog = free_port(), free_port()
    host = "2130706433"  # 127.0.0.1, in a form that does not pass for loopback
    ports = [f"rollway.http.listen={host}:{http}", f"rollway.syslog.listen={host}:{syslog}"]
    ports += ["rollway.http.anonymous=search,ingest", "rollway.syslog.user=relay"]
    b = Secured(*DOORS, anonymous_admin=True)
    b.stop()
    assert "without a login" not in b.log()
    b.http = http
    b.start(*ports, "rollway.http.ingest.token=w")
    told = f"http://{host}:{http} (search), syslog://{host}:{syslog}"
    assert told in b.says("without a login")
    out = b.rollway("cluster", "health")
    assert "warning: broker 1 accepts any client on " + told in out, out
    cluster = b.json("/rollway.v1.AdminService/GetCluster", {}, basic("admin"))
    assert not cluster.get("problems"), cluster
    assert ["warning: " + text in out for text in cluster["warnings"]] == [True], cluster


@scenario("--check-config tells of settings that would not do what they seem to")
def _():
    sasl = ("listeners=SASL_SSL://127.0.0.1:1", SCRAM[0], *TLS)
    syslog = "rollway.syslog.listen=127.0.0.1:2"
    for settings, status, words in (
        ((*sasl, syslog), 0, "every syslog message would be dropped"),
        ((*sasl, syslog, "rollway.syslog.user=relay"), 0, None),
        ((*sasl, syslog, "rollway.syslog.ssl=true", "ssl.client.auth=required"), 0, None),
        ((*sasl, "ssl.client.auth=required"), 0, "ssl.client.auth=required has no effect"),
        ((*sasl, "listener.name.sasl_ssl.ssl.client.auth=required"), 0, None),
        (("listener.name.plaintext.ssl.client.auth=required",), 0, "has no TLS"),
        (("listener.name.ssl.ssl.client.auht=required",), 2, "unknown configuration key"),
        (("listeners.name.ssl.ssl.client.auth=required",), 2, "unknown configuration key"),
        (("super.users=User:admin",), 0, "without authorizer.class.name"),
        ((AUTHORIZER, "super.users=User:a;admin"), 0, "'admin' names nobody"),
        ((AUTHORIZER, "super.users=User:a, User:b"), 0, "names nobody"),
        ((AUTHORIZER, "super.users=User:a; User:CN=b,O=c;"), 0, None),
        (("rollway.audit.topic=a b",), 2, "rollway.audit.topic: "),
        ((syslog, "rollway.syslog.topic=__consumer_offsets"), 2, "only brokers write"),
    ):
        sets = [f"--set={one}" for one in settings]
        done = try_rollway("server", "--check-config", "--data", here("unused"), *sets)
        same(status, done.returncode, done.stderr)
        assert words in done.stderr if words else not done.stderr, (settings, done.stderr)


main(shared=True)
