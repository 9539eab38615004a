#!/usr/bin/python3
"""The three machines of docs/cluster.md, set up from its blocks. They are addresses of a loopback
device of the scenario's own, where the manual's ports are free."""

import os
import re
import shlex
import subprocess
import types

from kit import apache
from kit.clients import Writer, anomalies
from kit.namespaces import Namespaces
from kit.node import CLUSTER_ID, Record
from kit.run import main, options, same, scenario, spawn, step, text_of, until, write_file

MANUAL = text_of(apache.TOP + "/docs/cluster.md").partition("## Three machines")[2]
CONTROLLER, BROKER = re.findall(r"(?s)```properties\n(.*?)```", MANUAL)
FORMAT, CHECK = re.findall(r"(?s)```sh\n(.*?)```", MANUAL)


def here(text, machine=1):
    """What the manual tells its reader to change, and the places of this scenario."""

    def own(line):
        return re.sub(r"(?<=m)1|1$", str(machine), line[0])

    text = re.sub(r"(?<=# this machine\n).*", own, text)
    text = re.sub(r'"?\$?CLUSTER_ID"?', CLUSTER_ID, re.sub(r"\bm(\d):", r"127.0.0.1\1:", text))
    return re.sub(r"/(var/lib|etc/kafka)/", f"m{machine}/", text)


class Machine:
    def __init__(self, number):
        self.dir = f"m{number}"
        os.mkdir(self.dir)
        write_file(self.dir + "/controller.properties", here(CONTROLLER, number))
        write_file(self.dir + "/server.properties", here(BROKER, number))
        words = shlex.split(here(FORMAT, number).replace("\\\n", "").splitlines()[0])[1:]
        tool = apache.java("kafka.tools.StorageTool", "error")
        same(0, spawn(tool + words, self.dir + "/log").wait(), "kafka-storage format")

    def start(self):
        broker = [options.program, "server", "--config", self.dir + "/server.properties"]
        controller = apache.java("kafka.Kafka", "warn") + [self.dir + "/controller.properties"]
        self.processes = [spawn(command, self.dir + "/log") for command in (broker, controller)]

    def lose_power(self):
        for process in self.processes:
            process.kill()
            process.wait()


def run(line):
    command = [options.program, *shlex.split(here(line))[1:]]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@scenario("three machines as the manual has them; each in turn is lost with its controller", True)
def _():
    def healthy():
        return "brokers 3 " in (told := run(health)).stdout and told.returncode == 0

    options.controller = "kafka"
    Namespaces()
    machines = [Machine(number) for number in (1, 2, 3)]
    for machine in machines:
        machine.start()
    health, *more = CHECK.splitlines()
    until(healthy, lambda: run(health))
    for line in more:
        same(0, run(line).returncode, line)
    writer = Writer(types.SimpleNamespace(bootstrap=here("m1:9092,m2:9092,m3:9092")), "orders", 6)
    for machine in machines:
        writer.goes_on()
        step(f"{machine.dir} is lost")
        machine.lose_power()
        writer.goes_on()
        machine.start()
        until(healthy, lambda: run(health), every=0.5)
    writer.finish()
    logs = {i: [] for i in range(6)}
    for line in run(r"rollway -b m1:9092 consume orders -e -f '%p %o %v\n'").stdout.splitlines():
        partition, offset, value = line.split()
        logs[int(partition)].append(Record(int(offset), None, value))
    same([], anomalies(logs, [writer]), "anomalies")


main()
