"""The brokers, files and topics that the cases of interfaces.py use, for one size of input."""

import functools
import itertools
import json
from collections.abc import Callable
from typing import TypeVar

import grpc

from costs import (Requests, as_text, check_lines, cpu_ms, in_parts, new_broker, post, printed,
                   wait_for_index)
from kit import free_port, here, same, write_file
from kit.calls import Calls
from kit.certificates import Certificate, read
from kit.logs import Web
from kit.schemas import register

T = TypeVar("T")
_numbers = itertools.count()


def new_name() -> str:
    return f"n{next(_numbers)}"


def new_path() -> str:
    return here(new_name())


def schemas_of(r: Requests) -> dict[str, dict[str, str]]:
    """By format, the registry's request for a schema that the lines fit."""
    names = list(json.loads(r.lines[0]))
    avro = [{"name": name, "type": "double" if name == r.took else "string"} for name in names]
    proto = "".join(f"{f['type']} {f['name']} = {i + 1}; " for i, f in enumerate(avro))
    members = {name: {"type": "number" if name == r.took else "string"} for name in names}
    return {"Avro": {"schema": json.dumps({"type": "record", "name": "Line", "fields": avro})},
            "Protobuf": {"schemaType": "PROTOBUF",
                         "schema": f'syntax = "proto3"; message Line {{ {proto}}}'},
            "JSON Schema": {"schemaType": "JSON",
                            "schema": json.dumps({"type": "object", "properties": members})}}


class Setup:
    """`broker` has the lines in the topic "lines". `secure` has TLS on its HTTP port and on a
    second Kafka port. Only the topic `searched` has an index."""

    def __init__(self, requests: Requests, root: Certificate):
        self.requests, self.lines, self.root = requests, requests.lines, root
        self.text = as_text(self.lines)
        self.file = write_file(new_path(), self.text.decode())
        self.syslog_port, port, tls_port = free_port(), free_port(), free_port()
        self.broker = new_broker(f"rollway.syslog.listen=127.0.0.1:{self.syslog_port}")
        self.secure = Web(f"listeners=PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{tls_port}",
                          "rollway.http.ssl=true", "ssl.keystore.type=PEM",
                          "ssl.keystore.location=" + root.issue(new_name()).pem, port=port)
        properties = ("security.protocol=SSL\nssl.truststore.type=PEM\n"
                      f"ssl.truststore.location={root.crt}\n")
        self.by_tls = ["-b", f"127.0.0.1:{tls_port}", "--command-config",
                       write_file(new_path(), properties)]
        for broker in self.broker, self.secure:
            broker.create("lines", rollway_search="off")
            broker.rollway("produce", "lines", self.file)
        for kind, schema in schemas_of(requests).items():
            register(self.broker, kind.split()[0], schema)

    def cpu_ms(self, action: Callable[[], T]) -> tuple[float, T]:
        return cpu_ms(action, self.broker, self.secure)

    def calls(self, tls: bool = False) -> Calls:
        if tls:
            return Calls(self.secure.http, grpc.ssl_channel_credentials(read(self.root.crt)))
        return Calls(self.broker.http)

    def encode(self, topic: str, kind: str) -> None:
        self.broker.rollway("produce", topic, self.file, "--schema", "latest", "--subject",
                            kind.split()[0])

    @functools.cache
    def encoded(self, kind: str) -> str:
        """A topic with the lines in that format."""
        topic = new_name()
        self.broker.create(topic, rollway_search="off")
        self.encode(topic, kind)
        return topic

    @functools.cached_property
    def searched(self) -> str:
        topic = new_name()
        self.broker.create(topic, rollway_search="on")
        post(self.broker, "/api/v1/ingest?topic=" + topic, map(as_text, in_parts(self.lines)))
        wait_for_index(self.broker, 1)
        return topic

    @functools.cached_property
    def log(self) -> str:
        """The directory of an embedded log with the lines."""
        path = new_path()
        self.broker.rollway("log", "import", path, "--file", self.file)
        return path

    @functools.cached_property
    def json_file(self) -> str:
        return write_file(new_path(), self.broker.rollway("consume", "-e", "--json", "lines"))

    @functools.cached_property
    def alone(self) -> Web:
        """A broker with no other topic than "lines", to be copied."""
        broker = new_broker()
        broker.create("lines", rollway_search="off")
        broker.rollway("produce", "lines", self.file)
        return broker

    @functools.cached_property
    def backup(self) -> str:
        path = new_path()
        self.alone.rollway("cluster", "backup", path)
        return path

    def check_topic(self, broker: Web, topic: str, is_exact: bool = True) -> None:
        """Without is_exact, the interface adds to a line or encodes it."""
        same(len(self.lines), broker.end(topic), "the number of records")
        if is_exact:
            check_lines(self.lines, printed(broker, "consume", "-e", topic), topic)


Case = Callable[[Setup], float]  # returns its CPU time in ms


@functools.cache
def authority() -> Certificate:
    return Certificate(here(), "root")


def new_setup(requests: Requests) -> Setup:
    return Setup(requests, authority())
