#!/usr/bin/env python3
"""Our own clients over TLS and SASL, and `rollway secure`: own_clients.py ROLLWAY"""

import base64
import contextlib
import http.server
import json
import os
import threading
import time
from subprocess import PIPE

from common import Listening
from kit import Broker, free_port, here, main, options, rollway, same, scenario, spawn, try_rollway
from kit import until
from kit.certificates import Certificate, Signer, key_set, read, write
from kit.logins import PLAIN_MODULE, SCRAM_MODULE, connect, is_served

root, signer = Certificate(here(), "root"), Signer(here(), "provider")
TRUST = "ssl.truststore.location=" + root.crt
SASL_SSL = ("security.protocol=SASL_SSL", TRUST)
SCRAM = (
    *SASL_SSL,
    "sasl.mechanism=SCRAM-SHA-512",
    'sasl.jaas.config=%s username="ann" password="a-secret";' % SCRAM_MODULE,
)
broker = Listening(
    {"S": "SASL_SSL", "M": "SSL", "BRIEF": "SASL_SSL"},
    "ssl.keystore.location=" + root.issue("node", extensions="subjectAltName=IP:127.0.0.1").pem,
    TRUST,
    "ssl.client.auth=required",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512,OAUTHBEARER",
    "listener.name.s.plain.sasl.jaas.config=%s user_bob=b-secret;" % PLAIN_MODULE,
    "listener.name.brief.sasl.enabled.mechanisms=SCRAM-SHA-512",
    "listener.name.brief.connections.max.reauth.ms=1500",
    "rollway.initial.users=SCRAM-SHA-512=[name=ann,password=a-secret]",
    "sasl.oauthbearer.jwks.endpoint.url=file:" + write(here("keys"), key_set(signer)),
    "sasl.oauthbearer.expected.audience=kafka",
    "sasl.oauthbearer.expected.issuer=" + Signer.ISSUER,
)


def client_file(listener, *lines, host="127.0.0.1"):
    servers = "bootstrap.servers=%s:%d" % (host, broker.ports[listener])
    return write(here("client.properties"), "\n".join((servers, "linger.ms=5", *lines)))


