"""Real shippers: shippers.py ROLLWAY UNPACKED [--all]. Run by script/shippers."""

import datetime
import glob
import json
import os
import re
import shutil
import socket
import subprocess

from kit import (TOP, adopt, arguments, free_port, main, options, parse, same, scenario, until,
                 write_file)
from kit.logs import Web
from kit.process import text_of

parser = arguments()
parser.add_argument("--all", action="store_true", help="with the agents that are written in Go")
UNPACKED = parse("program", "unpacked", parser=parser).unpacked
USR, SEND = UNPACKED + "/usr", TOP + "/test/shippers/send.mjs"
LINES = ["line %d" % i for i in range(500)]
FEW = LINES[:100]  # over UDP, no more than the kernel's buffer holds


class Receiver(Web):
    def __init__(self, message_field="_msg", *settings):
        self.message_field = message_field
        self.syslog = free_port()
        super().__init__(
            "rollway.syslog.listen=127.0.0.1:%d" % self.syslog,
            "rollway.syslog.topic=logs",
            "rollway.http.ingest.token=secret",
            *settings,
        )

    def expect(self, lines):
        until(lambda: self.count("logs") >= len(lines), "all lines")
        found = self.search("* | fields %s, level, service_name" % self.message_field)
        same(
            sorted((line, "warn", "shop") for line in lines),
            sorted(tuple((v or "").strip() for v in r["fields"].values()) for r in found),
        )

    def start_daemon(self, command, config, lines, form="%s"):
        def filled(text):
            ports = {"SYSLOG_PORT": self.syslog, "HTTP_PORT": self.http, "KAFKA_PORT": self.port}
            for name, value in {**ports, "FOLDER": self.dir}.items():
                text = text.replace(name, str(value))
            return text

        if lines is not None:
            write_file(self.dir + "/input", "".join(form % line + "\n" for line in lines))
        os.chmod(write_file(self.dir + "/config", filled(config)), 0o600)
        libraries = ":".join(glob.glob(USR + "/lib/*") + glob.glob(USR + "/../lib/*"))
        return adopt(subprocess.Popen(map(filled, command), env={"LD_LIBRARY_PATH": libraries}))

    def run_daemon(self, command, config, lines, form="%s"):
        daemon = self.start_daemon(command, config, lines, form)
        until(lambda: daemon.poll() is not None or self.count("logs"), "a line")
        same(None, daemon.poll(), "the shipper's exit status")
        self.expect(lines)
        daemon.kill()


def rsyslog(action):
    config = """
        global(workDirectory="FOLDER") module(load="imfile") module(load="omelasticsearch")
        template(name="doc" type="list" option.jsonf="on") {
            property(outname="message" name="msg" format="jsonf")
            property(outname="level" name="syslogseverity-text" format="jsonf")
            property(outname="app" name="programname" format="jsonf")
        }
        input(type="imfile" file="FOLDER/input" tag="shop:" severity="warning")
        action(%s)
    """
    [modules] = glob.glob(USR + "/lib/*-gnu*/rsyslog")
    command = [USR + "/sbin/rsyslogd", "-n", "-iNONE", "-M" + modules, "-fFOLDER/config"]
    return command, config % action


def syslog_ng(destination):
    config = """@version: current
        options { use-dns(no); dns-cache(no); };
        log {
            source { file("FOLDER/input" flags(no-parse) program-override("shop")); };
            rewrite { set-severity("4"); };
            destination { %s; };
        };
    """
    [modules] = glob.glob(USR + "/lib/syslog-ng/[0-9]*")
    files = "-f FOLDER/config -R FOLDER/persist -p FOLDER/pid -c FOLDER/control".split()
    command = [USR + "/sbin/syslog-ng", "-F", "--no-caps", "--module-path", modules, *files]
    return command, config % destination


