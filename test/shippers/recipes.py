"""The manual's recipes with TLS, a password, a backlog and a rolling restart of three nodes, and
with a long line and the shipper's own restart during an outage:
recipes.py ROLLWAY [--outage SECONDS].
It needs `collector` and `fluent-bit` on PATH. Run by script/shippers --all."""

import base64
import collections
import datetime
import glob
import json
import os
import re
import socket
import ssl
import threading
import time
import urllib.request
from typing import Any, Callable

from kit import TOP, arguments, main, options, parse, same, scenario, security, until, write_file
from kit.cluster import SPREAD, Cluster
from kit.needs import need
from kit.process import here, spawn, text_of

parser = arguments()
parser.add_argument("--outage", type=int, default=60, metavar="SECONDS",
                    help="above 300, it outlasts the default retries of the Collector")
parse("program", parser=parser)

BACKLOG = 30000
USER, PASSWORD = "node", "node-secret"  # of SCRAM, so it is unknown until the metadata is loaded
BASIC = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
FORMS = {
    "cart": '{{"time":"{time}","level":"{level}","service":"cart","msg":"{text}"}}',
    "pay": 'time={time} level={level} service=pay msg="{text}"',
    "cron": "{time} web1 cron[7]: {level}: {text}",
    "logs": "{time} [{level}] {text}",  # without a service, the topic stands for it
}


