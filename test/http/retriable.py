"""A node that starts, stops or lacks a controller never gives a shipper a permanent error."""

import http.client
import re
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from kit import PATIENCE, main, same, scenario, until
from kit.cluster import Cluster
from kit.permits import AUTHORIZER
from kit.secured import basic

ROUTES = {
    "/api/v1/ingest": "line",
    "/_bulk": '{"create":{}}\n{"log":"line"}\n',
    "/app/_doc": {"log": "line"},
    "/loki/api/v1/push": {"streams": [{"stream": {}, "values": [["0", "line"]]}]},
    "/v1/logs": {"resourceLogs": [{"scopeLogs": [{"logRecords": [{}]}]}]},
}
STORED = {200, 201, 204}
EXPORT = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"
ONE_RECORD = bytes.fromhex("0a0412021200")
GRPC_AS_HTTP = {0: 200, 14: 503, 16: 401}


def http2_statuses(node, headers):
    """Of OTLP over HTTP/2 and gRPC. A connection that fails has none."""

    def post(path, kind, body, status):
        command = ["curl", "-si", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary",
                   "@-", "-Hcontent-type:application/" + kind, f"127.0.0.1:{node.http}{path}",
                   *(f"-H{name}:{value}" for name, value in headers.items())]
        done = subprocess.run(command, input=body, capture_output=True, timeout=PATIENCE)
        return set(map(int, re.findall(status, done.stdout)))

    codes = post(EXPORT, "grpc", b"\0\0\0\0\6" + ONE_RECORD, rb"grpc-status: (\d+)")
    return (post("/v1/logs", "x-protobuf", ONE_RECORD, rb"HTTP/2 (\d+)")
            | {GRPC_AS_HTTP.get(code, code) for code in codes})


def statuses(node, headers=basic("ship")):
    found = http2_statuses(node, headers)
    for path, body in ROUTES.items():
        try:
            found.add(node.call(path, body, headers)[0])
        except (OSError, http.client.HTTPException):
            pass  # all shippers retry
    return found


@scenario("a correct password is never called wrong")
def _():
    c = Cluster(start=False, size=1, rollway_http_ingest="on",
                authorizer_class_name=AUTHORIZER,
                allow_everyone_if_no_acl_found="true",
                super_users="User:ANONYMOUS", sasl_enabled_mechanisms="SCRAM-SHA-512",
                rollway_initial_users="SCRAM-SHA-512=[name=ship,password=ship-secret]")
    node, seen, stopped = c[1], set(), threading.Event()
    node.start()
    same({503}, until(lambda: statuses(node), "the HTTP port is closed"))
    same(503, node.call("/metrics", None, basic("ship"))[0])
    c.controller.start()
    c.formed()
    c.create("logs", [[1]], min_insync_replicas=1)
    until(lambda: statuses(node) == STORED, "not every route stores")
    same({200}, http2_statuses(node, basic("ship")))
    same({401}, statuses(node, basic("ship", "wrong")))

    def keep_sending():
        while not stopped.is_set():
            seen.update(statuses(node))

    with ThreadPoolExecutor() as pool:
        sender = pool.submit(keep_sending)
        try:
            c.controller.stop()
            seen.update(statuses(node))
            c.controller.start()
            node.stop()
        finally:
            stopped.set()
    sender.result()
    same(set(), seen - STORED - {503})


main()
