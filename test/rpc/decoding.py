#!/usr/bin/python3
"""Records with a schema in commands and calls, and the commands on subjects."""

import json
import tempfile
from pathlib import Path

from grpc_broker import GrpcBroker

from kit import main, same, scenario
from kit.calls import Calls, fails, records_of
from kit.schemas import record, register
from kit.secured import Secured, basic

PROTO = 'syntax = "proto3"; import "m.proto"; message A { bool a = 1; } message B { M m = 1; }'


def framed(number, data):
    return b"\0" + number.to_bytes(4, "big") + data


def started():
    return GrpcBroker("rollway.http.schemas=local")


@scenario("consume and Read decode keys and values, and count what stays as it is")
def _():
    b = started()
    register(b, "t-value", record("n"))
    register(b, "t-key", {"schema": '"string"'})
    header = {"name": "__value_schema_id", "value": framed(1, b"")}
    b.rpc.Produce(topic="t", records=[
        {"key": framed(2, b"\2k"), "value": framed(1, b"\2")},
        {"key": (7 << 24).to_bytes(8, "big"), "value": b"\4", "headers": [header]},
        {"key": framed(2, b"\2k")}, {"value": b"plain"},
        {"value": framed(9, b"\2")}, {"value": framed(1, b"\2left")}])
    done = b.try_rollway("consume", "t", "-e", "--decode", "-f", "%k=%v\\n", stdin=b"")
    same([b'"k"={"n":1}', b'\0\0\0\0\7\0\0\0={"n":2}', b'"k"=', b"=plain", b"=" + framed(9, b"\2"),
          b"=" + framed(1, b"\2left")], done.stdout.splitlines())
    assert b"offset 4 does not decode" in done.stderr and b"2 of 6" in done.stderr, done.stderr
    same(7, done.returncode)
    lines = b.try_rollway("consume", "t", "-e", "--decode", "--json").stdout.splitlines()
    rows = [json.loads(line) for line in lines]
    same(["k", 2, {"n": 1}, 1],
         [rows[0][m] for m in ("key", "key_schema", "value", "value_schema")])
    same([4, 5], [row["offset"] for row in rows if "decode_error" in row])
    same(b'\0\0\0\0\2\2k{"n":1}',
         b.rollway("consume", "t", "-n", 1, "--decode=value", "-f", "%k%v", stdin=b""))

    page = b.rpc.Read(topic="t", decode=True)
    same(['{"n":1}', '{"n":2}', "", "", "", ""], [r.value_json for r in page.records])
    same(('"k"', 2, 2), (page.records[0].key_json, page.records[0].key_schema_id, page.undecoded))
    same("value: no schema has the id 9", page.records[4].decode_error)
    same(list(page.records), b.rpc.all("t", decode=True))
    assert not b.rpc.Read(topic="t").records[0].HasField("value_json")
    fails("INVALID_ARGUMENT", "value_json", b.rpc.Produce, topic="t", records=[{"value_json": "1"}])

    # The header of the second record must not outlive its encoding.
    b.rollway("produce", "u", "-f", "json", "--schema", 1, "--subject", "t-value",
              stdin=lines[1] + '\n{"value": null}')
    same([(framed(1, b"\4"), 0), (b"", 0)], [(r.value, len(r.headers)) for r in b.rpc.all("u")])
    for words, line in (("not decoded", lines[4]), ("--key-schema", lines[0])):
        assert words in b.rollway("produce", "t", "-f", "json", "--schema", 1, stdin=line, status=1)


@scenario("a copy through lines of JSON keeps each record's message and branches")
def _():
    b = started()
    like = [json.loads(record("id", name=name)["schema"]) for name in ("Created", "Deleted")]
    union = register(b, "t-value", {"schema": json.dumps(["null", "string", "double", *like])})
    text = 'syntax = "proto3"; package p; message A { int32 n = 1; } message B { int32 n = 1; }'
    messages = register(b, "t-key", {"schemaType": "PROTOBUF", "schema": text})
    values = [b"\x08\2", b"\6\2", b"\4\0\0\0\0\0\0\xf8\x7f", b"\2\6NaN", b"\2\2a", b"\0"]
    wanted = [(framed(messages, b"\2\2\x08\1"), framed(union, value)) for value in values]
    b.rpc.Produce(topic="t", records=[{"key": key, "value": value} for key, value in wanted])
    header = {"name": "__key_schema_id", "value": framed(messages, b"\2\2")}
    by_header = {"key": b"\x08\1", "value": wanted[0][1], "headers": [header]}
    b.rpc.Produce(topic="t", records=[by_header])
    lines = b.rollway("consume", "t", "-e", "--decode", "--json")
    produce = "produce", "t", "-f", "json", "--schema", 1, "--key-schema", 1
    b.rollway(*produce, stdin=lines)
    same(wanted + wanted[:1], [(r.key, r.value) for r in b.rpc.all("t")][7:])
    first = json.loads(lines.splitlines()[0])
    same(["p.B", {"id": 1}], [first["key_message"], first["value"]])
    edited = json.dumps({**first, "value": {"id": 2}})
    assert '{"Deleted": ...}' in b.rollway(*produce, stdin=edited, status=1)