JSON_LINES = (
    'url("http://u:secret@127.0.0.1:HTTP_PORT/api/v1/ingest") batch-lines(100) '
    'body("$(format-json msg=$MSG level=$LEVEL app=$PROGRAM time=$ISODATE)")'
)
FORWARD = 'type="omfwd" target="127.0.0.1" port="SYSLOG_PORT" '


@scenario("rsyslog: RFC 3164 over UDP", FORWARD, FEW)
@scenario("rsyslog: RFC 3164 over TCP", FORWARD + 'protocol="tcp"', LINES)
@scenario(
    "rsyslog: RFC 5424, octet-counted",
    FORWARD + 'protocol="tcp" TCP_Framing="octet-counted" '
    'template="RSYSLOG_SyslogProtocol23Format"',
    LINES,
)
@scenario(
    "rsyslog: _bulk",
    'type="omelasticsearch" server="127.0.0.1" serverport="HTTP_PORT" '
    'bulkmode="on" template="doc" uid="u" pwd="secret"',
    LINES,
)
def _(action, lines):
    with Receiver() as b:
        b.run_daemon(*rsyslog(action), lines)


@scenario("rsyslog: its default documents keep their level and time")
def _():
    action = 'type="omelasticsearch" server="127.0.0.1" serverport="HTTP_PORT" uid="u" pwd="secret"'
    with Receiver() as b:
        b.start_daemon(*rsyslog(action), ["disk", "ERROR disk"])
        until(lambda: b.count("logs") == 2, "both lines")
        same(["warn", "error"], [r["level"] for r in b.records("logs")])
        same(0, b.sample("rollway_ingest_untimed"))


@scenario("rsyslog: by its recipe, its restart during an outage and a long line lose nothing")
def _() -> None:
    row = re.search(r"(?m)^\| rsyslog \| `action\((.*?)\)` \| Set `(.*?)`",
                    text_of(TOP + "/docs/logs/ingestion.md"))
    assert row
    action = " ".join(row.groups()).replace("HOST", "127.0.0.1").replace("5514", "SYSLOG_PORT")
    command, config = rsyslog(action + ' action.resumeInterval="1"')
    with Receiver() as b:
        b.stop()
        config += 'action(type="omfile" file="FOLDER/read")'
        lines = [*LINES[:50], "x" * 1200000, *LINES[50:]]
        daemon = b.start_daemon(command, config, lines)
        until(lambda: os.path.exists(b.dir + "/read") and LINES[-1] in text_of(b.dir + "/read"),
              "rsyslog has read the file")
        daemon.terminate()
        daemon.wait()
        b.start()
        b.start_daemon(command, config, None)
        until(lambda: b.count("logs") >= len(lines), "all lines")
        same(sorted(LINES), sorted(one.strip() for one in b.lines("logs") if "xxx" not in one))
        same({socket.gethostname().split(".")[0]}, {r["labels"]["host"] for r in b.records("logs")})


@scenario("syslog-ng: RFC 3164 over TCP", 'network("127.0.0.1" port(SYSLOG_PORT))', LINES)
@scenario("syslog-ng: RFC 5424 over TCP", 'syslog("127.0.0.1" port(SYSLOG_PORT))', LINES)
@scenario("syslog-ng: RFC 5424 over UDP",
          'syslog("127.0.0.1" port(SYSLOG_PORT) transport(udp))', FEW)
@scenario("syslog-ng: JSON lines", f"http({JSON_LINES})", LINES)
def _(destination, lines):
    with Receiver() as b:
        b.run_daemon(*syslog_ng(destination), lines)


@scenario("syslog-ng: each line once, after a 503 and beside a line that is too long", "")
@scenario("syslog-ng: the same by its recipe",
          "response-action(400 => drop, 413 => drop, 422 => success)")
def _(recipe):
    destination = f"http({JSON_LINES} time-reopen(1) {recipe})"
    with Receiver("_msg", "auto.create.topics.enable=false") as b:
        b.start_daemon(*syslog_ng(destination), [*LINES[:50], "x" * 2000, *LINES[50:]])
        b.says("refused logs")
        b.create("logs", max_message_bytes=1000, rollway_search="on")
        b.expect(LINES)


