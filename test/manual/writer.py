#!/usr/bin/python3
"""An idempotent producer beside the three machines of the manual. It answers "more" when every
partition of "orders" has taken more. At any other line it compares what they hold, and ends."""

import subprocess
import types

from kit import same
from kit.clients import Writer, anomalies
from kit.requests import Record

writer = Writer(types.SimpleNamespace(bootstrap="m1:9092,m2:9092,m3:9092"), "orders", 6)
while input() == "more":
    writer.goes_on()
    print("it goes on", flush=True)
writer.finish()
logs = {i: [] for i in range(6)}
consume = ["rollway", "-b", "m1:9092", "consume", "orders", "-e", "-f", r"%p %o %v\n"]
for line in subprocess.check_output(consume, text=True).splitlines():
    partition, offset, value = line.split()
    logs[int(partition)].append(Record(int(offset), None, value))
same([], anomalies(logs, [writer]), "anomalies")