@scenario("JSON counts towards a page's size, and no record is lost behind the cut")
def _():
    b = started()
    register(b, "t-value", record(*(c * 1000 for c in "abc")))
    b.create("t", 2)
    for partition in (0, 1):
        values = [framed(1, b"\2\2\2")] * 400 + [framed(1, b"")] * 100
        b.rpc.write("t", *values, partition=partition)
    wanted = [(partition, offset) for partition in (0, 1) for offset in range(500)]
    got, offsets, undecoded = [], {}, 0
    while len(got) < len(wanted):
        page = b.rpc.Read(topic="t", decode=True, limit=500, max_bytes=500000, offsets=offsets)
        assert 0 < len(page.records) and page.ByteSize() < 510000
        got, offsets = got + list(page.records), dict(page.next)
        undecoded += page.undecoded
    same(200, undecoded)
    for records in (got, b.rpc.all("t", decode=True)):
        same(wanted, sorted((r.partition, r.offset) for r in records))
    stream = b.rpc.Consume(topic="t", decode=True, offsets=offsets)
    b.rpc.write("t", framed(register(b, "new", record("new")), b"\6"))
    same('{"new":3}', records_of(stream, 1)[0].value_json)
    stream.cancel()


@scenario("produce names the line that does not fit, and takes files as people save them")
def _():
    b = started()
    assert "t-value" in b.rollway("produce", "t", "--schema", "latest", status=5)
    register(b, "t-value", record("n"))
    text = '\ufeff{"n":1}\r\n\r\n{"n":2}\r\n{"m":3}\r\n{"n":4}\r\n'
    words = b.rollway("produce", "t", "--schema", "latest", stdin=text, status=1)
    assert "line 4" in words and "were sent (2)" in words, words
    wide = text.encode("utf-16")
    assert b"UTF-16" in b.rollway("produce", "t", "--schema", 1, stdin=wide, status=1)
    register(b, "t-key", {"schemaType": "JSON", "schema": '{"type": ["integer", "array"]}'})
    b.rollway("produce", "t", "--schema", 1, "--key-schema", 1, "-K", " ", "-Z", stdin="5 \r\n")
    same('={"n":1}\n={"n":2}\n5=\n', b.rollway("consume", "t", "-e", "--decode", "-f", "%k=%v\\n"))
    for options in (["--schema", "new"], ["--message", "B"], ["--schema", 1, "--message", "B"]):
        b.rollway("produce", "t", *options, status=2)
    b.rpc.write("t", framed(2, b"[\n]"), framed(2, b"\n7\n"))
    same("[]\n7\n", b.rollway("consume", "t", "-e", "--decode", "-o", 3))


@scenario("subjects are registered, checked, shown and deleted by commands")
def _():
    b = started()
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "m.proto")
        path.write_text('syntax = "proto3";\r\nmessage M { int32 n = 1; }', "utf-16")
        same("compatible\n", b.rollway("schema", "check", "a/m", path))
        same("version 1, id 1\n", b.rollway("schema", "register", "a/m", path))
        path.write_text('syntax = "proto3"; message M { string n = 1; }', "utf-8-sig")
        done = b.try_rollway("schema", "check", "a/m", path)
        assert done.returncode == 1 and "string" in done.stdout, done
        b.rollway("schema", "register", "a/m", path, status=1)
        same("NONE\n", b.rollway("schema", "level", "a/m", "--set", "NONE"))
        same("version 2, id 2\n", b.rollway("schema", "register", "a/m", path))
    same("BACKWARD\n", b.rollway("schema", "level", "a/m", "--unset"))
    b.rollway("schema", "register", "t-value", "-", stdin=PROTO, status=2)
    b.rollway("schema", "register", "t-value", "-", "-t", "protobuf", "-r", "m.proto=a/m:1",
              stdin=PROTO)
    b.rollway("produce", "t", "--schema", "latest", "--message", "B", stdin='{"m":{"n":7}}')
    same('{"m":{"n":7}}\n', b.rollway("consume", "t", "-e", "--decode"))
    same("a/m\t2\t2\tPROTOBUF\tlive\nt-value\t1\t3\tPROTOBUF\tlive\n",
         b.rollway("schema", "list", "--plain"))
    same(b.rollway("schema", "show", "--id", 2), b.rollway("schema", "show", "a/m"))
    same("READONLY\n", b.rollway("schema", "mode", "--set", "READONLY"))
    b.rollway("schema", "delete", "a/m", 2, "--yes", status=1)
    same("READWRITE\n", b.rollway("schema", "mode", "--unset"))
    b.rollway("schema", "delete", "a/m", 2, status=2)
    b.rollway("schema", "delete", "a/m", 2, "--yes")
    rows = json.loads(b.rollway("schema", "list", "a/m", "--all", "--json"))
    same([False, True], [row["deleted"] for row in rows])
    b.rollway("schema", "delete", "a/m", 2, "--permanent", "--yes")
    b.rollway("schema", "show", "a/m", 2, status=5)
    b.rollway("schema", "list", "a", status=5)


