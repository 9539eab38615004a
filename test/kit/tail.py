"""A client of Loki's tail."""

import socket
from collections.abc import Iterator
from urllib.parse import urlencode


def open_tail(s: socket.socket, query: str) -> Iterator[tuple[int, bytes]]:
    """Yields (opcode, payload). The key and its answer are the example of RFC 6455."""
    s.sendall(
        b"GET /loki/api/v1/tail?%s HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\n"
        b"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
        b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
        % urlencode({"query": query}).encode()
    )
    f = s.makefile("rb")
    assert b"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n" in list(
        iter(f.readline, b"\r\n")
    )
    for first, n in iter(lambda: f.read(2), b""):
        yield (
            first & 15,
            f.read(n if n < 126 else int.from_bytes(f.read(2 if n == 126 else 8), "big")),
        )
