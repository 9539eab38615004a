"""Passes Kafka requests on to a broker of the test, and may change them on the way."""

import contextlib
import socket
import socketserver
import struct
import threading
from collections.abc import Callable
from typing import Any, BinaryIO, Self


def read_frame(stream: BinaryIO) -> bytes:
    size = stream.read(4)
    return size + stream.read(struct.unpack(">i", size)[0]) if size else b""


class Relay(socketserver.ThreadingTCPServer):
    """Listens at self.port inside `with`. Only for requests that are answered."""

    daemon_threads = True

    def __init__(self, broker_port: int, change: Callable[[bytes], bytes], port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), socketserver.BaseRequestHandler)
        self.port, self.broker_port, self.change = self.server_address[1], broker_port, change

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def change_response(self, frame: bytes) -> bytes:
        return frame

    def finish_request(self, client: Any, _: object) -> None:
        with socket.create_connection(("127.0.0.1", self.broker_port)) as broker:
            requests, answers = client.makefile("rb"), broker.makefile("rb")
            with requests, answers, contextlib.suppress(ConnectionError):
                while request := read_frame(requests):
                    broker.sendall(self.change(request))
                    client.sendall(self.change_response(read_frame(answers)))
