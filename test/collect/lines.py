"""What becomes of a collected file's bytes, and their labels: lines.py ROLLWAY"""

import datetime
import gzip
import itertools
import json
import os
import random
import shutil
import socket

from kit import here, main, same, scenario, until
from kit.collector import Collector, append
from kit.logs import Web

broker, topics = Web(), itertools.count()
LOG = "logs/app.log"
DAY = (datetime.date.today() - datetime.timedelta(3)).isoformat()
POD = "pods/shop_web-7d9_0b1c2d3e-1111-2222-3333-444455556666/app/"


def collector(*words, **how):
    return Collector(broker, *(words or [here("logs")]), topic=f"t{next(topics)}", **how)


def cri(text, tag="F", stream="stdout"):
    return f"{DAY}T06:32:30.000000001Z {stream} {tag} {text}"


def docker(text):
    return json.dumps(
        {"log": text, "stream": "stdout", "time": DAY + "T06:32:30Z"}, separators=(",", ":")
    )


def fields(c, *names):
    return [tuple(r["fields"].get(name) for name in names) for r in broker.records(c.topic)]


@scenario("times, levels and traces are those of an import, wherever the collector was stopped")
def _():
    samples = {
        "java": [
            f"{DAY} 06:32:30,123 ERROR failed",
            "java.io.IOException: full",
            "\tat a.B.c(B.java:7)",
            f"{DAY} 06:32:31,000 INFO fine",
        ],
        "json": [json.dumps({"time": f"{DAY}T06:32:3{i}Z", "level": "warn"}) for i in range(2)],
        "cri": [cri("ERROR boom"), cri("Traceback (most recent call last):"), cri("  File a.py")],
        "w3c": ["#Fields: date time cs-method sc-status", f"{DAY} 06:32:30 GET 503"],
    }
    c = collector(start=False)
    for name, lines in samples.items():
        broker.send("imported", "\n".join(lines).encode())
        for line in lines:
            append(f"logs/{name}.log", [line])
            c.once()

    def meaning(topic):
        records = [r for r in broker.records(topic) if r["line"][0] != "#"]
        return [(r["line"], r["time"], r.get("level"), r["fields"].get("status")) for r in records]

    same(meaning("imported"), meaning(c.topic))
    same("error", meaning(c.topic)[2][2])
    same((socket.gethostname(), here("logs/java.log")), fields(c, "host", "filename")[0])
    same(12, len(broker.search(f"host:{socket.gethostname()}")) + 1)  # without naming the topic


@scenario("encodings and line ends read like clean ones, also when they come byte by byte")
def _():
    lines = ["Grüße aus Köln", "café fermé", "last"]
    text = "\n".join(lines) + "\n"
    forms = {
        "bom": text.encode("utf-8-sig"),
        "crlf": text.replace("\n", "\r\n\r\n").encode(),
        "cr": text.replace("\n", "\r").encode(),
        "latin": text.encode("cp1252"),
        "mixed": (lines[0] + "\n").encode() + "\n".join(lines[1:] + [""]).encode("cp1252"),
        "utf16": text.replace("\n", "\r\n").encode("utf-16"),
        "utf16be": text.encode("utf-16-be"),
    }
    c, seen = collector(), 0

    def has_seen_all():
        for name in forms:  # a file that is quiet is judged by the few bytes that it has
            os.utime(here(f"logs/slow-{name}.log"))
        return c.count() and c.stored().count("seen") == seen

    for name, data in forms.items():
        append(f"logs/whole-{name}.log", data)
    for at in range(max(map(len, forms.values()))):
        for name, data in forms.items():
            append(f"logs/slow-{name}.log", data[at:][:1])
        if at % 7 == 2:
            append(LOG, ["seen"])
            seen += 1
            until(has_seen_all, c.log)
    c.has_stored(lines * 2 * len(forms) + ["seen"] * seen, in_order=False)


@scenario("an unfinished line waits for its end through a kill, and a last one is taken by --exit")
def _():
    append(LOG, b"whole\nhal")
    c = collector()
    c.reaches(1)
    c.kill()
    same(3, c.status()["logs"][0]["behind_bytes"])
    append(LOG, b"f\nlast")
    os.utime(here(LOG), (0, 0))
    c.has_stored(["whole", "half", "last"])


@scenario("a pod's pieces are joined across a kill, another stream's line and a rotation")
def _():
    append(POD + "0.log", [cri("first"), cri("one ", "P"), cri("between", stream="stderr")])
    c = collector(here("pods"), "--label", "host=node-1", "-l", "env=prod")

    def is_at_the_piece():
        os.utime(here(POD + "0.log"))  # a piece waits only while its file changes
        rest = os.path.getsize(here(POD + "0.log")) - len(cri("first\n"))
        return (
            os.path.exists(c.data + "/positions") and c.status()["logs"][0]["behind_bytes"] == rest
        )

    until(is_at_the_piece, c.log)
    c.kill()
    append(POD + "0.log", [cri("two ", "P")])
    os.rename(here(POD + "0.log"), here(POD + "0.log.20261123-063230"))
    append(POD + "0.log", [cri("three"), cri("after")])
    c.has_stored(
        [cri("first"), cri("between", stream="stderr"), cri("one two three"), cri("after")]
    )
    wanted = ("shop", "web-7d9", "app", here(POD + "0.log"), "node-1", "prod")
    same([wanted] * 4, fields(c, "namespace", "pod", "container", "filename", "host", "env"))