class Endpoint(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        form = self.rfile.read(int(self.headers["Content-Length"]))
        knows = self.headers["Authorization"] == "Basic " + base64.b64encode(b"id:s").decode()
        grants = knows and form == b"grant_type=client_credentials&scope=a%20b"
        body = json.dumps({"access_token": signer.token("cat")})
        self.wfile.write(("HTTP/1.0 %d X\r\n\r\n%s" % (200 if grants else 401, body)).encode())


@scenario("the commands log in by every mechanism and by certificate, with Java's or librdkafka's "
          "keys")
def _():
    server = http.server.HTTPServer(("127.0.0.1", 0), Endpoint)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    own = root.issue("own")
    oauth, url = (*SASL_SSL, "sasl.mechanism=OAUTHBEARER"), "sasl.oauthbearer.token.endpoint.url="
    ways = [
        ("S", *SCRAM),
        (
            "S",
            "security.protocol=sasl_ssl",
            "ssl.ca.location=" + root.crt,
            "config.providers=env",
            "config.providers.env.class=EnvVarConfigProvider",
            "sasl.mechanisms=PLAIN",
            "sasl.username=bob",
            "sasl.password=${env:PASSWORD}",
        ),
        ("S", *oauth, url + "file:" + write(here("token"), signer.token("cat") + "\n")),
        (
            "S",
            *oauth,
            url + "http://127.0.0.1:%d/token" % server.server_port,
            'sasl.jaas.config=M required clientId="id" clientSecret="s" scope="a b";',
        ),
        (
            "M",
            "security.protocol=SSL",
            TRUST,
            "ssl.keystore.location=" + write(here("own.p12"), own.pkcs12("p")),
            "ssl.keystore.password=p",
        ),
    ]
    for i, way in enumerate(ways):
        lines = "".join("%d %s\n" % (k, os.urandom(500).hex()) for k in range(300))
        env = {"ROLLWAY_COMMAND_CONFIG": client_file(*way), "PASSWORD": "b-secret"}
        rollway("produce", "t%d" % i, stdin=lines, env=env)
        same(lines, rollway("consume", "t%d" % i, "-e", env=env))
    same(lines, rollway("pipe", "t4", "-e", env=env))


@scenario("what is wrong with a client's settings is told, without its password")
def _():
    other = "ssl.truststore.location=" + Certificate(here(), "other").crt
    for status, words, way in (
        (4, "Invalid username or password", ("S", *SCRAM, SCRAM[-1].replace("a-", "x-"))),
        (4, "set sasl.mechanism to SCRAM-SHA-512", ("BRIEF", *SCRAM, "sasl.mechanism=PLAIN")),
        (4, "certificate is not trusted", ("S", *SCRAM, other)),
        (4, "demands a certificate", ("M", "security.protocol=SSL", TRUST)),
        (3, "does it require authentication", ("S", "security.protocol=SSL", TRUST)),
        (3, "one with TLS needs --command-config", ("S",)),
        (3, "is TLS on there", ("OPEN", *SCRAM)),
        (2, "security.protocol must be", ("S", "security.protocol=TLS")),
        (2, "needs username", ("S", *SCRAM[:-1])),
    ):
        done = try_rollway("topic", "list", "--command-config", client_file(*way))
        assert done.returncode == status and words in done.stderr, (words, done)
        assert "secret" not in done.stderr
    done = try_rollway("topic", "list", "--command-config",
                       client_file("S", *SCRAM, host="localhost"))
    assert done.returncode == 4 and "not made out to the name" in done.stderr, done
    unchecked = (*SCRAM, "ssl.endpoint.identification.algorithm=")
    rollway("topic", "list", "--command-config", client_file("S", *unchecked, host="localhost"))


@scenario("producer and consumer outlive several sessions, and no record is lost or there twice")
def _():
    broker.create("long")
    file = ("--command-config", client_file("BRIEF", *SCRAM))
    pipe = {"text": True, "bufsize": 1}
    producer = spawn([options.program, "produce", "long", *file], os.devnull, stdin=PIPE, **pipe)
    consumer = spawn([options.program, "consume", "long", *file], os.devnull, stdout=PIPE, **pipe)
    for i in range(12):
        producer.stdin.write("%d\n" % i)
        same("%d\n" % i, consumer.stdout.readline())
        time.sleep(0.25)


@scenario("the logging library ships over SASL_SSL", "app", False)
@scenario("the logging library ships with a token from an endpoint", "app-by-token", True)
def ships(topic, by_token):
    login = SCRAM
    if by_token:
        server = http.server.HTTPServer(("127.0.0.1", 0), Endpoint)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        login = (*SASL_SSL, "sasl.mechanism=OAUTHBEARER",
                 "sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:%d" % server.server_port,
                 'sasl.jaas.config=M required clientId="id" clientSecret="s" scope="a b";')
    settings = {
        "type": "broker",
        "brokers": "127.0.0.1:%d" % broker.ports["S"],
        "topic": topic,
        "client.config": client_file("S", *login),
        "spool.dir": here("spool"),
        "compression": "none",
        "close.drain": "60s",
    }
    text = "".join("appender.out.%s = %s\n" % pair for pair in settings.items())
    file = write(here("logger.conf"), "rings.dir = none\n" + text)
    rollway("logger", "--config", file, "in confidence")
    assert b"in confidence" in broker.fetch_batches(topic)[1]


@scenario("rollway secure: a node that only its administrator can use, and new certificates for it")
def _():
    port, http_port, folder = free_port(), free_port(), here("made here")
    words = ("secure", "--dir", folder, "127.0.0.1", "-p", port, "--http-port", http_port)
    made = json.loads(rollway(*words, "--json"))
    rollway(*words, status=6)
    password = read(made["command_config"]).decode().split('password="')[1].split('"')[0]
    for name in ("ca.key", "admin.properties", "node-1/node.pem", "node-1/server.properties"):
        same(0o600, os.stat(os.path.join(folder, name)).st_mode & 0o777, name)
    assert password.encode() not in read(made["nodes"][0]["config"])
    admin = {"ROLLWAY_COMMAND_CONFIG": made["command_config"]}
    authority = Certificate.__new__(Certificate)
    authority.crt = made["authority"]

    def shown():
        with contextlib.suppress(ConnectionError), connect(port, authority.context()) as c:
            own = c.s.getpeercert(True)
            return not is_served(c) and own

    with Broker(command=("server", made["nodes"][0]["config"], "--strict"), bare=True):
        until(shown, "the node's start")
        assert "warning" not in rollway("cluster", "health", "-e", env=admin)
        rollway("produce", "t", stdin="in confidence\n", env=admin)
        url = ("--url", "127.0.0.1:%d" % http_port)
        assert "in confidence" in rollway("search", "confidence", "-t", "t", *url, env=admin)
        trust = write(here("trust"), "security.protocol=SSL\nssl.ca.location=" + authority.crt)
        rollway("search", "x", "-t", "t", *url, "--command-config", trust, status=4)
        before = shown()
        rollway("secure", "--renew", "--dir", folder)
        until(lambda: shown() not in (None, before), "the new certificate")


@scenario("rollway secure: settings for several machines are whole; wrong options are refused")
def _():
    rollway("secure", "--dir", here("four"), "m1", "m2", "10.0.0.3", "fd00::4")
    for node in (1, 4):
        file = here("four/node-%d/server.properties" % node)
        assert "1@m1:9292,2@m2:9292,3@10.0.0.3:9292" in rollway("server", file, "--check-config")
    for words in (("m1:9092",), ("a", "b", "-n", 3), ("-p", 65500, "-n", 3), ("--admin", "a,b")):
        rollway("secure", "--dir", here("none"), *words, status=2)
    assert not os.path.exists(here("none"))


@scenario("a listener beyond loopback without a login is told at the start and by cluster health")
def _():
    port = free_port()
    with Broker("listeners=PLAINTEXT://:%d" % port, port=port) as b:
        b.says("gets in without a login")
        told = b.rollway("cluster", "health")
        assert "warning: broker 1 accepts any client on PLAINTEXT://:%d" % port in told, told
    assert "without a login" not in broker.log()
    assert "warning" not in broker.rollway("cluster", "health")


main(shared=True)
