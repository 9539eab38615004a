#!/usr/bin/env python3
"""The console's sessions, as its requests make them: sign_in.py ROLLWAY"""

import json
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from urllib.parse import parse_qsl, urlsplit

from common import mistake
from kit import Broker, here, main, same, scenario, until
from kit.certificates import Signer, url64
from kit.logins import AUTHORIZER
from kit.provider import Provider
from kit.secured import Secured, basic
from kit.web import open_response, refused

OIDC = "rollway.console.oidc."
DOORS = ("rollway.http.rpc=on", "rollway.http.search=on")


class Browser:
    def __init__(self, b, cookies=()):
        self.b, self.cookies = b, dict(cookies)

    def post(self, path, body="", headers=(), **params):
        cookies = "; ".join("=".join(pair) for pair in {"other": "1", **self.cookies}.items())
        own = {"X-Requested-With": "rollway-console", "Cookie": cookies, **dict(headers)}
        with open_response(self.b.url, path, body, own, **params) as response:
            for line in response.headers.get_all("Set-Cookie", []):
                assert "; HttpOnly; SameSite=Strict" in line, line
                self.cookies.update([line.split(";")[0].split("=")])
            assert "Basic" not in response.headers.get("WWW-Authenticate", "")
            return response.status, response.read()

    def access(self, **headers):
        status, body = self.post("/rollway.v1.AdminService/GetAccess", {}, headers)
        return json.loads(body) if status == 200 else status

    def begin(self):
        status, body = self.post("/oidc-begin", redirect_uri=self.b.url + "/")
        same(200, status, body)
        self.url = json.loads(body)["url"]
        return dict(parse_qsl(urlsplit(self.url).query))["nonce"]

    def finish(self, **params):
        return self.post("/oidc-finish", redirect_uri=self.b.url + "/", **params)


@scenario("a session by password ends with the sign-out, and with a new password")
def _():
    b = Secured(*DOORS, anonymous_admin=True)
    b.rollway("user", "set", "ann", stdin="ann-secret\n")
    ann = Browser(b)
    refused(401, "password is wrong", ann.post("/sign-in", "", basic("ann", "other")))
    refused(403, "only the console", b.call("/sign-in", "", basic("ann")))
    same(401, ann.access())
    same(200, ann.post("/sign-in", "", basic("ann"))[0])
    same("ann", ann.access()["user"])
    same(403, ann.access(Origin="http://localhost:1"), "from another page")
    refused(400, "Authorization", ann.post("/sign-in"))
    copied = Browser(b, ann.cookies)
    same(401, Browser(b, {k: v[:10] + v[:9:-1] for k, v in ann.cookies.items()}).access())
    ann.post("/sign-out")
    same([401, 401], [ann.access(), copied.access()])
    b.says("signed in.*user=ann.*operation=password")
    b.says("signed out.*user=ann")
    ann.post("/sign-in", "", basic("ann"))
    same(2, b.metric("rollway_console_password_sign_ins_total"))
    b.rollway("user", "set", "ann", stdin="new\n")
    until(lambda: ann.access() == 401, "the session outlives the password")


@scenario("a session ends in time, and a user has at most 32")
def _():
    b = Secured(*DOORS)
    browsers = [Browser(b) for _ in range(33)]
    for browser in browsers:
        browser.post("/sign-in", "", basic("admin"))
    same([True] + [False] * 32, [browser.access() == 401 for browser in browsers])
    b = Secured(*DOORS, "rollway.console.session.ms=200")
    brief = Browser(b)
    same(200, brief.post("/sign-in", "", basic("admin"))[0])
    until(lambda: brief.access() == 401, "the session does not end")


@scenario("without users, the password is the token; a local console takes none from afar")
def _():
    b = Broker("rollway.http.rpc=local", "rollway.http.search=local", "rollway.http.schemas=off",
               "rollway.http.rpc.token=secret", http=True)
    browser = Browser(b)
    same(401, browser.post("/sign-in", "", basic("", "guess"))[0])
    afar = {**basic("", "secret"), "X-Forwarded-For": "192.0.2.1"}
    refused(403, "own machine", browser.post("/sign-in", "", afar))
    same(401, browser.access())
    same(200, browser.post("/sign-in", "", basic("", "secret"))[0])
    same("", browser.access().get("whyNoChanges", ""))
    browser.post("/sign-out")
    same(401, browser.access())


@scenario("a session by token opens only the routes of that token")
def _():
    b = Secured(*DOORS, "rollway.http.rpc.token=secret", "rollway.http.rpc.user=admin")
    browser = Browser(b)
    same(200, browser.post("/sign-in", "", basic("", "secret"))[0])
    same("admin", browser.access()["user"])
    same(401, browser.post("/api/v1/search", "query=x")[0])