@scenario("Produce encodes JSON by the latest or the named schema, in each format")
def _():
    b = started()
    register(b, "t-value", record("n"))
    register(b, "t-key", {"schema": '"string"'})
    register(b, "p", {"schemaType": "PROTOBUF",
                      "schema": 'syntax = "proto3"; message A {} message B { int32 n = 1; }'})
    register(b, "j", {"schemaType": "JSON", "schema": '{"required": ["n"]}'})
    one = {"value_json": '{"n":1}'}
    headers = [{"name": "__value_schema_id", "value": framed(9, b"")}, {"name": "kept"}]
    b.rpc.Produce(topic="t", records=[
        {**one, "value": b""}, {**one, "key_json": '"k"', "headers": headers, "time_ms": 2 ** 40},
        {"key_json": '"k"'}, {**one, "value_schema_id": 3, "value_message": "B"},
        {**one, "value_schema_id": 4}])
    fails("INVALID_ARGUMENT", "value_json does not fit", b.rpc.Produce, topic="t",
          records=[{"key": b"k", "value_json": "", "value_schema_id": 1}])
    got = b.rpc.all("t", decode=True)
    same([b"", framed(1, b"\2"), None, framed(3, b"\2\2\x08\1"), framed(4, b'{"n":1}')],
         [r.value if r.HasField("value") else None for r in got])
    same((framed(2, b"\2k"), ["kept"], 2 ** 40, "B"),
         (got[1].key, [h.name for h in got[1].headers], got[1].time_ms, got[3].value_message))

    fails("INVALID_ARGUMENT", "record 40: value_json does not fit schema 4", b.rpc.Produce,
          topic="t", records=[one] * 40 + [{"value_json": "{}", "value_schema_id": 4}])
    fails("INVALID_ARGUMENT", "u-value has no schema", b.rpc.Produce, topic="u", records=[one])
    same(5, len(b.rpc.all("t")))
    b.rollway("topic", "add-partitions", "t", "--total", 2)
    same({0, 1}, {b.rpc.Produce(topic="t", records=[one]).partitions[0] for _ in range(20)})


@scenario("a stream keeps the order of requests with bytes and with JSON")
def _():
    b = started()
    register(b, "t-value", record("n"))
    wanted = [framed(1, bytes([2 * n])) for n in range(30)]
    stream = b.rpc.ProduceStream(topic="t", records=[{"value": wanted[0]}])
    for n, value in enumerate(wanted[1:], 1):
        given = {"value": value} if n % 3 else {"value_json": json.dumps({"n": n})}
        stream.send(topic="t", records=[given])
    stream.finish()
    same([[n] for n in range(30)], [list(response.offsets) for response in stream])
    same(wanted, [r.value for r in b.rpc.all("t")])


@scenario("decoding by a topic's subjects takes only Read on it, and encoding only Write")
def _():
    b = Secured("rollway.http.schemas=on", users=["ann"])
    b.create("t")
    register(b, "secret", record("n"), basic("admin"))
    register(b, "u-value", record("u"), basic("admin"))
    b.create("u")
    b.allow("allow ann read topic t", "allow ANONYMOUS read topic t",
            "allow ANONYMOUS write topic u")
    admin, ann = (Calls(b.http, metadata=[("authorization", *basic(user).values())])
                  for user in ("admin", "ann"))
    admin.write("t", framed(1, b"\2"))
    same('{"n":1}', ann.Read(topic="t", decode=True).records[0].value_json)
    done = b.try_rollway("consume", "t", "-e", "--decode")
    assert done.returncode == 7 and "in no subject of the topic 't'" in done.stderr, done
    b.rollway("produce", "u", "--schema", "latest", stdin='{"u":1}')
    b.rollway("schema", "show", "secret", status=4)
    b.allow("allow ann write topic u")
    ann.Produce(topic="u", records=[{"value_json": '{"u":1}', "value_schema_id": 2}])
    fails("PERMISSION_DENIED", "needs Read", ann.Produce, topic="u",
          records=[{"value_json": '{"n":1}', "value_schema_id": 1}])
    register(b, "t-value", record("n"), basic("admin"))
    same('{"n":1}\n', b.rollway("consume", "t", "-e", "--decode"))


main()
