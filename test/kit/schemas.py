"""Requests to the schema registry of a broker or node."""

import json
from typing import Any

from .checks import same, until
from .server import Server

TOPIC = "_schemas"
MARK = "rollway.schemas.writer"


def record(*fields: str, name: str = "Order") -> dict[str, Any]:
    """The body with an Avro record. Each such record can read every other of its name."""
    described = [{"name": field, "type": "int", "default": 0} for field in fields]
    return {"schema": json.dumps({"type": "record", "name": name, "fields": described})}


def framed(number: int, data: bytes = b"\2") -> bytes:
    """A key or value that names its schema by that id."""
    return b"\0" + number.to_bytes(4, "big") + data


def ask(node: Server, request: str, body: Any = None, login: Any = ()) -> Any:
    """`request` is "METHOD PATH". Returns the answer, or the error code of a refusal."""
    method, path = request.split()
    status, text = node.call(path, body, login, method)
    answer = json.loads(text)
    if status != 200:
        same(str(status), str(answer["error_code"])[:3], answer["message"])
    return answer if status == 200 else answer["error_code"]


def answered(node: Server, request: str, body: Any = None, login: Any = ()) -> Any:
    """The same, repeated while there is no writer."""

    def once() -> list[Any]:
        answer = ask(node, request, body, login)
        return [] if answer in (503, 50002, 50003) else [answer]

    return until(once, f"no writer answers {request}")[0]


def register(node: Server, subject: str, body: Any, login: Any = ()) -> int:
    return int(answered(node, f"POST /subjects/{subject}/versions", body, login)["id"])
