"""The part `grpc`: the services as a release has described them, and a client that knows only that
description.

grpc/services.pb is the descriptor set of grpc/proto/. Protocol Buffers and HTTP/2 are written by
hand here, so nothing has to be installed; libnghttp2, which the build needs, reads the headers.
"""

import base64
import ctypes
import glob
import json
import os
import re
import shutil
import socket
import struct
import time

import common as c
import wire

DOUBLE, INT64, UINT64, INT32, BOOL, STRING, MESSAGE, BYTES, ENUM, REPEATED = (
    1,
    3,
    4,
    5,
    8,
    9,
    11,
    12,
    14,
    3,
)
# Members whose values are not the same in two runs; they must be there, with a value of the same
# kind.
VARYING = re.compile(
    r"clusterId|version|port|host|.*[bB]ytes.*|elapsedUs|recordsScanned|"
    r"ageMs|lagMs|producerId|message|position|notes|warnings"
)


def members(data):
    """[(number, integer or bytes)] of a message"""
    reader, found = wire.Reader(data, False), []
    while reader.data:
        number, how = divmod(reader.varint(), 8)
        found.append((
            number,
            (
                reader.varint()
                if how == 0
                else reader.take(reader.varint() if how == 2 else 8 if how == 1 else 4)
            ),
        ))
    return found


def every(data, number):
    return [v for n, v in members(data) if n == number]


def one(data, number, otherwise=b""):
    return (every(data, number) or [otherwise])[-1]


def sized(number, data):
    return wire.varint(number << 3 | 2) + wire.varint(len(data)) + data


