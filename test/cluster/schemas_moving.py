#!/usr/bin/python3
"""Schemas move with their ids: import and export, backups, and the bucket."""

import json
import os
import shutil
import ssl
import struct
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

from kit import Broker, Cluster, here, main, same, scenario, step, until
from kit.bucket import Bucket, refusal
from kit.certificates import Certificate, write
from kit.logins import AUTHORIZER
from kit.process import scopes
from kit.schemas import MARK, TOPIC, answered, ask, record, register
from kit.secured import Secured, basic

PRICE = {
    "schema": '{"type":"record","name":"Price","fields":[{"name":"net","type":"Money"}]}',
    "references": [{"name": "Money", "subject": "z/money", "version": 1}],
}
GAP = 100000  # ids that a restore leaves out
SAME_ID = "cluster.id=U2NoZW1hcyBtb3ZlIGluIA"
QUICKLY = ["rollway.cold.lag.ms=100", "remote.log.manager.task.interval.ms=50",
           "offsets.topic.num.partitions=1"]


def broker(*settings, **how):
    return Broker("rollway.http.schemas=local", *settings, http=True, **how)


def fill(b):
    """Ids 1 to 4, of which 3 is soft-deleted; 5 is erased."""
    register(b, "z%2Fmoney", record("cents", name="Money"))
    register(b, "prices-value", PRICE)
    for subject, field in ("t-value", "a"), ("t-value", "b"), ("gone", "c"):
        register(b, subject, record(field))
    for path in "t-value/versions/1", "gone", "gone?permanent=true":
        answered(b, "DELETE /subjects/" + path)
    answered(b, "PUT /config", {"compatibility": "FULL"})
    answered(b, "PUT /config/t-value", {"compatibility": "NONE"})
    answered(b, "PUT /mode/prices-value", {"mode": "READONLY"})


def export(b):
    return json.loads(b.rollway("schema", "export"))


def ids(b):
    return sorted(v["id"] for v in export(b)["versions"])


def says(b, status, words, *command, **how):
    done = b.try_rollway(*command, **how)
    assert done.returncode == status and words in done.stdout + done.stderr, done


def first_life(b):
    lives = json.loads(b.rollway("cold", "restore", "--list", "--json"))
    return "--from=" + min(lives, key=lambda life: life["first_ms"])["id"]


def framed(number):
    return struct.pack(">bib", 0, number, 2).decode()


def old_registry(source, certificate):
    """Confluent's API as `source` has it, behind TLS and a login, with one item a page."""

    class Handler(BaseHTTPRequestHandler):
        def log_message(self, *_):
            pass

        def do_GET(self):
            url = urlsplit(self.path.removeprefix("/registry"))
            status, body = source.call(f"{url.path}?{url.query}&limit=1")
            if url.path == "/schemas/export" or "fetchMaxId" in url.query and hides:
                status, body = 404, b"{}"
            if self.headers["Authorization"] != basic("ann", "p@ss/:")["Authorization"]:
                status, body = 401, b"{}"
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    hides = []
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate.crt, certificate.key)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    scopes[-1].callback(server.server_close)
    scopes[-1].callback(server.shutdown)
    return f"localhost:{server.server_port}/registry/", hides


@scenario("an import from a registry with pages, a login and TLS has all that the source has")
def _():
    source, target = broker(), broker()
    fill(source)
    authority = Certificate(here(""), "authority")
    address, hides = old_registry(source, authority.issue("localhost"))
    command = ["schema", "import", "--source-ca", authority.crt]
    says(target, 4, "ROLLWAY_SOURCE_LOGIN", *command, "https://" + address)
    assert target.try_rollway("schema", "import", "https://ann:p%40ss%2F:@" + address).returncode
    hides.append(True)
    says(target, 0, "--highest-id", *command, "--dry", "https://ann:p%40ss%2F:@" + address)
    assert TOPIC not in target.topics()
    hides.clear()
    target.rollway(*command, "https://" + address, env={"ROLLWAY_SOURCE_LOGIN": "ann:p@ss/:"})
    same({**export(source), "erased": []}, export(target))
    same(6, register(target, "new", record("new")))

    step("again, from Rollway itself")
    answered(source, "PUT /config/t-value", {"compatibility": "FORWARD"})
    answered(source, "DELETE /subjects/t-value")
    answered(source, "PUT /mode", {"mode": "READONLY"})
    end = target.end(TOPIC)
    says(target, 0, "stay as they are", "schema", "import", source.url)
    same(end + 1, target.end(TOPIC), "only Rollway tells of the erased id")
    target.rollway("schema", "import", "--update", source.url)
    same(40401, ask(target, "GET /subjects/t-value/versions"))
    same({"mode": "READWRITE"}, ask(target, "GET /mode"))