@scenario("a piece whose rest never comes is stored as it is")
def _():
    append(POD + "0.log", [cri("alone", "P")])
    os.utime(here(POD + "0.log"), (0, 0))
    collector(here("pods")).has_stored([cri("alone", "P")])


@scenario("Docker's folder gives the container's name, its rotated files, and nothing else")
def _():
    log = "containers/{0}/{0}-json.log".format("3a" * 32)
    labels = {"com.docker.compose.service": "web", "com.docker.compose.project": "shop"}
    config = {"Name": "/shop-web-1", "Config": {"Env": ["PASSWORD=x"], "Labels": labels}}
    for name in (
        "config.v2.json",
        "hosts",
        "mounts/secrets/key.log",
        os.path.basename(log) + ".1.tmp",
    ):
        append(os.path.dirname(log) + "/" + name, [json.dumps(config)])
    for number, texts in ((3, ["first\n", "a" * 16384]), (2, ["b" * 16384])):
        append(
            f"{log}.{number}.gz", gzip.compress("".join(docker(t) + "\n" for t in texts).encode())
        )
    append(log + ".1", [docker("c\n")])
    append(log, [docker("last\n")])
    c = collector(here("containers"))
    c.has_stored([docker(t) for t in ("first\n", "a" * 16384 + "b" * 16384 + "c\n", "last\n")])
    same(
        [("shop-web-1", "web", "shop")] * 3,
        fields(c, "container", "compose_service", "compose_project"),
    )


@scenario("a container whose driver writes no JSON file is named")
def _():
    for digit, driver in (("1", "local"), ("2", "json-file"), ("3", "none")):
        config = {"LogConfig": {"Type": driver}}
        append(f"logs/{digit * 64}/hostconfig.json", [json.dumps(config)])
    append(LOG, ["fine"])
    [said] = [s for s in collector(start=False).once(status=7).splitlines() if "container" in s]
    assert "1" * 12 in said and "driver local" in said, said


@scenario("a log whose first line looks binary is read when text follows")
def _():
    wanted, c = ["bad request: " + "\x16\3\1" * 100], collector(start=False)
    append(LOG, wanted)
    assert "it is binary" in c.once(status=7)
    wanted += [f"request {i} is fine" for i in range(20)]
    append(LOG, wanted[1:])
    c.has_stored(wanted)


@scenario("FIX messages are text, --text overrides an earlier rejection, and tar stays unread")
def _():
    fix, odd = ["8=FIX.4.4\x019=5\x0135=0\x0110=163\x01"] * 99, ["a\2b\3c\2d\3e"] * 999
    append("logs/fix.log", fix)
    append("logs/odd.log", odd)
    shutil.copy(shutil.make_archive(here("old"), "gztar", here("logs"), "fix.log"), here("logs"))
    shutil.copy(here("old.tar.gz"), here("logs/older.tgz"))
    c = collector(start=False)
    said = c.once(status=7)
    assert "specify it with --text" in said and "old.tar.gz is not read: it is binary (an " in said
    c.has_stored(fix)
    c.words += ["--text", "*"]
    c.has_stored(fix + odd)


@scenario("a binary, a damaged and an endless file are each named once, and stop no other")
def _():
    noise = random.Random(1).randbytes
    append("logs/core.log", noise(5000))
    append("logs/wtmp", (b"\2\0\0\0\0\0\0\0~" + bytes(35) + b"reboot" + bytes(334)) * 4)
    append("logs/wide.log", "text\n".encode("utf-32"))
    append("logs/cut.log.1.gz", gzip.compress(b"saved\n")[:-4])
    os.utime(here("logs/cut.log.1.gz"), (0, 0))
    endless = "é" * 2_000_000
    append("logs/endless.log", endless.encode())
    c = collector()
    c.says("endless.log has a line that is too long")
    append("logs/core.log", noise(5000))
    append("logs/endless.log", [""])
    append(LOG, ["fine"])
    causes = {
        "core.log is not read: it is binary",
        "wtmp is not read: it is binary",
        "it is UTF-32",
        "cut.log.1.gz is corrupt",
    }
    for words in causes:
        c.says(words)
    c.stop()
    c.once()
    same(6, len(c.log().splitlines()), c.log())
    got = c.stored()
    same(["fine", "saved"], sorted(line for line in got if line[0] != "é"))
    assert "".join(line for line in got if line[0] == "é") == endless
    problems = {os.path.basename(log["filename"]): log["problem"] for log in c.status()["logs"]}
    same(("it is binary", None), (problems["core.log"], problems["app.log"]))


@scenario("wrong options are refused with their cause")
def _():
    broker.create("compacted", cleanup_policy="compact")
    for status, said, words in (
        (2, "nothing to collect", []),
        (2, "rollway pipe -", ["-"]),
        (2, "--topic", ["x", "--topic", "a/b"]),
        (2, "--label must look like", ["x", "--label", "env"]),
        (2, "--time-zone", ["x", "--time-zone", "Mars/Olympus"]),
        (2, "at least 4MiB", ["x", "--spool-size", "1"]),
        (2, "--metrics must look like", ["x", "--metrics", "9645"]),
        (2, "--status takes only", ["x", "--status"]),
        (5, "no collector has run", ["--status", "--topic", "other"]),
        (1, "is compacted", [here("x"), "--topic", "compacted"]),
        (1, "cannot be written", [here("x"), "--state", "/dev/null/x"]),
    ):
        told = broker.rollway("collect", *words, status=status, env={"XDG_STATE_HOME": here()})
        assert said in told, told


main(shared=True)