class Description:
    """Of FileDescriptorProtos. `facts` has a line for all that a generated client relies on."""

    def __init__(self, files):
        self.messages, self.maps, self.enums, self.methods, self.facts = {}, set(), {}, {}, {}
        for file in files:
            package, name = "." + one(file, 2).decode(), one(file, 1).decode()
            self.types(name, package, every(file, 4), every(file, 5))
            self.facts["file " + name] = [
                "package " + package,
                *("option %d %r" % pair for pair in members(one(file, 8))),
                *("import %r" % f for f in every(file, 3)),
            ]
            for service in every(file, 6):
                full = "%s.%s" % (package[1:], one(service, 1).decode())
                for m in every(service, 2):
                    method = self.methods["%s/%s" % (full, one(m, 1).decode())] = (
                        one(m, 2).decode(),
                        one(m, 3).decode(),
                        one(m, 5, 0),
                        one(m, 6, 0),
                    )
                    self.facts.setdefault("service " + full, []).append(
                        "%s(%s) %s, streams %d %d" % (one(m, 1).decode(), *method)
                    )

    def types(self, file, scope, messages, enums):
        for enum in enums:
            name = "%s.%s" % (scope, one(enum, 1).decode())
            self.enums[name] = {one(v, 2, 0): one(v, 1).decode() for v in every(enum, 2)}
            self.facts["enum " + name[1:]] = [
                "in " + file,
                *("%d = %s" % pair for pair in self.enums[name].items()),
            ]
        for message in messages:
            name, choices = "%s.%s" % (scope, one(message, 1).decode()), [
                one(o, 1).decode() for o in every(message, 8)
            ]
            self.messages[name] = [
                {
                    "name": one(f, 1).decode(),
                    "number": one(f, 3),
                    "label": one(f, 4),
                    "type": one(f, 5),
                    "of": one(f, 6).decode(),
                    "oneof": choices[one(f, 9)] if every(f, 9) else "",
                    "json": (
                        one(f, 10).decode()
                        or re.sub(r"_(.)", lambda m: m[1].upper(), one(f, 1).decode())
                    ),
                }
                for f in every(message, 2)
            ]
            self.facts["message " + name[1:]] = [
                "in " + file,
                *(
                    " ".join("%s=%s" % pair for pair in f.items() if pair[1])
                    for f in self.messages[name]
                ),
            ]
            if one(one(message, 7), 7, 0):
                self.maps.add(name)
            self.types(file, name, every(message, 3), every(message, 4))

    def encode(self, name, value):
        """From the standard JSON form."""
        out, fields = b"", {f["json"]: f for f in self.messages[name]}
        for key, given in value.items():
            f = fields[key]
            for v in (
                [{"key": k, "value": v} for k, v in given.items()]
                if f["of"] in self.maps
                else given if f["label"] == REPEATED else [given]
            ):
                if f["type"] in (MESSAGE, STRING, BYTES):
                    out += sized(
                        f["number"],
                        (
                            self.encode(f["of"], v)
                            if f["type"] == MESSAGE
                            else v.encode() if f["type"] == STRING else base64.b64decode(v)
                        ),
                    )
                else:
                    v = (
                        next(n for n, word in self.enums[f["of"]].items() if word == v)
                        if f["type"] == ENUM
                        else int(v)
                    )
                    out += wire.varint(f["number"] << 3) + wire.varint(v % 2**64)
        return out

    def single(self, f, v):
        if f["type"] in (INT32, INT64):
            v = v - 2**64 if v >= 2**63 else v
        return (
            self.decode(f["of"], v)
            if f["type"] == MESSAGE
            else (
                v.decode()
                if f["type"] == STRING
                else (
                    base64.b64encode(v).decode()
                    if f["type"] == BYTES
                    else (
                        struct.unpack("<d", v or bytes(8))[0]
                        if f["type"] == DOUBLE
                        else (
                            self.enums[f["of"]].get(v, v)
                            if f["type"] == ENUM
                            else (
                                bool(v)
                                if f["type"] == BOOL
                                else v if f["type"] == INT32 else str(v)
                            )
                        )
                    )
                )
            )
        )

    def decode(self, name, data):
        """To that form, with the values that go without saying."""
        value, found = {}, members(data)
        for f in self.messages[name]:
            raw, text = [v for n, v in found if n == f["number"]], f["type"] in (
                MESSAGE,
                STRING,
                BYTES,
                DOUBLE,
            )
            if f["label"] == REPEATED:
                if not text and raw and isinstance(raw[0], bytes):
                    reader, raw = wire.Reader(b"".join(raw), False), []
                    while reader.data:
                        raw.append(reader.varint())
                rows = [self.single(f, v) for v in raw]
                value[f["json"]] = (
                    {str(row["key"]): row["value"] for row in rows}
                    if f["of"] in self.maps
                    else rows
                )
            elif raw or not (f["oneof"] or f["type"] == MESSAGE):
                value[f["json"]] = self.single(f, raw[-1] if raw else b"" if text else 0)
        return value


class Header(ctypes.Structure):
    _fields_ = [
        ("name", ctypes.c_void_p),
        ("value", ctypes.c_void_p),
        ("name_size", ctypes.c_size_t),
        ("value_size", ctypes.c_size_t),
        ("flags", ctypes.c_uint8),
    ]