@scenario("files are read as people save them, and a conflict changes nothing")
def _():
    b = broker()
    many = [{"subject": f"s{n}", "version": 1, "id": n + 1, **record(f"f{n}")} for n in range(1500)]
    many[0].update(subject="größe", schema='{ "type": "string" }')
    text = json.dumps(many[:3], indent=2, ensure_ascii=False).replace("\n", "\r\n") + "\r\n\r\n"
    register(b, "gr%C3%B6%C3%9Fe", {"schema": '"string"'})
    for encoding in "utf-8-sig", "utf-16", "cp1252":
        b.rollway("schema", "import", write(here("saved"), text.encode(encoding)))
        same(["größe", "s1", "s2"], ask(b, "GET /subjects"))
    end = b.end(TOPIC)
    for words, status, bad in [
        ("another schema with that id", 6, [*many[3:], {**many[1], "subject": "x", **record("x")}]),
        ("has the id 2 there", 6, [{**many[9], "subject": "s1"}]),
        ("two different schemas", 6, [many[8], {**many[9], "id": 9}]),
        ('needs a "subject"', 1, [{"schema": '"int"'}]),
    ]:
        says(b, status, words, "schema", "import", "-", stdin=json.dumps(bad))
    says(b, 1, "nothing was imported", "schema", "import", "-", stdin=text[:-9])
    says(b, 1, "it is empty", "schema", "import", "-")
    same(42205, ask(b, "POST /schemas/import", {**many[9], "id": 2}))
    same(end, b.end(TOPIC))
    b.rollway("schema", "import", "-", stdin="\n".join(map(json.dumps, many)))
    b.rollway("schema", "export", here("all.json"))
    says(b, 0, "1500 versions were there", "schema", "import", here("all.json"))
    of_context = json.dumps({**many[4], "subject": ":.c:s"})
    says(b, 7, "are skipped", "schema", "import", "-", stdin=of_context)


@scenario("a backup brings the schemas of its records, and no later id is given again")
def _():
    old, backup = broker(SAME_ID), here("backup")
    fill(old)
    for topic, number in ("prices", 2), ("copied", 4), ("plain", 0):
        old.create(topic)
        old.write(topic, [framed(number) if number else "text"])
    for topic in "prices", "copied":  # the records of the second are older than this rule
        old.configure(topic, confluent_value_schema_validation="true")
    first = export(old)
    listed = old.rollway("cluster", "backup", "--json", backup)
    assert listed.index(TOPIC) > listed.index("prices"), listed
    earlier = ["--generation", sorted(os.listdir(backup + "/generations"))[0][: -len(".manifest")]]
    same(6, register(old, "later", record("later")))
    old.rollway("cluster", "backup", backup)
    same(7, register(old, "in-no-backup", record("lost")))

    step("all of the earlier generation")
    new = broker(SAME_ID)
    for _ in range(2):
        new.rollway("cluster", "restore", "--yes", *earlier, backup)
        same({**first, "highestId": 6 + GAP}, export(new))
    same((1, 1), (new.end("prices"), new.end("copied")))
    same("INVALID_RECORD", new.produce("copied", 0, [framed(4)])[0])
    first_new = register(new, "new", record("new"))
    assert first_new > 6 + GAP
    same(first_new + 1, register(new, "next", record("next")))
    time.sleep(2)  # an id for each second
    assert "Only the schema" in new.try_rollway("topic", "delete", TOPIC, "--yes").stderr
    old.rollway("log", "restore", *earlier, backup, here("node"))
    assert register(broker(data=here("node")), "new", record("new")) > first_new + 1

    step("a restored cluster is backed up in the old one's place, if it has the schemas")
    for status, words in (8, ["--no-schemas"]), (0, []):
        with broker(SAME_ID) as successor:
            successor.rollway("cluster", "restore", "--yes", *words, backup)
            copy = shutil.copytree(backup, here(f"continued-{status}"))
            successor.rollway("cluster", "backup", copy, status=status)

    step("some topics")
    some = broker()
    for topic, expected in ("plain", []), ("prices", [1, 2]), ("copied", [1, 2, 3, 4]):
        some.rollway("cluster", "restore", "--yes", backup, topic)
        same(expected, ids(some))

    step("beside other schemas")
    other = broker()
    register(other, "x", record("x"))
    says(other, 6, "another schema with that id", "cluster", "restore", "--yes", backup, "prices")
    assert "prices" not in other.topics()
    other.rollway("cluster", "restore", "--yes", backup, "plain")
    other.rollway("cluster", "restore", "--yes", "--no-schemas", backup)
    same([1], ids(other))

    step("after a subject was erased and begun anew")
    answered(old, "DELETE /mode/prices-value")
    for subject in "prices-value", "z%2Fmoney":
        answered(old, "DELETE /subjects/" + subject)
        answered(old, f"DELETE /subjects/{subject}?permanent=true")
    same(8, register(old, "z%2Fmoney", record("euros", name="Money")))
    for _ in range(2):
        old.rollway("cluster", "restore", "--yes", "--suffix", ".old", backup, "prices")
    assert "cents" in str(ask(old, "GET /schemas/ids/2/closure"))
    same(8, ask(old, "GET /subjects/z%2Fmoney/versions/1")["id"])
    same(8, export(old)["highestId"], "a registry that has lived on knows its ids")


