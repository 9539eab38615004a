"""What these suites share: a broker with a gRPC client. Each takes ROLLWAY and speaks TAP."""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path += [os.path.join(HERE, "..", "http")]
from web import Web, main, same, test  # noqa: E402
from calls import Calls, fails, records_of, values  # noqa: E402

__all__ = ["Calls", "Node", "fails", "main", "records_of", "same", "test", "values"]


class Node(Web):
    def __init__(self, *settings, **options):
        small = (
            "offsets.topic.num.partitions=1",
            "transaction.state.log.num.partitions=1",
            "share.coordinator.state.topic.num.partitions=1",
        )
        super().__init__(*small, *settings, **options)

    def start(self, *more):
        """With a new channel: the last one may not have noticed yet that its broker has gone."""
        super().start(*more)
        self.rpc = Calls(self.http)

    def close(self):
        self.rpc.channel.close()
        super().close()

    def rollway(self, *words, stdin=b""):
        command = [sys.argv[1], *words, "-b", "127.0.0.1:%d" % self.port]
        return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, check=True).stdout

    def metric(self, name):
        lines = self.call("/metrics")[1].decode().splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(name))