class Call:
    """One call on a connection of its own. Its messages are bytes; `headers` has the trailers
    too."""

    library = None

    def __init__(self, broker, method, **headers):
        Call.library = Call.library or ctypes.CDLL("libnghttp2.so.14")
        self.socket = socket.create_connection(
            ("127.0.0.1", int(broker.http.rsplit(":", 1)[1])), 60
        )
        self.file, self.data, self.headers, self.ended, self.table = (
            self.socket.makefile("rb"),
            b"",
            {},
            False,
            ctypes.c_void_p(),
        )
        self.deadline = time.monotonic() + 60  # pings would keep it waiting for ever
        self.library.nghttp2_hd_inflate_new(ctypes.byref(self.table))
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.frame(4, 0, 0, struct.pack(">HI", 4, 1 << 30))
        self.frame(8, 0, 0, struct.pack(">I", 1 << 30))
        pairs = {
            ":method": "POST",
            ":scheme": "http",
            ":path": "/" + method,
            ":authority": "127.0.0.1",
            "content-type": "application/grpc",
            "te": "trailers",
            **headers,
        }
        self.frame(
            1,
            4,
            1,
            b"".join(
                bytes([0, len(k)]) + k.encode() + bytes([len(v)]) + v.encode()
                for k, v in pairs.items()
            ),
        )

    def frame(self, kind, flags, stream, data):
        self.socket.sendall(
            struct.pack(">I", len(data))[1:] + struct.pack(">BBI", kind, flags, stream) + data
        )

    def send(self, *messages, last=False):
        self.frame(0, int(last), 1, b"".join(struct.pack(">BI", 0, len(m)) + m for m in messages))
        return self

    def inflate(self, block):
        header, flags = Header(), ctypes.c_int(0)
        while not flags.value & 1:
            used = self.library.nghttp2_hd_inflate_hd2(
                self.table,
                ctypes.byref(header),
                ctypes.byref(flags),
                block,
                ctypes.c_size_t(len(block)),
                1,
            )
            wire.fine(min(used, 0), "headers")
            if flags.value & 2:
                self.headers[ctypes.string_at(header.name, header.name_size).decode()] = (
                    ctypes.string_at(header.value, header.value_size).decode()
                )
            block = block[used:]
        self.library.nghttp2_hd_inflate_end_headers(self.table)

    def __iter__(self):
        while True:
            if len(self.data) >= (end := 5 + int.from_bytes(self.data[1:5], "big")):
                message, self.data = self.data[5:end], self.data[end:]
                yield message
            elif self.ended:
                return
            elif time.monotonic() > self.deadline:
                raise RuntimeError("the answer does not come")
            else:
                high, low, kind, flags, _ = struct.unpack(">BHBBI", self.file.read(9))
                data = self.file.read(high << 16 | low)
                if kind == 0:
                    self.data += data
                elif kind == 1:
                    self.inflate(data)
                elif kind in (4, 6) and not flags & 1:  # SETTINGS and PING are acknowledged
                    self.frame(kind, 1, 0, data if kind == 6 else b"")
                self.ended = kind == 3 or (kind < 2 and bool(flags & 1))


def recorded(build):
    return Description(every(c.read_bytes(build.kept("grpc", "services.pb")), 1))


def sources(build):
    return os.path.join(build.include, "..", "proto")


def compiled(folder, work):
    names = sorted(
        os.path.relpath(path, folder) for path in glob.glob(folder + "/**/*.proto", recursive=True)
    )
    c.must(["protoc", "-I", ".", "-o", os.path.join(work, "services.pb"), *names], None, folder)
    return c.read_bytes(os.path.join(work, "services.pb"))


def reflected(broker, old, version):
    """What the program itself tells of the files that there were."""
    names = [name[5:] for name in old.facts if name.startswith("file ")]
    call = Call(broker, "grpc.reflection.%s.ServerReflection/ServerReflectionInfo" % version).send(
        *(sized(3, name.encode()) for name in names), last=True
    )
    return Description({file for answer in call for file in every(one(answer, 4), 1)})


def steady(value, kind):
    if isinstance(value, dict):
        return {
            k: type(v).__name__ if VARYING.fullmatch(k) else steady(v, kind)
            for k, v in value.items()
        }
    return [steady(v, kind) for v in value] if isinstance(value, list) else value


def outcome(kind, status, messages):
    if kind == "fields":
        return {"status": status, "fields": sorted(set().union(*(c.fields(m) for m in messages)))}
    return (
        {"status": status, "messages": steady(messages, kind)}
        if kind == "exact"
        else {"status": status}
    )


