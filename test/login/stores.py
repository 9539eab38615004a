#!/usr/bin/env python3
"""What counts of a store that holds more than is needed: stores.py ROLLWAY"""

import re
import ssl
import subprocess
import time

from common import Listening, checked, gets_in, is_super_user, mistake
from kit import here, main, same, scenario, until
from kit.certificates import (FOR_AUTHORITIES, FOR_NODES, Certificate, openssl, read, valid_for,
                              write)
from kit.logins import AUTHORIZER, connect

root = Certificate(here(), "root", days=30)
between = root.issue("between", extensions=FOR_AUTHORITIES, days=20)
node = between.issue("node", days=10)
STORE, TLS = "ssl.keystore.location=" + node.pem, "listeners=SSL://localhost:1"
FOR_SERVERS, FOR_CLIENTS = (FOR_NODES.replace("serverAuth,clientAuth", use)
                            for use in ("serverAuth", "clientAuth"))


def pem(certificate):
    return ssl.DER_cert_to_PEM_cert(certificate.der).encode()


def again(certificate, signer, days, *more):
    """Another certificate for the same key and name, as PEM."""
    request = openssl("x509", "-x509toreq", "-in", certificate.crt, "-signkey", certificate.key)
    by = ["-CA", signer.crt, "-CAkey", signer.key, "-set_serial", 7, *valid_for(days), *more]
    return openssl("x509", "-req", *by, "-extfile", certificate.path + ".ext", stdin=request)


def chain_at(port):
    words = ["openssl", "s_client", "-showcerts", "-connect", f"127.0.0.1:{port}"]
    said = subprocess.run(words, input=b"", capture_output=True, check=False).stdout
    return re.findall(rb"(?s)-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n", said)


def listeners(key, stores):
    """The settings that give each listener of {name: content} its store."""
    return [f"listener.name.{name}.{key}=" + write(here(name), content)
            for name, content in stores.items()]


@scenario("a certificate with its CA's subject is rejected, and the log has cause and remedy")
def _():
    no_key_ids = FOR_NODES + "subjectKeyIdentifier=none\nauthorityKeyIdentifier=none\n"
    twin = root.issue("twin", "/CN=root", extensions=no_key_ids)
    trusts = {"ca": read(root.crt), "own": pem(twin)}
    b = Listening({"CA": "SSL", "OWN": "SSL"}, STORE, "ssl.client.auth=required",
                  *listeners("ssl.truststore.location", trusts))
    assert not gets_in(b.ports["CA"], root.context(twin))
    b.says("same subject as its CA.*issue it with a subject that differs.*trust store")
    assert gets_in(b.ports["CA"], root.context(root.issue("renamed", extensions=no_key_ids)))
    assert gets_in(b.ports["OWN"], root.context(twin))


@scenario("of a store's keys and certificates those are shown that are valid and made for servers")
def _():
    old = between.issue("old", "/CN=node", days=-1)
    callers = between.issue("callers", "/CN=node", extensions=FOR_CLIENTS)
    namesake = root.issue("namesake", "/CN=between", extensions=FOR_AUTHORITIES)
    expired, own = again(between, root, -1), read(node.key) + pem(node)
    stores = {
        "oldkey": read(old.pem) + read(node.pem),
        "oldcopy": again(node, between, -1) + read(node.pem),
        "purpose": read(callers.pem) + read(node.pem),
        "oldissuer": own + expired + pem(between),
        "otherissuer": own + pem(namesake) + pem(between),
        "before": again(between, root, 25) + read(node.pem),
        "broken": own + expired,
    }
    settings = listeners("ssl.keystore.location", stores)
    b = Listening({name.upper(): "SSL" for name in stores}, *settings)
    for name in stores:
        wanted = [pem(node)] + [pem(between)] * (name != "broken")
        same(wanted, chain_at(b.ports[name.upper()]), name)
    b.says("cause=certificate_expired.*CN=between")


@scenario("a key store that is also the trust store lets in its own certificate, not its "
          "authority's")
def _():
    chain = write(here("chain"), pem(between))
    only = ["-export", "-nokeys", "-in", chain, "-passout", "pass:p"]
    stores = {"p12": node.pkcs12("p"), "jks": node.jks("p", "p"), "bare": openssl("pkcs12", *only)}
    settings = [STORE, "ssl.client.auth=required", "ssl.truststore.password=p"]
    settings += listeners("ssl.truststore.location", stores)
    printer = between.issue("printer")
    b = Listening({name.upper(): "SSL" for name in stores}, *settings)
    for name in stores:
        assert gets_in(b.ports[name.upper()], root.context(node)), name
        same(name == "bare", gets_in(b.ports[name.upper()], root.context(printer)), name)


