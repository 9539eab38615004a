#!/usr/bin/python3
"""The schema registry on three brokers."""

import contextlib
import json
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

from kit import Cluster, batch, errors, main, options, same, scenario, step, until
from kit.kwire import APIS, Reader, encode
from kit.letters import reject_all
from kit.relay import Relay, read_frame
from kit.requests import produce_request
from kit.schemas import MARK, TOPIC, answered, ask, framed, record, register
from kit.secured import basic


class BadLink(Relay):
    """To a controller. While it is bad no new metadata comes through, and a connection breaks when
    it asks how far the log is committed."""

    is_bad, breaks = False, 0

    def finish_request(self, near, _):
        with contextlib.suppress(ConnectionError):
            with socket.create_connection(("127.0.0.1", self.broker_port)) as far:
                with near.makefile("rb") as requests, far.makefile("rb") as answers:
                    self.carry(near, far, requests, answers)

    def carry(self, near, far, requests, answers):
        while request := read_frame(requests):
            key, version = struct.unpack_from(">4xhh", request)
            if self.is_bad and key == APIS["DescribeQuorum"].key:
                self.breaks += 1
                return
            far.sendall(request)
            answer = read_frame(answers)
            if answer and self.is_bad and key == APIS["Fetch"].key:
                answer = without_records(answer, version)
            near.sendall(answer)


def without_records(answer, version):
    layout = APIS["Fetch"].messages["response"].top
    fields = Reader(answer[9:]).struct(layout, version, True)
    fields["responses"][0]["partitions"][0]["records"] = b""
    rest = answer[4:9] + encode(layout, fields, version, True)
    return struct.pack(">i", len(rest)) + rest


@scenario("every node takes schemas and knows the others'; without a writer, known ones are found")
def _():
    c = Cluster(rollway_http_schemas="local")
    nodes = [c[1], c[2], c[3]]
    same(1, len({str(ask(node, "GET /v1/metadata/id")) for node in nodes}))

    def register_and_read(n):
        number = register(nodes[n % 3], "a", record(f"f{n}"))
        assert f'f{n}"' in answered(nodes[(n + 1) % 3], f"GET /schemas/ids/{number}")["schema"]
        return number

    with ThreadPoolExecutor(6) as pool:
        ids = list(pool.map(register_and_read, range(18)))
    same(list(range(1, 19)), sorted(ids))
    same("INVALID_TOPIC_EXCEPTION", c[1].grow(TOPIC, 2))
    assert "Only the schema registry" in c[1].try_rollway("topic", "delete", TOPIC, "--yes").stderr

    step("the last replica dies")
    c.reassign(TOPIC, {0: [1]})
    until(lambda: list(c.settled(TOPIC)[0].replicas) == [1], "the other replicas stay")
    same(18, len(answered(c[2], "GET /subjects/a/versions")))
    c[1].kill()
    same(ids[0], register(c[2], "a", record("f0")))
    same(ids[0], answered(c[2], "POST /subjects/a", record("f0"))["id"])
    assert "schema" in ask(c[2], "GET /schemas/ids/18")
    same(50003, ask(c[2], "GET /schemas/ids/19"))
    c[1].start()
    same(19, register(c[2], "a", record("last")))


@scenario("without a writer, an unknown id ends consume --decode before that record")
def _():
    c = Cluster(rollway_http_schemas="local")
    register(c[1], "t-value", record("n"))
    c.reassign(TOPIC, {0: [1]})
    until(lambda: list(c.settled(TOPIC)[0].replicas) == [1], "the other replicas stay")
    c[2].rollway("topic", "create", "t", "-p", 1, "-r", 3)
    c[2].rollway("produce", "t", stdin=b"\0\0\0\0\1\2\n\0\0\0\0\2\2\n")
    command = ("consume", "t", "--decode", "-g", "g", "-n", 1)
    same(b'{"n":1}\n', c[2].rollway(*command, stdin=b""))
    c[1].kill()
    done = c[2].try_rollway(*command, "--timeout", "6s", stdin=b"")
    assert done.returncode and not done.stdout, done
    c[1].start()
    answered(c[2], "GET /subjects")
    until(lambda: c[2].try_rollway(*command[:3], "-n", 2, stdin=b"").returncode == 7, "no decoding")
    done = c[2].try_rollway(*command, stdin=b"")
    same((7, b"\0\0\0\0\2\2\n"), (done.returncode, done.stdout))


