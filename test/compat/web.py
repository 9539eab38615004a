"""http/requests.txt: search, Loki's API, ingestion, the console, who may use them."""

import base64
import gzip
import json
import os
import re
import socket

import common as c
import wire

# Members of answers that say what the work cost, or differ from one broker to the next.
VARYING = re.compile(r"stats|chunks|.*_us|bytes_.*|records_scanned|records_unindexed|guid|console")


def requests(build):
    """(line, kind, method, path, headers, body)"""
    for line in c.read(build.kept("http", "requests.txt")).splitlines():
        if line and not line.startswith("#"):
            head, _, body = line.partition(" << ")
            kind, method, path, *headers = head.split()
            headers = dict(h.replace("+", " ").split(":", 1) for h in headers)
            body = (
                bytes.fromhex(body[4:])
                if body.startswith("hex ")
                else body.replace("\\n", "\n").encode()
            )
            yield (
                " ".join(line.split()[1:]),
                kind,
                method,
                path,
                headers,
                gzip.compress(body) if headers.get("Content-Encoding") == "gzip" else body,
            )


def steady(value):
    if isinstance(value, dict):
        return {
            k: steady(v)
            for k, v in value.items()
            if not VARYING.fullmatch(k) or value.get("type") == "group"
        }
    return [steady(v) for v in value] if isinstance(value, list) else value


def within(old, new, ordered=True):
    """Whether `new` says all that `old` did. Documents and `values` have an order; streams, series,
    labels and headers have none."""
    if isinstance(old, dict):
        return isinstance(new, dict) and all(
            k in new and within(v, new[k], k in ("values", "value")) for k, v in old.items()
        )
    if isinstance(old, list):
        return (
            isinstance(new, list)
            and len(old) == len(new)
            and (
                all(within(a, b) for a, b in zip(old, new))
                if ordered
                else all(any(within(a, b) for b in new) for a in old)
            )
        )
    return old == new


def first_frame(address, path):
    """(status, type, text) of a WebSocket's first message"""
    with socket.create_connection(address, 60) as s, s.makefile("rb") as f:
        s.sendall(
            (
                "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection:"
                " Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s\r\n\r\n"
                % (path, base64.b64encode(bytes(16)).decode())
            ).encode()
        )
        status = int(f.readline().split()[1])
        while f.readline().strip():
            pass
        size = f.read(2)[1]
        return (
            status,
            None,
            f.read(
                size if size < 126 else int.from_bytes(f.read(2 if size == 126 else 8), "big")
            ).decode(),
        )


def syslog(port, method, body):
    with socket.socket(type=socket.SOCK_STREAM if method == "TCP" else socket.SOCK_DGRAM) as s:
        s.connect(("127.0.0.1", port))
        s.sendall(body)
    return 0, None, ""


def stored(env, work, topic, count):
    def enough():
        found = c.documents(c.run(["rollway", "consume", topic, "-e", "--json"], env, work)[1])
        return len(found) >= count and found

    return (
        0,
        None,
        "\n".join(
            json.dumps(c.record(r))
            for r in wire.until(enough, "%d records in %s" % (count, topic))
        ),
    )


def outcome(kind, status, content_type, text):
    new = {"status": status}
    if content_type and (kind != "status" or status == 200):
        new["type"] = content_type.split(";")[0]
    if kind == "fields":
        new["fields"] = sorted(set().union(*(c.fields(d) for d in c.documents(text))))
    elif kind == "json":
        new["documents"] = steady(c.documents(text))
    elif kind == "text":
        new["text"] = text
    elif kind == "metrics":
        new["samples"] = sorted(c.metrics_in(text))
    return new


def answers(build, work):
    """{request: outcome}"""
    found, broker = {}, None
    try:
        for number, (line, kind, method, path, headers, body) in enumerate(requests(build)):
            if kind == "broker":
                if broker:
                    broker.__exit__()
                port = c.free_port()
                settings = [
                    word
                    for s in body.decode().replace("SYSLOG", "127.0.0.1:%d" % port).split()
                    for word in ("--set", s)
                ]
                broker = c.Broker(
                    build, work, os.path.join(work, "data-%d" % number), *settings, command=method
                )
                env = build.environment(work, ROLLWAY_BROKERS=broker.address)
            elif kind == "run":
                c.must(body.decode(), env, work)
            else:
                if line in found:
                    raise SystemExit("twice: " + line)
                try:
                    answer = (
                        syslog(port, method, body)
                        if method in ("TCP", "UDP")
                        else (
                            stored(env, work, path, int(body))
                            if method == "TOPIC"
                            else (
                                first_frame(("127.0.0.1", int(broker.http.rsplit(":", 1)[1])), path)
                                if method == "WEBSOCKET"
                                else broker.send(method, path, body or None, headers)
                            )
                        )
                    )
                    found[line] = outcome(kind, *answer)
                except (OSError, ValueError, RuntimeError, IndexError) as e:
                    found[line] = {"status": "%s: %s" % (type(e).__name__, e)}
    finally:
        if broker:
            broker.__exit__()
    return found
