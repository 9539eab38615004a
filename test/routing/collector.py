#!/usr/bin/python3
"""Routes in `rollway collect`."""

import signal
import time

from kit import here, main, same, scenario, until, write_file
from kit.collector import Collector, append
from kit.logs import Web
from kit.needs import need
from kit.permits import PLAIN_MODULE
from kit.secured import Secured
from routed import TOPICS, all_of, line, records, sample, stored, values, with_routes

LOG, DAY_MS = "logs/app.log", 86400000


def write(wanted, mark, count=1):
    """Appends samples to the file, and to `wanted`."""
    samples = [sample(f"{mark}-{i}") for i in range(count)]
    append(LOG, [one for more in samples for one in all_of(more)])
    for topic in TOPICS:
        wanted.setdefault(topic, []).extend(one for more in samples for one in more[topic])
    return wanted


def kill_at(c, call, when):
    c.wrap = ["strace", "-fqqo/dev/null", "-etrace=" + call,
              f"-einject={call}:signal=KILL:when={when}"]
    c.may_end, c.words = True, [here("logs"), "--exit"]
    c.env["ASAN_OPTIONS"] = "detect_leaks=0"
    c.start()
    assert c.ends() in (0, -signal.SIGKILL), c.log()
    c.state, c.words = "down", [here("logs")]


@scenario("lines get their topic's retention and both topics' masks, and routes see the labels")
def _():
    b = with_routes(
        Web(), logs={"rollway_mask_fields": "password"}, debug={"retention_ms": DAY_MS},
        errors={"rollway_mask_fields": "pin", "retention_ms": 365 * DAY_MS})
    now = int(time.time() * 1000)
    append(LOG, [f"ts={now - 30 * DAY_MS} level=error password=p1 pin=p2",
                 line("old", "debug", ts=now - 2 * DAY_MS), "level=info password=p3 pin=p4"])
    c = Collector(b, here("logs"), start=False)
    c.once()
    same([f"ts={now - 30 * DAY_MS} level=error password=*** pin=***"], values(b, "errors"))
    same(["level=info password=*** pin=p4"], values(b, "logs"))
    same(now - 30 * DAY_MS, records(b, "errors")[0]["timestamp"])
    assert records(b, "debug")[0]["timestamp"] >= now
    append(LOG, ["labelled"])
    c.words += ["--label", "team=shop"]
    c.once()
    same((["labelled"], 4), (values(b, "shop"), b.count("logs")))


@scenario("a kill at any of its syncs loses and repeats no routed line")
def _():
    need("strace")
    b, wanted = with_routes(Web()), {}
    c = Collector(b, here("logs"), start=False)
    for call, when in [("fsync", 4), *(("fdatasync", i) for i in range(2, 16, 2))]:
        write(wanted, f"{call}{when}", 50)
        kill_at(c, call, when)
    c.once()
    same(wanted, stored(b))


@scenario("lines that were read before a broker first answered are routed, also across kills")
def _():
    need("strace")
    b = with_routes(Web())
    b.stop()
    wanted = write({}, "early", 3000)
    c = Collector(b, here("logs"))
    c.says("lines wait in the spool")
    until(lambda: c.status()["spool_lines"] == len(all_of(wanted)), c.log)
    c.stop()
    b.start()
    for when in range(2, 12):
        kill_at(c, "fdatasync", when)
    write(wanted, "late")
    c.once()
    same(wanted, stored(b))


@scenario("routes are remembered through a restart without a broker, and changes are followed")
def _():
    b = with_routes(Web())
    wanted = write({}, "first")
    c = Collector(b, here("logs"), start=False)
    c.once()
    b.stop()
    write(wanted, "second")
    c.start()
    until(lambda: c.status()["spool_lines"] == len(all_of(sample())), c.log)
    c.stop()
    c.topic = "other"
    assert "routed from topic logs wait" in c.once(status=1)
    c.topic = "logs"
    b.start()
    c.start()
    until(lambda: stored(b) == wanted, lambda: stored(b))
    many = [f"t{i}" for i in range(15)]
    for topic in many:
        b.create(topic)
    b.configure("logs", rollway_routes="\n".join(f"to:{topic} -> {topic}" for topic in many))
    until(lambda: append(LOG, ["to=t0"]) or b.end("t0"), "the old routes stay", every=0.5)
    append(LOG, [f"to={topic} last" for topic in many])
    until(lambda: all(f"to={topic} last" in values(b, topic) for topic in many), c.log)
    c.stop()


@scenario("the right to write is enough to learn the routes, and is needed for their topics")
def _():
    b = with_routes(Secured(users=["ann"], anonymous_admin=True))
    b.allow(*(f"allow ann write topic {topic}" for topic in ("logs", "debug", "errors")))
    login = write_file("ann.properties", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                       f'sasl.jaas.config={PLAIN_MODULE} username="ann" password="ann-secret";\n')
    wanted = write({}, "")
    c = Collector(b, here("logs"), env={"ROLLWAY_COMMAND_CONFIG": login,
                                        "ROLLWAY_BROKERS": f"{b.host}:{b.port}"})
    c.says("routed to shop wait in the spool")
    until(lambda: stored(b) == {**wanted, "shop": []}, lambda: stored(b))
    b.allow("allow ann write topic shop")
    until(lambda: stored(b) == wanted, lambda: stored(b))
    b.delete("debug")
    write(wanted, "more")
    c.says("routed to debug wait in the spool")
    until(lambda: values(b, "errors") == wanted["errors"], c.log)
    b.create("debug")
    until(lambda: values(b, "debug") == wanted["debug"][1:], c.log)
    c.stop()


main()