@scenario("erased ids travel, and what clashes with them or with a GUID is told beforehand")
def _():
    old, new, backup = broker(), broker(), here("with-erased")
    fill(old)
    old.create("gone")
    old.write("gone", [framed(5)])
    old.rollway("cluster", "backup", backup)
    new.rollway("schema", "import", old.url)
    same([5], [one["erasedId"] for one in export(new)["erased"]])
    end, guid = new.end(TOPIC), {"guid": "1" * 32}
    first = export(new)["versions"][0]

    def version(number, **more):
        return {"subject": f"s{number}", "version": 1, "id": number, **record(f"f{number}"), **more}

    for status, words, versions in [
        (6, "has permanently deleted another schema", [version(6), version(5)]),
        (6, "another schema has its GUID", [version(6, **guid), version(7, **guid)]),
        (6, "another schema has its GUID", [version(6, guid=first["guid"])]),
        (7, "other GUIDs", [{**first, **guid}]),
    ]:
        for dry in ["--dry"], []:
            says(new, status, words, "schema", "import", *dry, "-", stdin=json.dumps(versions))
    same(end, new.end(TOPIC))
    other = broker()
    other.rollway("schema", "import", "-", stdin=json.dumps(version(5)))
    says(other, 6, "id 5, which the backup has permanently deleted",
         "cluster", "restore", "-y", backup, "gone")
    assert "gone" not in other.topics()
    says(other, 7, "other schemas: 5.", "schema", "import", old.url)


@scenario("a restore leaves a living subject and its settings as they are")
def _():
    b, backup = broker(), here("of-living")
    answered(b, "PUT /config/t-value", {"compatibility": "NONE"})
    answered(b, "PUT /config", {"compatibility": "FULL"})
    for subject, field in ("t-value", "a"), ("t-value", "b"), ("t-value", "c"), ("shared", "c"):
        register(b, subject, record(field))
    b.create("t", confluent_value_schema_validation="true")
    b.write("t", [framed(2)])
    b.rollway("cluster", "backup", backup)
    for number in 2, 3:
        answered(b, f"DELETE /subjects/t-value/versions/{number}")
        answered(b, f"DELETE /subjects/t-value/versions/{number}?permanent=true")
    answered(b, "DELETE /config/t-value")
    answered(b, "DELETE /config")
    says(b, 0, ".replaced", "cluster", "restore", "--yes", "--suffix", ".old", backup, "t")
    b.rollway("cluster", "restore", "--yes", backup)
    same([1], ask(b, "GET /subjects/t-value/versions?deleted=true"))
    same([], export(b)["settings"])
    same("INVALID_RECORD", b.produce("t", 0, [framed(2)])[0])
    same({"b": 1}, json.loads(b.rollway("consume", "t.old", "-e", "--decode")))


@scenario("a backup has the schemas that its user may see; export and import take Alter")
def _():
    b = Secured("rollway.http.schemas=on")
    register(b, "t-value", record("a"), basic("admin"))
    b.create("t")
    b.allow(*(f"allow ANONYMOUS {right}" for right in (
        "all topic t", "describe cluster", "describe-configs cluster")))
    back_up = "cluster", "backup", "--visible-only", here("limited")
    says(b, 0, "the schemas, if there are any", *back_up)
    new = broker()
    new.rollway("cluster", "restore", here("limited"), "-y", "--no-acls")
    b.rollway("log", "restore", here("limited"), here("node"))
    for restored in new, Broker(AUTHORIZER, "super.users=User:ANONYMOUS", data=here("node")):
        same(b.rollway("schema", "show", "t-value"), restored.rollway("schema", "show", "t-value"))
    register(b, "hidden", record("b"), basic("admin"))
    b.write("t", [framed(1), framed(99)])
    says(b, 0, "may not describe", *back_up)
    b.write("t", [framed(2)])
    for _ in range(2):
        says(b, 7, "needed to decode t-0", *back_up)
    says(b, 4, "Alter on the cluster", "schema", "export")
    same(401, ask(b, "POST /schemas/import", record()))


