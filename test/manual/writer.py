#!/usr/bin/python3
"""A producer and a consumer (confluent-kafka) beside the three machines of the manual, with the
KEY=VALUE settings of the command line. It answers "more" when every partition of "orders" has taken
more. At any other line it compares what was written, stored and read, and ends."""

import subprocess
import sys
import types

from kit import same, until
from kit.clients import Reader, Writer, anomalies
from kit.requests import Record

cluster = types.SimpleNamespace(bootstrap="m1:9092,m2:9092,m3:9092")
settings = dict(setting.split("=", 1) for setting in sys.argv[1:])
writer = Writer(cluster, "orders", 6, **settings)
while input() == "more":
    writer.goes_on()
    print("it goes on", flush=True)
writer.finish()
# A consumer of Debian 12's librdkafka can miss a change of leader (docs/use/clients.md).
reader = Reader(cluster, "orders", group="billing", **settings)
until(lambda: reader.sound() and set(writer.acked) <= {s.value for s in reader.seen}, "not read")
reader.finish()
logs = {i: [] for i in range(6)}
consume = ["rollway", "-b", "m1:9092", "consume", "orders", "-e", "-f", r"%p %o %v\n"]
for line in subprocess.check_output(consume, text=True).splitlines():
    partition, offset, value = line.split()
    logs[int(partition)].append(Record(int(offset), None, value))
same([], anomalies(logs, [writer, reader], ["hello"]), "anomalies")
