"""A broker that is sent log lines and searched over HTTP."""

import json
import socket
from typing import Any

from .broker import Broker
from .checks import PATIENCE, same


class Web(Broker):
    def __init__(self, *settings: str, **how: Any):
        super().__init__(*settings, http=True, **how)

    def connect(self) -> socket.socket:
        return socket.create_connection((self.host, self.http), PATIENCE)

    def send(self, topic: str, body: Any, headers: Any = (), **params: Any) -> None:
        same((204, b""), self.call("/api/v1/ingest", body, headers, topic=topic, **params))

    def search(self, query: str, path: str = "/api/v1/search", **params: Any) -> list[Any]:
        status, body = self.call(path, query=query, **params)
        same(200, status, body.decode()[:200])
        *found, last = map(json.loads, body.splitlines())
        same("end", last["type"], str(last))
        return [one for one in found if one["type"] != "heartbeat"]

    def records(self, topic: str) -> list[Any]:
        return sorted(self.search("*", topic=topic, fields=1), key=lambda r: r["offset"])

    def lines(self, topic: str) -> list[str]:
        return [r["line"] for r in self.records(topic)]

    def count(self, topic: str) -> int:
        return sum(group["count"] for group in self.search("topic:%s | count" % topic))

    def sample(self, name: str) -> float:
        """The first sample whose name and labels begin so. Unlike metric(), it has to exist."""
        lines = self.get("/metrics")[1].splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(name))
