"""A node that starts, stops or lacks a controller never gives a shipper a permanent error."""

import http.client
import threading
from concurrent.futures import ThreadPoolExecutor

from kit import main, same, scenario, until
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


def statuses(node, headers=basic("ship")):
    found = set()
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