def with_provider(*settings):
    provider = Provider()
    b = Secured(*DOORS, OIDC + "issuer=" + provider.url, OIDC + "client.id=console", *settings)
    b.allow("allow Group:devs read topic shop")

    def id_token(nonce, **claims):
        return provider.token("ann", **{"aud": "console", "nonce": nonce, **claims})

    return provider, b, id_token


@scenario("OpenID Connect: expired, replayed and foreign ID tokens make no session")
def _():
    provider, b, id_token = with_provider()
    ann, stranger = Browser(b), Signer(here(), "stranger")
    earlier = id_token(ann.begin())
    same(200, ann.finish(**provider.grant(ann.url, earlier))[0])
    same("ann", ann.access()["user"])

    def forged(nonce):
        return stranger.token("ann", header={"kid": "provider"}, iss=provider.url, aud="console",
                              nonce=nonce)

    cases = (
        ("has expired", lambda n: id_token(n, exp=time.time() - 600)),
        ("another sign-in", lambda n: earlier),
        ("another sign-in", lambda n: id_token(None)),
        ("another issuer", lambda n: id_token(n, iss=provider.url + "/other")),
        ("another client", lambda n: id_token(n, aud="kafka")),
        ("another client", lambda n: id_token(n, aud=["console", "mail"], azp="mail")),
        ("not signed by", forged),
        ("not signed", lambda n: url64(b'{"alg":"none"}') + "." + id_token(n).split(".")[1] + "."),
    )
    for words, make in cases:
        browser = Browser(b)
        token = make(browser.begin())
        refused(401, words, browser.finish(**provider.grant(browser.url, token)))
        same(401, browser.access())
    same(len(cases), b.metric("rollway_console_oidc_sign_ins_failed_total"))
    same(1, b.metric("rollway_console_oidc_sign_ins_total"))
    b.says("login refused.*OpenID Connect")


@scenario("OpenID Connect: a code counts once, and only in the browser that began the sign-in")
def _():
    provider, b, id_token = with_provider()
    ann, other = Browser(b), Browser(b)
    token = id_token(ann.begin())
    returned, copied = provider.grant(ann.url, token), Browser(b, ann.cookies)
    refused(401, "begun no sign-in", other.finish(**returned))
    other.begin()
    refused(401, "another sign-in", other.finish(**returned))
    refused(401, "another identity provider", ann.finish(**returned, iss="https://example.com"))
    same(200, ann.finish(**returned)[0])
    refused(401, "begun no sign-in", ann.finish(**returned))
    refused(401, "invalid_grant", copied.finish(**returned))
    stolen, own = provider.grant(ann.url, token), provider.grant(other.url, token)
    refused(401, "invalid_grant", other.finish(code=stolen["code"], state=own["state"]))
    same([401, 401], [other.access(), copied.access()])
    provider.is_down = True
    refused(502, "the provider's own words", other.post("/oidc-begin", redirect_uri=b.url))
    same("ann", ann.access()["user"])


@scenario("OpenID Connect: the name and the groups may come from the UserInfo endpoint")
def _():
    provider, b, id_token = with_provider("sasl.oauthbearer.sub.claim.name=email")
    ann = Browser(b)

    def sign_in(**more):
        provider.userinfo = {"sub": "ann", "email": "ann@example.com", "groups": ["devs"], **more}
        token = id_token(ann.begin())
        return ann.finish(**provider.grant(ann.url, token))

    refused(401, "not about this user", sign_in(sub="bob"))
    refused(401, "not verified", sign_in(email_verified=False))
    refused(401, "names no user", sign_in(email=None))
    same(200, sign_in(email_verified=True)[0])
    same(("ann@example.com", ["read", "describe"]), (ann.access()["user"], ann.access()["topic"]))
    b.says("signed in.*user=ann@example.com.*operation=oidc.*groups: devs")


@scenario("OpenID Connect: a provider that hangs fills one queue, and the node still stops")
def _():
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(17) as pool:
        issuer = "http://127.0.0.1:%d" % silent.getsockname()[1]
        b = Secured(*DOORS, OIDC + "issuer=" + issuer, OIDC + "client.id=console")
        post = Browser(b).post
        waiting = [pool.submit(post, "/oidc-begin", redirect_uri=b.url) for _ in range(17)]
        refused(503, "too many sign-ins", next(as_completed(waiting)).result())
        same(200, Browser(b).post("/sign-in", "", basic("admin"))[0])
        threading.Timer(0.3, silent.close).start()
        b.stop()


@scenario("OpenID Connect: unsafe or incomplete settings are rejected")
def _():
    issuer, client = OIDC + "issuer=https://login.example.com", OIDC + "client.id=console"
    port = "rollway.http.listen=127.0.0.1:0"
    mistake("needs ACLs", port, issuer, client)
    mistake("client.id", port, AUTHORIZER, issuer)
    mistake("https://", port, AUTHORIZER, issuer.replace("https", "http"), client)
    missing = OIDC + "truststore.location=" + here("missing")
    mistake("cannot read", port, AUTHORIZER, issuer, client, missing)


main()