@scenario("a listener's own key and trust replace the node's; two on one level are refused")
def _():
    staff, own = Certificate(here(), "staff"), root.issue("own")
    key, trust = "ssl.keystore.key=" + read(own.key).decode(), "ssl.truststore.certificates="
    chain = "ssl.keystore.certificate.chain=" + read(own.crt).decode()
    settings = [STORE, "ssl.client.auth=required", "ssl.truststore.location=" + staff.crt]
    inner = ["listener.name.inner." + s for s in (key, chain, trust + pem(root).decode())]
    laptop = staff.issue("laptop")
    with Listening({"INNER": "SSL", "OUTER": "SSL"}, *settings, *inner) as b:
        same([False, True],
             [gets_in(b.ports["INNER"], root.context(who)) for who in (laptop, node)])
        same([True, False],
             [gets_in(b.ports["OUTER"], root.context(who)) for who in (laptop, node)])
        same(pem(own), chain_at(b.ports["INNER"])[0])
    mistake("both name the key store", TLS, STORE, key, chain)
    mistake("both name the trust store", TLS, *settings, trust + pem(root).decode())


@scenario("a PEM key opens with each of the old schemes that Java reads")
def _():
    how = ["-provider", "legacy", "-provider", "default", "-in", node.key, "-passout", "pass:k"]
    for scheme in ("PBE-SHA1-RC4-128", "PBE-SHA1-RC2-40", "PBE-SHA1-3DES", "PBE-MD5-DES"):
        store = write(here("locked"), openssl("pkcs8", "-topk8", "-v1", scheme, *how) + pem(node))
        done = checked(TLS, "ssl.keystore.location=" + store, "ssl.key.password=k")
        same(0, done.returncode, scheme + done.stderr)


@scenario("a certificate that OpenSSL finds too weak is named with the reason")
def _():
    own = read(node.key)
    for content, name in ((again(node, between, 7, "-sha1"), "node"),
                          (pem(node) + again(between, root, 7, "-sha1"), "between")):
        words = f"'CN={name}' can not be used: it is signed with SHA-1"
        mistake(words, TLS, "ssl.keystore.location=" + write(here("weak"), own + content))


@scenario("a certificate with alternative names alone is the user with the empty name")
def _():
    pod = root.issue("pod", "/", extensions="subjectAltName=critical,DNS:pod.example")
    settings = [STORE, "ssl.client.auth=required", "ssl.truststore.location=" + root.crt]
    b = Listening({"S": "SSL"}, *settings, AUTHORIZER, "super.users=User:ANONYMOUS")
    with connect(b.ports["S"], root.context(pod)) as c:
        assert not is_super_user(c)


@scenario("the metric has the first end of certificate, chain and authorities, but not of "
          "leftovers")
def _():
    def days():
        return round((b.metric("rollway_certificate_end") - time.time()) / 86400)

    gone, short = Certificate(here(), "gone", days=-1), Certificate(here(), "short", days=3)
    keys = write(here("keys"), read(node.key) + pem(node) + again(between, root, 5))
    trust = write(here("trust"), pem(gone) + again(root, root, 2) + pem(root))
    settings = ["ssl.keystore.location=" + keys, "ssl.truststore.location=" + trust]
    settings += ["ssl.client.auth=required", "rollway.http.metrics.open=true"]
    b = Listening({"S": "SSL"}, *settings, http=True)
    same(5, days())
    write(trust, pem(root) + pem(short))
    until(lambda: days() == 3, "the authority's end")
    write(keys, read(node.key) + again(node, between, -1))
    b.says("cause=store_refused.*the new certificate has expired")


@scenario("--check-config tries whether nodes with these stores could call each other")
def _():
    def stores(own, host="localhost"):
        return [
            "process.roles=broker", "node.id=1", "cluster.id=cm9sbHdheS1jbHVzdGVyMQ",
            "controller.quorum.voters=2@localhost:2", "controller.listener.names=C",
            "listener.security.protocol.map=SSL:SSL,C:PLAINTEXT", "log.dirs=" + here("none"),
            TLS, f"advertised.listeners=SSL://{host}:1", "ssl.client.auth=required",
            "ssl.keystore.location=" + own.pem, "ssl.truststore.location=" + root.crt,
        ]

    same(0, checked(*stores(node)).returncode)
    mistake("both serverAuth and clientAuth", *stores(root.issue("s", extensions=FOR_SERVERS)))
    mistake("is not trusted", *stores(Certificate(here(), "foreign").issue("f")))
    mistake("certificate has expired", *stores(root.issue("e", days=-1)))
    mistake("not made out to the name", *stores(node, "127.0.0.2"))


main()