class Application:
    """Writes a file for each service. `expected` has the time, level and service of each line."""

    def __init__(self):
        self.expected, self.start_s = [], int(time.time()) - 2 * BACKLOG
        os.mkdir(here("app"))

    def write(self, n, padding=0):
        for service, form in FORMS.items():
            with open(here(f"app/{service}.log"), "a") as file:
                for _ in range(n // len(FORMS)):
                    i = len(self.expected)
                    level = ("info", "error", "fatal")[i % 3]
                    at = datetime.datetime.fromtimestamp(self.start_s + i, datetime.UTC)
                    text = f"line#{i} " + "x" * padding
                    file.write(form.format(time=at.isoformat(), level=level, text=text) + "\n")
                    self.expected.append((i, at, level, service))


def recipe(first_words, node):
    """The block of the manual that begins so."""
    blocks = re.findall(r"```\w+\n(.*?)```", text_of(TOP + "/docs/logs/ingestion.md"), re.S)
    [text] = [block for block in blocks if block.startswith(first_words)]
    values = {"HOST": "localhost", "9644": node.http, "USER": USER, "PASSWORD": PASSWORD,
              "BASE64": BASIC, "/etc/rollway/ca.crt": security.authority().crt,
              "/var/log/app": here("app"), "/var/lib/fluent-bit": here(),
              "/var/lib/otelcol": here()}
    return re.sub(r"(?<![${])(%s)" % "|".join(values),
                  lambda found: str(values[found[0]]), text)


def fluent_bit(node, output):
    need("fluent-bit")
    start = {"http": "[OUTPUT]", "es": "[FILTER]"}[output]
    config = recipe("[SERVICE]", node) + recipe(start, node)
    return ["fluent-bit", "-c", write_file(here("config"), config)]


def collector(node, exporter, codec):
    config = recipe("extensions:", node).replace("otlp_http", exporter).replace("gzip", codec)
    return ["collector", "--config", write_file(here("config"), config)]


def syslog_ng(node):
    usr = TOP + "/.cache/shippers/usr"
    libraries = ":".join(glob.glob(usr + "/lib/*") + glob.glob(usr + "/../lib/*"))
    return ["env", "LD_LIBRARY_PATH=" + libraries, usr + "/sbin/syslog-ng", "-F", "--no-caps",
            "--module-path", *glob.glob(usr + "/lib/syslog-ng/[0-9]*"),
            "-f", write_file(here("config"), recipe("@version", node)),
            "-R", here("persist"), "-p", here("pid"), "-c", here("control")]


def search(node, query):
    url = f"https://localhost:{node.http}/api/v1/search?topic=logs&limit=1000000&query="
    request = urllib.request.Request(url + urllib.parse.quote(query),
                                     headers={"Authorization": "Basic " + BASIC})
    context = ssl.create_default_context(cafile=security.authority().crt)
    with urllib.request.urlopen(request, context=context) as response:
        return [row for row in map(json.loads, response) if row["type"] not in ("heartbeat", "end")]


def one_node() -> Cluster:
    options.secured = True
    c = Cluster(combined=True, size=1, rollway_http_ingest="on", rollway_http_search="on",
                rollway_http_ssl="true", sasl_enabled_mechanisms="SCRAM-SHA-512")
    c.create("logs", [(1,)], min_insync_replicas=1, rollway_search="on")
    return c


def check_lines(node: Any, app: Application) -> None:
    query = '"line#" | fields _line, _time, level, service_name, host, host_name, hostname'
    rows = [r["fields"] for r in search(node, query)]
    stored = collections.Counter(
        (int(re.search(r"line#(\d+)", r["_line"])[1]), datetime.datetime.fromisoformat(r["_time"]),
         r["level"], r["service_name"])
        for r in rows)
    expected = collections.Counter(app.expected)
    missing, surplus = sorted(expected - stored), sorted(stored - expected)
    same((0, 0), (len(missing), len(surplus)), f"missing {missing[:3]}, surplus {surplus[:3]}")
    same({socket.gethostname()}, {r["hostname"] or r["host_name"] or r["host"] for r in rows})
    print(f"# {len(rows)} lines")


@scenario("syslog-ng: http", syslog_ng, 20)
@scenario("Fluent Bit: http", fluent_bit, 20, "http")
@scenario("Fluent Bit: es", fluent_bit, 20, "es")
@scenario("Collector: OTLP/HTTP", collector, 1100, "otlp_http", "gzip")
@scenario("Collector: gRPC with zstd", collector, 1100, "otlp_grpc", "zstd")
@scenario("Collector: gRPC with snappy", collector, 1100, "otlp_grpc", "snappy")
@scenario("Collector: gRPC without compression", collector, 1100, "otlp_grpc", "none")
def _(shipper, padding, *settings):
    options.secured = True
    c = Cluster(voters=3, rollway_http_ingest="on", rollway_http_search="on",
                rollway_http_ssl="true", sasl_enabled_mechanisms="SCRAM-SHA-512")
    c.create("logs", SPREAD, rollway_search="on")
    app, restarted = Application(), threading.Event()
    app.write(BACKLOG, padding)
    os.mkdir(here("shipper"))
    spawn(shipper(c[1], *settings), here("shipper/log"))

    def count():
        return sum(c.end("logs", i) for i in range(len(SPREAD)))

    def keep_writing():
        while not restarted.wait(0.05):
            app.write(8)

    until(count, "no line is stored")
    writer = threading.Thread(target=keep_writing, daemon=True)
    writer.start()
    for node in c.brokers * 2:
        before = count()
        node.stop()
        node.start()
        c.formed()
        c.settled("logs")
        until(lambda: count() > before, "the shipper does not resume")
    restarted.set()
    writer.join()
    until(lambda: count() >= len(app.expected), lambda: f"{count()} of {len(app.expected)} lines")
    check_lines(c[1], app)


@scenario("syslog-ng: its restart during an outage, and a long line", syslog_ng)
@scenario("Fluent Bit, http: its restart during an outage, and a long line", fluent_bit, "http")
@scenario("Fluent Bit, es: its restart during an outage, and a long line", fluent_bit, "es")
@scenario("Collector: its restart during an outage, and a long line",
          collector, "otlp_http", "gzip")
def _(shipper: Callable[..., list[str]], *settings: str) -> None:
    def has_all_lines() -> bool:
        return bool(len(search(c[1], '"line#"')) >= len(app.expected))

    c, app = one_node(), Application()
    os.mkdir(here("shipper"))
    command = shipper(c[1], *settings)
    app.write(1000)
    process = spawn(command, here("shipper/log"))
    until(has_all_lines, lambda: text_of(here("shipper/log")))
    c[1].stop()
    app.write(1000)
    with open(here("app/cart.log"), "a") as file:
        file.write("x" * 1200000 + "\n")
    app.write(1000)
    time.sleep(options.outage / 10)
    process.terminate()
    process.wait()
    app.write(1000)
    spawn(command, here("shipper/log"))
    time.sleep(options.outage * 9 / 10)
    c[1].start()
    c.formed()
    app.write(1000)
    until(has_all_lines, lambda: text_of(here("shipper/log"))[-2000:])
    check_lines(c[1], app)


@scenario("Collector: a stack trace stays with its error, and only a line's own time counts")
def _():
    c = one_node()
    at = datetime.datetime.fromtimestamp(int(time.time()) - 7200, datetime.UTC).isoformat()
    error = f"{at} ERROR failed\njava.io.IOException: closed\n\tat a.B.c(B.java:7)"
    invoice = json.dumps({"level": "info", "due": at})
    os.mkdir(here("app"))
    write_file(here("app/a.log"), f"{error}\n{invoice}\n")
    spawn(collector(c[1], "otlp_http", "gzip"), here("shipper.log"))
    until(lambda: c.end("logs") >= 2, lambda: text_of(here("shipper.log")))
    same([error], [row["line"] for row in search(c[1], "level:error")])
    same([invoice], [row["line"] for row in search(c[1], "_time:1h")])


main()
