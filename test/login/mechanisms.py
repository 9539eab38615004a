#!/usr/bin/env python3
"""SASL at the broker: mechanisms.py ROLLWAY"""

import contextlib
import http.server
import signal
import ssl
import struct
import threading
import time

from common import Listening, checked, is_super_user, mistake
from kit import here, main, same, scenario, until
from kit.certificates import Certificate, Signer, key_set, read, url64, write
from kit.logins import AUTHORIZER, PLAIN_MODULE, Refused, bearer, choose, connect, is_served, plain
from kit.logins import say, scram

SASL = {"S": "SASL_PLAINTEXT"}
USERS = PLAIN_MODULE + r' username="own" password="own-secret" user_ann="a \"secret\"; #1"'
USERS += " /* of the shop */ user_bob='b-secret';"
ANN = ("ann", 'a "secret"; #1')
PLAIN = ("sasl.enabled.mechanisms=PLAIN", "listener.name.s.plain.sasl.jaas.config=" + USERS)
CLAIMS = (
    "sasl.enabled.mechanisms=OAUTHBEARER",
    "sasl.oauthbearer.expected.audience=other,kafka",
    "sasl.oauthbearer.expected.issuer=" + Signer.ISSUER,
)
QUICK = "connection.failed.authentication.delay.ms=1"
FAILED, WRONG_STATE = 58, 34


def refusal(c, log_in, *arguments, **how):
    """(error, text), after which the connection has to end."""
    with c:
        try:
            log_in(c, *arguments, **how)
        except Refused as e:
            same(b"", c.s.recv(1), "after the refusal")
            return e.args
    raise AssertionError("%.100r gets in" % (arguments,))


@scenario("PLAIN: each user with their own password; a failure is late, and tells nothing")
def _():
    b = Listening(SASL, *PLAIN, AUTHORIZER, "super.users=User:ann")
    port = b.ports["S"]
    with plain(connect(port), *ANN) as ann, plain(connect(port), "bob", "b-secret") as bob:
        same((True, False, 0), (is_super_user(ann), is_super_user(bob), ann.lifetime))
        asked = [{"resource_type": 4, "resource_name": "1", "configuration_keys": None}]
        told = ann.ask("DescribeConfigs", 4, resources=asked, include_synonyms=True)
        assert "s.plain.sasl.jaas.config" in str(told) and "-secret" not in str(told)
    texts = set()
    for wrong in (("ann", "b-secret"), ("bob", "b-secre"), ("own", "own-secret"), ("x", "")):
        began = time.monotonic()
        texts.add(refusal(connect(port), plain, *wrong))
        assert time.monotonic() - began >= 0.09
    same({(FAILED, "Authentication failed: Invalid username or password")}, texts)
    as_ann = connect(port)
    choose(as_ann, "PLAIN")
    same(FAILED, refusal(as_ann, say, "ann\0bob\0b-secret")[0])
    assert 1 <= b.log().count("wrong password or unknown user") <= 2, "once for each shard"
    assert "secre" not in b.log() and b"secre" not in read("/proc/%d/cmdline" % b.process.pid)
    b.process.send_signal(signal.SIGHUP)
    b.says("read again")
    assert "changed" not in b.log()