@scenario("logger(1) over UDP", "--udp")
@scenario("logger(1) over TCP", "--tcp --octet-count")
def _(words):
    with Receiver() as b:
        command = "logger -n 127.0.0.1 -P %d -t shop -p user.warn %s" % (b.syslog, words)
        subprocess.run(command.split(), input="\n".join(FEW), text=True, check=True)
        b.expect(FEW)


@scenario("OpenTelemetry SDK: protobuf", "opentelemetry-proto")
@scenario("OpenTelemetry SDK: JSON", "opentelemetry-http")
@scenario("winston-loki: protobuf and snappy", "winston-proto")
@scenario("winston-loki: JSON", "winston-json")
@scenario("Elastic's client: bulk helper", "elasticsearch")
def _(library):
    with Receiver() as b:
        subprocess.run(
            ["node", SEND, library, b.url, "logs"],
            check=True,
            timeout=60,
        )
        b.expect(LINES)
        if library.startswith("opentelemetry"):
            fields = b.records("logs")[0]["fields"]
            same(["504", "0.5", '["a","b"]'], [fields[n] for n in ("http_status", "share", "tags")])


# The agents get an address and the token; all else is their default unless the test names it.

AS_JSON = '{"msg":"%s","level":"warn","app":"shop"}'
URL = "http://127.0.0.1:HTTP_PORT"


def agent_test(*args):
    return scenario(*args) if options.all else lambda function: function


@agent_test("Filebeat: _bulk", "elasticsearch", URL, {"username": "u", "password": "secret"})
@agent_test(
    "Filebeat: _bulk with a prefix, gzip and an API key",
    "elasticsearch",
    URL + "/insert/elasticsearch",
    {"api_key": "id:secret", "compression_level": 1},
)
@agent_test("Filebeat: Kafka", "kafka", "127.0.0.1:KAFKA_PORT", {"topic": "logs"})
def _(output, host, settings):
    config = {
        "filebeat.inputs": [{"type": "filestream", "id": "shop", "paths": ["FOLDER/input"]}],
        "output." + output: {"hosts": [host], **settings},
        "logging.level": "error",
    }
    command = [UNPACKED + "/filebeat", "-e", "--path.home", "FOLDER/beat", "-c", "FOLDER/config"]
    with Receiver("msg") as b:  # its own message is the whole line
        os.makedirs(b.dir + "/beat/module")
        b.run_daemon(command, json.dumps(config), LINES, AS_JSON)


LONG_AGO = datetime.datetime.now(datetime.UTC).replace(microsecond=0) - datetime.timedelta(hours=3)
ACCESS = f'10.0.0.1 - - [{LONG_AGO:%d/%b/%Y:%T %z}] "GET /%s HTTP/1.1" 502 5 "-" "curl/8"'


def expect_backlog(b: Receiver, command: list[str], config: str) -> None:
    b.start_daemon(command, config, list(range(100)), ACCESS)
    until(lambda: b.count("logs") >= 100, "all lines")
    same([LONG_AGO] * 100, [datetime.datetime.fromisoformat(r["fields"]["_time"])
                            for r in b.search("* | fields _time")])


@scenario("rsyslog: a backlog over syslog keeps its times",
          FORWARD + 'protocol="tcp" template="RSYSLOG_SyslogProtocol23Format"')
@scenario("rsyslog: a backlog of documents keeps its times",
          'type="omelasticsearch" server="127.0.0.1" serverport="HTTP_PORT" uid="u" pwd="secret"')
def _(action: str) -> None:
    with Receiver() as b:
        expect_backlog(b, *rsyslog(action))