@scenario("a broker that fails to renew its metadata does not say that there are no schemas")
def _():
    c = Cluster(start=False, rollway_http_schemas="local")
    with BadLink(c.controller.listens["CONTROLLER"], None) as link, ThreadPoolExecutor() as pool:
        c[2].keys["controller.quorum.voters"] = f"{c.controller.id}@127.0.0.1:{link.port}"
        c.start()
        step("the first schema is registered, and node 2 hears nothing of its topic")
        link.is_bad = True
        c.away.add(c[2])
        c.create(TOPIC, [(1,)], min_insync_replicas=1, cleanup_policy="compact", **{MARK: "true"})
        register(c[1], "a", record("n"))
        subjects = pool.submit(answered, c[2], "GET /subjects")
        until(lambda: subjects.done() or link.breaks > 1, "it does not ask the controller again")
        link.is_bad = False
        same(["a"], subjects.result(), "the subjects at node 2")


@scenario("on secured nodes, a change is passed on in its user's name")
def _():
    options.secured = True
    c = Cluster(voters=3, rollway_http_schemas="local")
    for n in (1, 2, 3):
        same(n, register(c[n], "a", record(f"f{n}"), basic("admin")))
        c[n].says("user=admin.*RegisterSchema")
    same(40403, answered(c[1], "GET /schemas/ids/4", None, basic("admin")))
    same(401, ask(c[1], "GET /schemas/ids/1"))


@scenario("validation: without a writer an unknown id comes again, and nothing overtakes it")
def _():
    def send_five(node):
        with node.client() as client:
            for n, number in enumerate((2, 1, 1, 1, 1)):
                one = batch([framed(number)], pid=7, epoch=0, sequence=n)
                client.send("Produce", 8, **produce_request("t", {0: one}))
            return [errors(client.receive("Produce", 8, later)) for later in range(4, -1, -1)]

    c = Cluster(rollway_http_schemas="local", share_coordinator_state_topic_num_partitions=1)
    c.create("t", [(2,)], min_insync_replicas=1, confluent_value_schema_validation="true")
    c.create("dead", [(3,)], min_insync_replicas=1)
    c.configure("dead", redpanda_value_schema_id_validation="true")
    register(c[1], "t-value", record("a"))
    c.reassign(TOPIC, {0: [1]})
    until(lambda: list(c.settled(TOPIC)[0].replicas) == [1], "the other replicas stay")
    same([1], answered(c[2], "GET /subjects/t-value/versions"))
    c[1].kill()
    same([["NOT_ENOUGH_REPLICAS"]] * 5, send_five(c[2]))
    same("INVALID_RECORD", c[2].produce("t", 0, ["text"])[0])
    same(0, c.end("t"))
    c[1].start()
    c.formed()
    same(2, register(c[3], "t-value", record("b")))
    until(lambda: send_five(c[2]) == [[]] * 5, "they are not taken")
    same(5, c.end("t"))

    step("dead letters go to another broker")
    register(c[1], "dead-value", record("a"))
    reject_all(c[2], "t")
    c[2].says("dead letters lack their topic's schema")
    until(lambda: c.end("dead") >= 5, "no dead letters")


@scenario("a long comparison holds up no known schema, and ends with its caller")
def _():
    def event(version):
        """Its extension makes each version link the large import anew."""
        return {"schemaType": "PROTOBUF",
                "references": [{"name": "c", "subject": "c", "version": 1}],
                "schema": 'import "c"; extend T0 { optional bool e = 1; }'
                          f"message E {{ optional bool f{version} = {version}; }}"}

    def parsed():
        return sum(node.metric('rollway_memory_used_bytes{share="schemas"}') for node in nodes)

    c = Cluster(rollway_http_schemas="local")
    nodes = [c[1], c[2], c[3]]
    common = "".join(f"message T{n} {{ extensions 1; }}" for n in range(2000))
    register(nodes[0], "c", {"schemaType": "PROTOBUF", "schema": common})
    answered(nodes[0], "POST /schemas/import", json.dumps(
        [{"subject": "a", "version": n, "id": n + 1, **event(n)} for n in range(1, 1000)]))
    answered(nodes[0], "PUT /config", {"compatibility": "FULL_TRANSITIVE"})
    register(nodes[0], "a", event(1))
    for node in nodes[:2]:  # at least one of them passes its calls on
        before, body = parsed(), json.dumps(event(2000)).encode()
        with socket.create_connection(("127.0.0.1", node.http)) as caller:
            caller.sendall(b"POST /subjects/a/versions HTTP/1.1\r\nHost: localhost\r\n"
                           b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
            until(lambda least=before: parsed() > least, "the comparison does not begin")
            same(2, register(node, "a", event(1)))
        answered(node, "PUT /config/a", {"compatibility": "FULL_TRANSITIVE"})  # next in the line
        same(999, answered(node, "GET /subjects/a/versions/latest")["version"])


main()