@scenario("before a login nothing else is served, and little is taken")
def _():
    b = Listening(SASL, *PLAIN, "sasl.server.max.receive.size=1000")
    port = b.ports["S"]
    with connect(port) as c:
        assert c.ask("ApiVersions", 0)["api_keys"] and not is_served(c)
    with connect(port) as c:
        choose(c, "PLAIN")
        assert not is_served(c)
    with connect(port) as c:
        c.ask("ApiVersions", 0)
        c.send("ApiVersions", 0)
        same(b"", c.s.recv(1))
    with connect(port) as c:
        c.s.sendall(struct.pack(">i", 1001))
        same(b"", c.s.recv(1))
    same((33, ["PLAIN"]), refusal(connect(port), choose, "GSSAPI"))
    same(WRONG_STATE, refusal(connect(port), say, "\0bob\0b-secret")[0])
    with connect(port) as c, contextlib.suppress(ConnectionResetError):
        choose(c, "PLAIN")
        c.send("SaslAuthenticate", 2, auth_bytes=b"\0bob\0wrong")
        c.send("Metadata", 12, topics=None)
        c.correlation -= 1
        same(FAILED, c.receive("SaslAuthenticate", 2)["error_code"])
        same(b"", c.s.recv(1), "an answer to what was sent behind a wrong password")
    with plain(connect(port), *ANN) as c:
        same(WRONG_STATE, c.ask("SaslHandshake", 1, mechanism="PLAIN")["error_code"])
        c.ask("Metadata", 12, topics=[{"name": "t%d" % i} for i in range(200)])
    b.restart(signal.SIGTERM, "rollway.login.timeout.ms=50")
    with connect(port) as c:
        same(b"", c.s.recv(1))
    b.says("no login within")


@scenario("after SaslHandshake v0 the messages are bare frames")
def _():
    b = Listening(SASL, *PLAIN, QUICK)
    for message, answer in ((b"\0bob\0b-secret", bytes(4)), (b"\0bob\0wrong", b"")):
        with connect(b.ports["S"]) as c:
            same(0, c.ask("SaslHandshake", 0, mechanism="PLAIN")["error_code"])
            c.s.sendall(struct.pack(">i", len(message)) + message)
            same(answer, c.s.recv(4))
            same(bool(answer), is_served(c))


@scenario("SCRAM: both hashes, odd names, librdkafka's old nonce; unknown users look like others")
def _():
    users = "SCRAM-SHA-512=[name=ann,password=pä];SCRAM-SHA-256=[name=bob,password=%s]" % ("p" * 99)
    offered = "sasl.enabled.mechanisms=GSSAPI,SCRAM-SHA-256,SCRAM-SHA-512"
    b = Listening(SASL, offered, QUICK, "rollway.initial.users=" + users)
    port = b.ports["S"]

    def doubled(final, own):
        return final.replace(",r=", ",r=" + own)

    for who in (("ann", "pä"), ("bob", "p" * 99, 256), ("ann", "pä", 512, doubled)):
        with scram(connect(port), *who) as c:
            assert is_served(c)
    wrongs = [("ann", "pa"), ("ann", "pä", 256), ("ann", "pä", 512, lambda final, own: final + "x"),
              ("ann", "pä", 512, lambda final, own: final.replace(",r=", ",r=x")),
              ("ann", "pä", 512, lambda final, own: final.replace("biws", "eSws"))]
    same(1, len({refusal(connect(port), scram, *wrong) for wrong in wrongs}))
    salts = []
    for name in ("no,bo=dy", "no,bo=dy", "other"):
        c = connect(port)
        same(FAILED, refusal(c, scram, name, "p")[0])
        salts.append(c.challenge["s"])
    assert salts[0] == salts[1] != salts[2]


@scenario("a deleted user's connections end, also one whose login had begun; a new password ends "
          "none")
def _():
    users = ";".join(f"SCRAM-SHA-512=[name={name},password=p]" for name in ("ann", "bob", "eve"))
    b = Listening(SASL, "sasl.enabled.mechanisms=SCRAM-SHA-512", "rollway.initial.users=" + users)
    ann, bob = (scram(connect(b.ports["S"]), name, "p") for name in ("ann", "bob"))
    b.rollway("user", "set", "bob", stdin="another\n")
    b.rollway("user", "delete", "ann")
    same(b"", ann.s.recv(1), "an idle connection")
    assert is_served(bob)

    def delete_meanwhile(final, own):
        b.rollway("user", "delete", "eve")
        until(lambda: "eve" not in b.rollway("user", "list"), "eve is still a user")
        return final

    assert not is_served(scram(connect(b.ports["S"]), "eve", "p", 512, delete_meanwhile))