@scenario("the bucket has a record's schema before the record, and a restore brings both")
def _():
    bucket = Bucket()
    old, backup = broker(*bucket.settings(), *QUICKLY), here("with-bucket")
    fill(old)
    old.create("t", remote_storage_enable="true")
    old.write("t", [framed(4)])
    until(lambda: bucket.records() and any("/state/" in k for k in list(bucket.objects)),
          "no upload")
    old.rollway("cluster", "backup", backup)

    step("the store refuses the schemas")
    put, before = bucket.put, bucket.records()
    denial = refusal(403, "AccessDenied")
    bucket.put = lambda key, *rest: denial if "/schemas/" in key else put(key, *rest)
    same(6, register(old, "t-value", record("late")))
    old.write("t", [framed(6)])
    old.says("the schemas cannot be put")
    same(before, bucket.records())
    bucket.put = put
    until(lambda: old.metric("rollway_cold_lag_bytes") == 0 and bucket.records() != before,
          "no upload")
    all_of_it = {**export(old), "highestId": 6 + GAP}
    old.kill()

    with broker(*bucket.settings(), *QUICKLY) as new:
        new.rollway("cluster", "restore", "--yes", backup)
        same((2, all_of_it), (new.end("t"), export(new)))
    with broker() as apart:
        apart.rollway("cluster", "restore", "--yes", "--no-cold", backup)
        assert register(apart, "x", record("x")) > 6, "records in the bucket have that id"
    new = broker(*bucket.settings(), *QUICKLY)
    source = first_life(new)
    new.rollway("cold", "restore", source)
    same((2, all_of_it), (new.end("t"), export(new)))

    other = broker(*bucket.settings(), *QUICKLY)
    register(other, "x", record("x"))
    says(other, 6, "another schema with that id", "cold", "restore", source)
    assert "t" not in other.topics()
    old.rollway("log", "restore", backup, here("copy"))
    assert register(broker(*bucket.settings(), data=here("copy")), "x", record("x")) > 6


@scenario("another registry's topic comes back as that registry's, also beside a bucket")
def _():
    bucket, backup = Bucket(), here("of-another")
    old = broker(*bucket.settings(), *QUICKLY)
    fill(old)
    old.rollway("topic", "alter", TOPIC, "--delete", MARK)
    old.create("t", remote_storage_enable="true")
    old.write("t", [framed(4)])
    until(lambda: any("/state/" in key for key in list(bucket.objects)), "no state")
    old.rollway("cluster", "backup", backup)
    old.stop()
    new = broker(*bucket.settings(), *QUICKLY)
    new.rollway("cluster", "restore", "--yes", backup)
    same([1, 2, 3, 4], ids(new))
    same(42205, answered(new, "POST /subjects/x/versions", record("x")))


@scenario("without the registry's writer, records whose schemas are known still reach the bucket")
def _():
    bucket = Bucket()
    c = Cluster(**dict(one.split("=", 1) for one in bucket.settings() + QUICKLY))
    c[3].rollway("schema", "import", "-", stdin=json.dumps(
        {"subject": "t-value", "version": 1, "id": 7, **record("a")}))
    c.reassign(TOPIC, {0: [1]})
    until(lambda: list(c.settled(TOPIC)[0].replicas) == [1], "the other replicas stay")
    c.coordinator("any")
    for topic in "t", "unknown":
        c.create(topic, [[2]], remote_storage_enable="true", min_insync_replicas=1)
    same([7], ids(c[2]))
    c[1].kill()
    c.write("unknown", [framed(8)])
    c[2].says("its records wait for their schemas")
    c.write("t", [framed(7), "text"])
    until(bucket.records, "no upload")
    same(1, len({key.rsplit("/", 1)[0] for key in bucket.records()}), "topics in the bucket")
    assert any(b'"id":7' in got for key, got in list(bucket.objects.items()) if "/schemas/" in key)


main()
