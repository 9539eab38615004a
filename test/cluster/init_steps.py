#!/usr/bin/python3
"""The image's stand-ins for Kafka's scripts, as the init containers of Compose files call them."""

import os
import signal
import subprocess
from pathlib import Path

from kit import main, same, scenario, until
from kit.checks import PATIENCE
from kit.cluster import Cluster
from kit.process import TOP, environment, here, options, output_of, spawn, text_of

TOOLS = ("topics", "configs", "consumer-groups", "console-producer", "console-consumer",
         "broker-api-versions")


class Steps:
    """Shell commands in which $B is the option that names the cluster."""

    def __init__(self, c: Cluster) -> None:
        os.mkdir(here("bin"))
        os.symlink(os.path.abspath(options.program), here("bin/rollway"))
        for name in ("cub", *("kafka-" + tool for tool in TOOLS)):
            os.symlink(TOP + "/deploy/image/kafka-tool", here("bin/" + name))
        self.shell = ["env", f"PATH={here('bin')}:{os.environ['PATH']}",
                      "B=--bootstrap-server=" + c.bootstrap, "bash", "-ec"]

    def run(self, script: str, status: int = 0, stdin: str = "") -> str:
        done = subprocess.run([*self.shell, script], input=stdin, env=environment(None), text=True,
                              capture_output=True, timeout=4 * PATIENCE, check=False)
        return str(output_of(done, status))


@scenario("steps that start before three nodes wait for as many as they need")
def _() -> None:
    c = Cluster(start=False, combined=True, default_replication_factor=3)
    steps = Steps(c)
    Path(here("hasty")).write_text("default.api.timeout.ms = 1\n", encoding="utf-8")
    steps.run(f"kafka-topics $B --list --command-config '{here('hasty')}'", status=3)
    scripts = {
        "explicit": "kafka-topics $B --create --topic explicit --replication-factor 3;"
                    "kafka-topics $B --alter --topic explicit --partitions 4",
        "default": "kafka-topics $B --create --if-not-exists --topic default --partitions 1",
        "ready": f"cub kafka-ready -b PLAINTEXT://{c[1].address} 3 120",
        "writer": "echo hello | kafka-console-producer $B --topic default",
        "reader": "kafka-console-consumer $B --topic default --from-beginning --max-messages 1",
    }
    running = {name: spawn([*steps.shell, script], here(name)) for name, script in scripts.items()}
    until(lambda: all("waiting" in text_of(here(name)) for name in scripts), "a step does not wait")
    c[1].start()
    c[2].start()
    until(lambda: "too few brokers" in text_of(here("default")), "two nodes are taken for all")
    same([None] * len(running), [step.poll() for step in running.values()])
    assert "expected 3 brokers" in steps.run(f"cub kafka-ready -b {c.bootstrap} 3 0", status=1)
    c[3].start()
    for name, step in running.items():
        same(0, step.wait(2 * PATIENCE), text_of(here(name)))
    same([3] * 5, [len(p.replicas) for p in c.settled("explicit") + c.settled("default")])
    same("hello", text_of(here("reader")).splitlines()[-1])


@scenario("partitions, configurations, keys and groups by Kafka's options")
def _() -> None:
    c = Cluster(size=1, combined=True, offsets_topic_replication_factor=1)
    steps = Steps(c)
    run = steps.run
    run("kafka-topics $B --create --topic t --partitions 1 --config segment.ms=600000")
    run("kafka-configs $B --alter --entity-type topics --entity-name t --delete-config segment.ms"
        " --add-config 'retention.ms=900000, cleanup.policy=[compact,delete]'")
    same(["Dynamic configs for topic t are:", "  cleanup.policy=compact,delete sensitive=false",
          "  retention.ms=900000 sensitive=false"],
         run("kafka-configs $B --describe --topic t").splitlines())
    assert "does not know" in run("kafka-configs $B --describe --entity-type users", status=2)

    produce = "kafka-console-producer $B --topic t --property parse.key=true"
    run(produce + r" --property 'key.separator=%v\n'", stdin="a%v\\n1:2\n")
    assert "line 2" in run(produce, stdin="b\t3\nno key\nc\t4\n", status=1)
    c.rollway("produce", "t", "-k", "d", "-Z", stdin="\n")
    consume = "kafka-console-consumer $B --topic t"
    same("Offset:0\ta\t1:2\nOffset:1\tb\t3\nOffset:2\td\tnull\n",
         run(consume + " --from-beginning --max-messages 3 --property print.key=true"
             " --property print.offset=true"))
    same("", run(consume + " --timeout-ms 100"))
    same("1:2\n3\nnull\n", run(consume + " --from-beginning --timeout-ms 1"))
    same("1:2\n", run(consume + " --from-beginning --max-messages 1 --group g"))
    same("g\n", run("kafka-consumer-groups $B --list"))
    same("g t 0 1 3 2 - - -".split(),
         run("kafka-consumer-groups $B --describe --all-groups").splitlines()[2].split())

    run("kafka-topics $B --create --topic windows --partitions 1")
    run("kafka-console-producer $B --topic windows", stdin="a\r\n\r\nb\rc\nd\r")
    same("1 0 1 1 1 ", c.rollway("consume", "windows", "-e", "-f", "%V "))
    same("a\n\nb\nc\nd\n", run("kafka-console-consumer $B --topic windows --from-beginning"
                               " --max-messages -1 --timeout-ms 1"))
    same("t\n", run("kafka-topics $B --list --topic t; kafka-topics $B --list --topic missing"))
    same(f"{c[1].address} (id: 1 rack: null) -> (\n)\n", run("kafka-broker-api-versions $B"))

    run("kafka-topics $B --alter --topic t --partitions 3")
    run("kafka-topics $B --alter --topic t --partitions 2", status=1)
    run("kafka-topics $B --alter --topic missing --partitions 2 --if-exists")
    same(3, len(c.partitions("t")))

    reader = spawn([*steps.shell, consume + " --from-beginning --timeout-ms 5000"], here("read"))
    until(lambda: "null" in text_of(here("read")), "the records are not read")
    reader.send_signal(signal.SIGSTOP)
    c.kill()
    reader.send_signal(signal.SIGCONT)
    same(3, reader.wait(2 * PATIENCE), "an outage is not the end of the topic")


main()