def merged(messages):
    """How a stream is cut into messages is no promise."""
    whole = {}
    for message in messages:
        for k, v in message.items():
            whole[k] = (
                whole.get(k, []) + v
                if isinstance(v, list)
                else {**whole.get(k, {}), **v} if isinstance(v, dict) else v
            )
    return [whole]


def by_grpc(broker, old, method, requests):
    takes, gives, _, streams = old.methods[method]
    call = Call(broker, method).send(*(old.encode(takes, r) for r in requests), last=True)
    messages = [old.decode(gives, m) for m in call]
    return "grpc-status " + call.headers.get("grpc-status", "none"), (
        merged(messages) if streams and "Produce" not in method else messages
    )


def by_json(broker, old, method, requests):
    status, _, text = broker.send(
        "POST",
        "/" + method,
        "\n".join(map(json.dumps, requests)).encode(),
        {"Content-Type": "application/json"},
    )
    messages = c.documents(text)
    if old.methods[method][3] and status == 200:
        messages = [m["result"] for m in messages]
        return status, messages if "Produce" in method else merged(messages)
    return status, messages


def talk(broker, old, method, *steps):
    """Of a call that stays open. A step is a request, or (member, how many of it) to wait for;
    returns what has come of those members."""
    takes, gives, more, _ = old.methods[method]
    call, messages = Call(broker, method), []
    for step in steps:
        if isinstance(step, dict):
            call.send(old.encode(takes, step), last=not more)
        while isinstance(step, tuple) and len(merged(messages)[0].get(step[0], ())) < step[1]:
            messages.append(old.decode(gives, next(iter(call))))
    call.socket.shutdown(socket.SHUT_RDWR)
    return {
        "status": "open",
        "messages": [
            {step[0]: merged(messages)[0][step[0]] for step in steps if isinstance(step, tuple)}
        ],
    }


def conversations(broker, old, env, work):
    c.must(
        "rollway topic create -q talk -c retention.ms=-1 && rollway group config -q takers"
        " share.auto.offset.reset=earliest && printf"
        ' \'{"timestamp":1704153600000,"value":"%s"}\\n\' one two three | rollway produce -q talk'
        " -f json",
        env,
        work,
    )
    yield "ConsumeGroup, with a commit", lambda: talk(
        broker,
        old,
        "rollway.v1.BrokerService/ConsumeGroup",
        {"group": "talkers", "topic": "talk"},
        ("assignment", 1),
        ("records", 3),
        {"commit": {"0": "2"}},
        ("committed", 1),
    )
    yield "ConsumeGroup, with its limits", lambda: talk(
        broker,
        old,
        "rollway.v1.BrokerService/ConsumeGroup",
        {"group": "paced", "topic": "talk", "maxUncommitted": 2, "progressTimeoutMs": 30000},
        ("records", 2),
    )
    outcomes = [
        {"offset": i, "outcome": "OUTCOME_" + word}
        for i, word in enumerate(("ACCEPT", "REJECT", "RELEASE"))
    ]
    yield "Receive, with each outcome", lambda: talk(
        broker,
        old,
        "rollway.v1.BrokerService/Receive",
        {"group": "takers", "topic": "talk", "maxHeld": 5},
        ("deliveries", 3),
        {"acknowledgements": outcomes},
        ("confirmed", 3),
        ("deliveries", 4),
    )
    yield "Search, following", lambda: talk(
        broker,
        old,
        "rollway.v1.SearchService/Search",
        {"query": "three", "topics": ["talk"], "follow": True, "limit": 1},
        ("matches", 1),
    )

    def plain(method, request, **headers):
        call = Call(broker, method, **headers).send(request, last=True)
        return {
            "messages": [m.hex() for m in call],
            "status": "grpc-status " + call.headers.get("grpc-status", "none"),
        }

    yield "Health/Check", lambda: plain(
        "grpc.health.v1.Health/Check", sized(1, b"rollway.v1.BrokerService")
    )
    yield "Health/Watch", lambda: {
        "status": "open",
        "messages": [
            next(iter(Call(broker, "grpc.health.v1.Health/Watch").send(b"", last=True))).hex()
        ],
    }
    line = sized(1, sized(2, sized(2, sized(5, sized(1, b"by gRPC")))))
    yield "OpenTelemetry's Export", lambda: {
        **plain(
            "opentelemetry.proto.collector.logs.v1.LogsService/Export",
            line,
            **{"x-rollway-topic": "otlp"},
        ),
        "stored": c.must("rollway consume otlp -e", env, work),
    }