@agent_test("Filebeat: its module for nginx sends a backlog, which keeps its times")
def _() -> None:
    source = subprocess.check_output(["go", "list", "-C", TOP + "/test/shippers/filebeat", "-m",
                                      "-f", "{{.Dir}}", "github.com/elastic/beats/v7"], text=True)
    config = {
        "filebeat.modules": [{"module": "nginx", "access": {"var.paths": ["FOLDER/input"]},
                              "error": {"enabled": False}}],
        "output.elasticsearch": {"hosts": [URL], "username": "u", "password": "secret"},
        "logging.level": "error",
    }
    command = [UNPACKED + "/filebeat", "-e", "--path.home", "FOLDER/beat", "-c", "FOLDER/config"]
    with Receiver() as b:
        shutil.copytree(source.strip() + "/filebeat/module/nginx", b.dir + "/beat/module/nginx")
        expect_backlog(b, command, json.dumps(config))
        same(100, len(b.search("status:502")))


LOGIN = {"username": "u", "password": "secret"}


def telegraf_output(name: str, settings: dict[str, object]) -> str:
    lines = "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items())
    return f"[[outputs.{name}]]\n" + lines


@agent_test("Telegraf: Loki push", "loki", {"domain": URL, **LOGIN})
@agent_test(
    "Telegraf: _bulk",
    "elasticsearch",
    {"urls": [URL], "index_name": "t-%Y", "manage_template": True, "template_name": "t", **LOGIN},
)
@agent_test("Telegraf: syslog", "syslog", {"address": "tcp://127.0.0.1:SYSLOG_PORT"})
def _(output, settings):
    config = """
        [agent]
        quiet = true
        skip_processors_after_aggregators = true
        flush_interval = "2s"
        [[inputs.tail]]
        files = ["FOLDER/input"]
        initial_read_offset = "beginning"
        data_format = "grok"
        grok_patterns = ["%{WORD:level:tag} %{INT:severity_code:int} %{GREEDYDATA:msg}"]
        tags = {appname = "shop", app = "shop"}
    """
    config += telegraf_output(output, settings)
    with Receiver("tail.msg" if output == "elasticsearch" else "_msg") as b:
        b.run_daemon([UNPACKED + "/telegraf", "FOLDER/config"], config, LINES, "warn 4 %s")


@agent_test("Telegraf: a backlog by Loki push keeps its times", "loki", {"domain": URL})
@agent_test("Telegraf: a backlog by _bulk keeps its times", "elasticsearch",
            {"urls": [URL], "index_name": "t"})
def _(output: str, settings: dict[str, object]) -> None:
    config = """
        [agent]
        quiet = true
        skip_processors_after_aggregators = true
        flush_interval = "2s"
        [[inputs.tail]]
        files = ["FOLDER/input"]
        initial_read_offset = "beginning"
        data_format = "grok"
        grok_patterns = ["%{GREEDYDATA:message}"]
    """
    with Receiver() as b:
        expect_backlog(b, [UNPACKED + "/telegraf", "FOLDER/config"],
                       config + telegraf_output(output, {**settings, **LOGIN}))


@agent_test("OpenTelemetry Collector", {})
@agent_test("OpenTelemetry Collector: JSON and zstd", {"encoding": "json", "compression": "zstd"})
@agent_test("OpenTelemetry Collector: deflate", {"compression": "deflate"})
@agent_test("OpenTelemetry Collector: snappy", {"compression": "snappy"})
@agent_test("OpenTelemetry Collector: framed snappy", {"compression": "x-snappy-framed"})
@agent_test("OpenTelemetry Collector: lz4", {"compression": "lz4"})
def _(settings):
    exporter = {"endpoint": URL, "headers": {"Authorization": "Bearer secret"}, **settings}
    config = {
        "receivers": {"file_log": {"include": ["FOLDER/input"], "start_at": "beginning"}},
        "exporters": {"otlp_http": exporter},
        "service": {"pipelines": {"logs": {"receivers": ["file_log"], "exporters": ["otlp_http"]}}},
    }
    command = [UNPACKED + "/collector", "--config", "file:FOLDER/config"]
    with Receiver() as b:
        b.run_daemon(command, json.dumps(config), LINES, AS_JSON)


main()
