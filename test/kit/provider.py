"""An identity provider on loopback that can fail, and can issue wrong tokens."""

import base64
import hashlib
import http.server
import json
import os
import threading
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from .certificates import Signer, key_set, url64
from .process import here


class Provider:
    """`failures` has the statuses of its next responses; while `is_down`, all are 503. `asked` has
    the client id and secret of each request for a client's own token."""

    def __init__(self, lifetime: int = 3600) -> None:
        self.signer, self.lifetime, self.is_down = Signer(here(), "provider"), lifetime, False
        self.failures: list[int] = []
        self.asked: list[str] = []
        self.userinfo: dict[str, Any] = {"sub": "ann"}
        self.codes: dict[str, tuple[str, str]] = {}
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                form = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
                status, document = provider.respond(
                    self.path, dict(parse_qsl(form)), self.headers["Authorization"])
                self.wfile.write(f"HTTP/1.0 {status} X\r\n\r\n{json.dumps(document)}".encode())

            do_POST = do_GET

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def settings(self) -> dict[str, str]:
        """With which a listener accepts its tokens."""
        return {
            "sasl.oauthbearer.jwks.endpoint.url": self.url + "/keys",
            "sasl.oauthbearer.expected.issuer": self.url,
            "sasl.oauthbearer.expected.audience": "kafka",
        }

    def token(self, user: str, **claims: Any) -> str:
        return self.signer.token(user, self.lifetime, **{"iss": self.url, **claims})

    def grant(self, url: str, id_token: str) -> dict[str, str]:
        """A user has signed in at that URL: the parameters with which the browser returns."""
        asked, code = dict(parse_qsl(urlsplit(url).query)), os.urandom(8).hex()
        assert asked["code_challenge_method"] == "S256", asked
        self.codes[code] = (asked["code_challenge"], id_token)
        return {"code": code, "state": asked["state"]}

    def respond(self, path: str, form: dict[str, str], authorization: str) -> tuple[int, Any]:
        if form.get("grant_type") == "client_credentials":
            self.asked.append(base64.b64decode(authorization.split()[1]).decode())
        if self.is_down or (form and self.failures):
            error = {"error": "not_now", "error_description": "the provider's own words"}
            return 503 if self.is_down else self.failures.pop(0), error
        if "code" in form:
            challenge, token = self.codes.pop(form["code"], ("", ""))
            if challenge != url64(hashlib.sha256(form["code_verifier"].encode()).digest()):
                return 400, {"error": "invalid_grant"}
            return 200, {"id_token": token, "access_token": "opaque"}
        if form:
            return 200, {"access_token": self.token("node"), "expires_in": self.lifetime}
        endpoints = {"authorization_endpoint": "/authorize", "token_endpoint": "/token",
                     "jwks_uri": "/keys", "userinfo_endpoint": "/userinfo", "issuer": ""}
        return 200, {
            "/keys": json.loads(key_set(self.signer)),
            "/userinfo": self.userinfo,
            "/.well-known/openid-configuration": {k: self.url + v for k, v in endpoints.items()},
        }[path]