@scenario("a session ends unless the same user logs in again by the same mechanism")
def _():
    lives = ("listener.name.s.plain.connections.max.reauth.ms=100", "connections.max.reauth.ms=1h")
    more = ("listener.name.long.plain.sasl.jaas.config=" + USERS, PLAIN[0] + ",SCRAM-SHA-512")
    first = "rollway.initial.users=SCRAM-SHA-512=[name=ann,password=p]"
    b = Listening({**SASL, "LONG": "SASL_PLAINTEXT"}, *PLAIN, QUICK, *lives, *more, first)
    with plain(connect(b.ports["S"]), *ANN) as c:
        same(100, c.lifetime)
        time.sleep(0.15)
        plain(c, *ANN)
        until(lambda: not is_served(c), "the end of the session")
    b.says("its session has ended")
    with plain(connect(b.ports["LONG"]), *ANN) as c:
        assert is_served(plain(c, *ANN)) and c.lifetime == 3600000
    same(FAILED, refusal(plain(connect(b.ports["LONG"]), *ANN), plain, "bob", "b-secret")[0])
    same(FAILED, refusal(plain(connect(b.ports["LONG"]), *ANN), scram, "ann", "p")[0])


@scenario("OAUTHBEARER: tokens of each algorithm get in, and no other")
def _():
    signers = [Signer(here(), name, name) for name in ("RS256", "PS256", "ES256", "EdDSA")]
    rsa, own, stranger = signers[0], signers[2], Signer(here(), "stranger")
    long_set = key_set(*[Signer(here(), "retired")] * 300, *signers)
    keys = "sasl.oauthbearer.jwks.endpoint.url=file://" + write(here("keys"), long_set)
    b = Listening(SASL, *CLAIMS, keys, QUICK, AUTHORIZER, "super.users=User:ann")
    port = b.ports["S"]
    for signer in signers:
        with bearer(connect(port), signer.token("ann")) as c:
            assert is_super_user(c) and 3000000 < c.lifetime <= 3600000, signer.name
    head, claims, signature = own.token("bob").split(".")
    for token, reason in (
        (own.token("ann", -600), "has expired"),
        (own.token("ann", exp=None), "when it expires"),
        (own.token("ann", nbf=time.time() + 600), "not valid yet"),
        (own.token("ann", aud="kafk"), "audience"),
        (own.token("ann", iss=None), "issuer"),
        (own.token(None), "names no user"),
        (own.token("ann\0"), "names no user"),
        (own.token("ann", header={"crit": ["x"]}), "critical"),
        (".".join((head, own.token("ann").split(".")[1], signature)), "signature is wrong"),
        (stranger.token("ann", header={"kid": own.name}), "signature is wrong"),
        (rsa.token("ann", header={"alg": "HS256"}), "signature is wrong"),
        (url64(b'{"alg":"none"}') + "." + claims + ".", "not signed"),
        (stranger.token("ann"), "key is not at"),
    ):
        same((FAILED, '{"status":"invalid_token"}'), refusal(connect(port), bearer, token))
        b.says("a login has failed.*" + reason)
        if reason == "names no user":  # the log takes ten such lines in ten seconds
            b.restart()
    assert signature not in b.log()


class Provider(http.server.BaseHTTPRequestHandler):
    """Answers with server.keys in chunks; while that is None it is down."""

    def do_GET(self):
        keys = self.server.keys or "-"
        head = "HTTP/1.1 %d X\r\nTransfer-Encoding: chunked" % (200 if self.server.keys else 503)
        chunks = "".join("%x\r\n%s\r\n" % (len(p), p) for p in (keys[:1], keys[1:] + " ", ""))
        self.wfile.write((head + "\r\n\r\n" + chunks).encode())