def answers(build, work, old, look=None):
    """{call: outcome}: those of grpc/calls.txt by gRPC and as JSON, each beside a fresh broker.
    `look` gets the first one."""
    found = {}

    def note(name, function):
        try:
            found[name] = function()
        except (OSError, ValueError, RuntimeError, KeyError, StopIteration, struct.error) as e:
            found[name] = {"status": "%s: %s" % (type(e).__name__, e)}

    for door, function in (("gRPC", by_grpc), ("JSON", by_json)):
        with c.Broker(
            build,
            work,
            os.path.join(work, door),
            "--set",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "--set",
            "super.users=User:ANONYMOUS",
            "--set",
            "group.initial.rebalance.delay.ms=0",
        ) as broker:
            env = build.environment(work, ROLLWAY_BROKERS=broker.address)
            for kind, line in c.commands(build, "grpc", "calls.txt"):
                if kind == "run":
                    c.must(line, env, work)
                    continue
                method, requests = line.split(None, 1)
                note(
                    "%s %s" % (door, line),
                    lambda: outcome(
                        kind, *function(broker, old, "rollway.v1." + method, c.documents(requests))
                    ),
                )
            if door == "gRPC":
                for name, conversation in conversations(broker, old, env, work):
                    note("gRPC " + name, conversation)
                if look:
                    look(broker)
    return found


def keeps(old, new):
    """Whether `new` says all that `old` did, in the same order."""
    if isinstance(old, dict):
        return isinstance(new, dict) and all(k in new and keeps(v, new[k]) for k, v in old.items())
    return (
        isinstance(new, list) and len(old) == len(new) and all(map(keeps, old, new))
        if isinstance(old, list)
        else old == new
    )


def make(build, work, save):
    shutil.rmtree(build.kept("grpc", "proto"), ignore_errors=True)
    shutil.copytree(
        sources(build),
        build.kept("grpc", "proto"),
        ignore=lambda folder, names: [
            n for n in names if not n.endswith(".proto") and os.path.isfile(folder + "/" + n)
        ],
    )
    with open(build.kept("grpc", "services.pb"), "wb") as f:
        f.write(compiled(build.kept("grpc", "proto"), work))
    old = recorded(build)
    found = answers(build, work, old)
    save(build, "grpc/expected.json", found)
    for method in old.methods:
        if not any(re.search(r"[ /]%s\b" % method.split("/")[1], name) for name in found):
            print("no call has", method)


def check(build, work, item):
    old, now = recorded(build), {"proto/": Description(every(compiled(sources(build), work), 1))}
    new = answers(
        build,
        work,
        old,
        lambda broker: now.update(
            {"reflection " + v: reflected(broker, old, v) for v in ("v1", "v1alpha")}
        ),
    )
    for name, facts in old.facts.items():
        item(
            name,
            "; ".join(
                "%s lacks: %s" % (where, ", ".join(gone))
                for where, d in now.items()
                if (gone := [f for f in facts if f not in d.facts.get(name, [])])
            ),
        )
    for name, was in build.load("grpc/expected.json").items():
        gone = [f for f in was.pop("fields", []) if f not in new[name].get("fields", [])]
        item(
            name[:170],
            (
                "without " + ", ".join(gone[:8])
                if gone
                else "" if keeps(was, new[name]) else c.unlike(was, new[name])
            ),
        )
