"""Outgoing requests through a real proxy: proxy.py ROLLWAY

Linux connects 0.0.0.0 to loopback, but Rollway takes it for another host. So every server here is
on loopback, and no name is looked up."""

import http.server
import ssl
import threading

from kit import here, main, same, scenario, write_file
from kit.alerts import Hook, becomes, group, put
from kit.certificates import Certificate, write
from kit.daemon import Daemon
from kit.logs import Web
from kit.needs import need

FAR = "0.0.0.0"
RULE = group("g", {"alert": "Always", "expr": "vector(1)"})


def far(url):
    return url.replace("127.0.0.1", FAR)


def through(url, but=""):
    return {"http_proxy": url, "https_proxy": url, "no_proxy": but, "NO_PROXY": but}


class Proxy(Daemon):
    def __init__(self):
        need("tinyproxy")
        script = """printf 'Listen 127.0.0.1\\nPort {port}\\nBasicAuth ann hush\\n' >{dir}/conf
                    exec tinyproxy -d -c {dir}/conf"""
        super().__init__("tinyproxy", "sh", "-c", script)
        self.environment = through(f"http://ann:hush@127.0.0.1:{self.port}")


def serving(root, name):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(root.issue(name, extensions=f"subjectAltName=IP:{name}").pem)
    return tls


@scenario("alerts reach their webhooks through the proxy, but directly on loopback")
def _():
    proxy, root = Proxy(), Certificate(here(), "root")
    plain, secure, near = Hook(), Hook(serving(root, FAR)), Hook()
    urls = [far(plain.url) + "/hook?a=b", far(secure.url), near.url]
    b = Web("rollway.alerts.webhook.urls=" + ",".join(urls),
            "rollway.alerts.ssl.ca.location=" + root.crt, env=proxy.environment)
    put(b, RULE)
    for hook in plain, secure, near:
        hook.hears("firing", alertname="Always")
    same("/hook?a=b", plain.posts[0]["path"])
    assert "tinyproxy" in plain.posts[0]["headers"]["Via"]
    proxy.says("CONNECT " + far(secure.url).removeprefix("https://"))
    same(None, near.posts[0]["headers"]["Via"])


@scenario("no_proxy exempts a host")
def _():
    hook = Hook()
    env = through(Proxy().environment["http_proxy"], but=FAR)
    put(Web("rollway.alerts.webhook.urls=" + far(hook.url), env=env), RULE)
    hook.hears("firing")
    same(None, hook.posts[0]["headers"]["Via"])


@scenario("behind the proxy, a certificate for another host is refused")
def _():
    root = Certificate(here(), "root")
    hook = Hook(serving(root, "127.0.0.1"))
    b = Web("rollway.alerts.webhook.urls=" + far(hook.url),
            "rollway.alerts.ssl.ca.location=" + root.crt, env=Proxy().environment)
    put(b, RULE)
    becomes(b, "Always", health="err", lastError="certificate subject name")
    same([], hook.posts)


@scenario("when the proxy rejects its password, the error mentions the proxy")
def _():
    hook, env = Hook(), through(Proxy().environment["http_proxy"].replace("hush", "wrong"))
    b = Web("rollway.alerts.webhook.urls=" + far(hook.url), env=env)
    put(b, RULE)
    becomes(b, "Always", lastError="(a proxy is set) answers with HTTP 40")
    same([], hook.posts)


@scenario("a mistyped proxy is reported without its password, and searches do not use it")
def _():
    hook, env = Hook(), through("http://ann:hush@127.0.0.1:port")
    b = Web("rollway.alerts.webhook.urls=" + far(hook.url), env=env)
    put(b, RULE)
    assert "hush" not in becomes(b, "Always", lastError="proxy")["lastError"] + b.log()
    same([], hook.posts)
    b.send("logs", "ERROR one")
    same("ERROR one", b.rollway("search", "--url", far(b.url), "one", env=env).strip())


@scenario("tokens and schemas are requested through the proxy, with the configured stores")
def _():
    proxy, root, callers = Proxy(), Certificate(here(), "root"), []

    class Refuser(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.rfile.read(int(self.headers["Content-Length"] or 0))
            callers.append((self.path, self.connection.getpeercert()["subject"][0][0][1]))
            self.wfile.write(b"HTTP/1.0 401 No\r\n\r\n")

        do_POST = do_GET

    tls, own = serving(root, FAR), root.issue("own")
    tls.load_verify_locations(root.crt)
    tls.verify_mode = ssl.CERT_REQUIRED
    server = http.server.HTTPServer(("127.0.0.1", 0), Refuser)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    address, b = f"{FAR}:{server.server_port}", Web()
    config = write_file("client.properties", f"""
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=OAUTHBEARER
        sasl.oauthbearer.token.endpoint.url=https://{address}/token
        sasl.jaas.config=M required clientId="id" clientSecret="s" \\
            ssl.truststore.location="{write(here("trust.jks"), root.jks("p"))}" \\
            ssl.keystore.location="{write(here("own.p12"), own.pkcs12("p"))}" \\
            ssl.keystore.password="p";""")
    told = b.rollway("topic", "list", "--command-config", config, env=proxy.environment, status=4)
    assert "status 401" in told, told
    same({("/token", "own")}, set(callers))
    b.rollway("schema", "import", "https://" + address, "--source-ca", root.crt,
              "--source-cert", own.crt, "--source-key", own.key, env=proxy.environment, status=4)
    assert ("/schemas/export", "own") in callers, callers
    same(len(callers), proxy.log().count("CONNECT " + address))


main()