@scenario("keys by https: the broker starts while the provider is down, and learns new ones")
def _():
    root = Certificate(here(), "root")
    server = http.server.HTTPServer(("127.0.0.1", 0), Provider)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(root.issue("provider").pem)
    server.socket, server.keys = context.wrap_socket(server.socket, server_side=True), None
    threading.Thread(target=server.serve_forever, daemon=True).start()
    keys = "sasl.oauthbearer.jwks.endpoint.url=https://127.0.0.1:%d/keys" % server.server_port
    trust = 'listener.name.s.oauthbearer.sasl.jaas.config=M required ssl.truststore.location="%s";'
    old, new = Signer(here(), "old"), Signer(here(), "new")
    b = Listening(SASL, *CLAIMS, keys, QUICK, trust % root.crt)
    with connect(b.ports["S"]) as c:
        choose(c, "OAUTHBEARER")
        message = "n,,\1auth=Bearer %s\1\1" % old.token("ann")
        c.send("SaslAuthenticate", 2, auth_bytes=message.encode())
        same(b"", c.s.recv(1), "an error, after which Java would give up")
    b.says("can not be fetched.*status 503")
    for signer in (old, new):
        server.keys = key_set(signer)
        with bearer(connect(b.ports["S"]), signer.token("ann")) as c:
            assert is_served(c)


@scenario("users from a JAAS file, secrets from config providers, keys from the environment")
def _():
    text = "// all\nKafkaServer { %s user_ann=general; };\n"
    text += "s.KafkaServer {\n %s\n user_ann=special;\n};"
    file = write(here("jaas.conf"), text % (PLAIN_MODULE, PLAIN_MODULE))
    write(here("one"), "from-folder\n")
    write(here("users"), "two = from-file\n")
    env = dict(
        KAFKA_OPTS="-Xmx1g -Djava.security.auth.login.config=%s -Dx=y" % file,
        KAFKA_LISTENER_NAME_P___1_PLAIN_SASL_JAAS_CONFIG=PLAIN_MODULE
        + ' user_ann="${d:%s:one}+${f:%s:two}+${e:THIRD}";' % (here(), here("users")),
        THIRD="${e:HOME}",
    )
    classes = {"f": "File", "d": "Directory", "e": "EnvVar"}
    providers = ["config.providers=f,d,e"] + [
        "config.providers.%s.class=org.apache.kafka.common.config.provider.%sConfigProvider" % pair
        for pair in classes.items()
    ]
    passwords = {"S": "special", "T": "general", "P-1": "from-folder+from-file+${e:HOME}"}
    protocols = dict.fromkeys(passwords, "SASL_PLAINTEXT")
    with Listening(protocols, PLAIN[0], QUICK, *providers, env=env) as b:
        for name, password in passwords.items():
            plain(connect(b.ports[name]), "ann", password).s.close()
        refusal(connect(b.ports["S"]), plain, "ann", "general")
    mistake("has no key three", *providers, "broker.rack=${f:%s:three}" % here("users"))
    mistake("has no variable NOTHING", *providers, "broker.rack=${e:NOTHING}")
    only = "config.providers.d.param.allowed.paths=/run/keys"
    mistake("allowed.paths", *providers, only, "broker.rack=${d:%s:one}" % here())
    later = checked(*providers, "broker.rack=${e:NOTHING}", "broker.rack=r").stdout
    assert "broker.rack=r " in later, later


@scenario("settings that would let in nobody, or anybody, are mistakes")
def _():
    sasl = ("listeners=S://localhost:1", "listener.security.protocol.map=S:SASL_PLAINTEXT")
    keys = "sasl.oauthbearer.jwks.endpoint.url=file:/nowhere"
    mistake("sasl.enabled.mechanisms is 'GSSAPI'", *sasl)
    mistake("listener.name.s.plain.sasl.jaas.config=", *sasl, PLAIN[0], "sasl.jaas.config=" + USERS)
    mistake("a closing quote", *sasl, PLAIN[0], PLAIN[1] + ' M required a="secret')
    mistake("never taken", *sasl, *CLAIMS)
    mistake("expected.issuer", *sasl, *CLAIMS[:2], keys)
    mistake("cannot read /nowhere", *sasl, *CLAIMS, keys)
    handler = "listener.name.s.plain.sasl.server.callback.handler.class=org.example.Ldap"
    mistake("runs no Java", *sasl, *PLAIN, handler)
    node = ("process.roles=broker", "controller.quorum.voters=2@a:1", "controller.listener.names=C")
    mistake("listener C has no entry", *sasl, *PLAIN, *node)


main()
