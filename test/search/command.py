#!/usr/bin/env python3
"""rollway search, and lines and queries as people bring them: command.py ROLLWAY. Speaks TAP."""

import contextlib
import json
import os
import pty
import signal
import subprocess

from kit import adopt, batch, main, options, same, scenario
from kit.process import environment
from searching import patiently, restart, search, start, wait_for_index, write

# A line, and queries that find it and no other.
LINES = {
    r'{"log":"{\"level\":\"warn\",\"msg\":\"a\\ndisk\"}\n","stream":"stderr"}':
        ["level:warning stream:stderr", "msg:disk"],
    '2026-01-02T03:04:05.678Z stdout F {"level":50,"pod":"cri"}': ["level:error pod:cri"],
    "<11>1 2026-01-02T03:04:05Z box sshd 7 - - Failed password":
        ["service_name:sshd level:err facility:user", '"failed PASSWORD"'],
    "E0102 03:04:05.000 1 main.go:12] leader lost": ["level:error leader", '"main.go:12"'],
    "\x1b[31mFATAL\x1b[0m coloured": ["level:fatal", "fatal", '"fatal coloured"'],
    '\ufeff{"bom":"yes","severity":"DEBUG"}\r': ["bom:=yes level:debug"],
    r'{"city":"M\u00fcnchen","url":"http:\/\/x.test\/a"}': ["München", "http://x.test/a"],
    r"cannot open C:\temp\new.txt: file not found": [r"C:\temp\new.txt", "temp", "file not found"],
    "数据库连接timeout错误": ["连接", "timeout"],
    '10.1.2.3 - "GET /a/b?c=d HTTP/1.1" 200': ["10.1.2.3", "/a/b?c=d level:unknown"],
    "from 10.1.2.34:80 at 12:30:01": ["10.1.2.34", "12:30:01", "*.1.2.34*"],
    "trace 4BF92F3577B34DA6A3CE929D0E0E4736": ["4bf92f35*", "*0e0e4736"],
    "job 123e4567-e89b-12d3-a456-426614174000": ["123e4567-e89b-12d3-a456-426614174000"],
    "java.lang.NullPointerException: in std::vector --force":
        ["*exception", "NullPointerException: in", "std::vector", "--force"],
    '{"id":9007199254740993}': ["id:>9007199254740992"],
    "copied size=3MiB, took=1m30s": ["took:>89s size:>3MB", "took:(>1m <=90000ms)"],
    '{"user name":"o\'neil","tags":["red","big"]}': ['"user name":o\'neil', "tags:(red OR no)"],
    '{"cut":"off","level":"crit","msg":"no en': ["cut:off level:critical"],
    "03-17 16:13:38.811  1702  2395 W Window: no focus": ["level:warn focus"],
    "2016-09-28 04:30:30, Info   CBS   Warning: package": ["level:info package"],
    "connect to localhost:9092 failed": ['"localhost:9092"'],
}

MISTAKES = {
    'é "open': "character 3: this quote is not closed",
    "(a OR b": "character 1: this bracket is not closed",
    "a)": "was not opened",
    "a OR": "expected a word",
    "a*b": "may only begin or end",
    "level:>=loud": "expected a level",
    "took:>fast": "expected a number",
    "_time:15": "expected a period",
    '~"(a"': "bad regular expression",
    "_time:[now, now-1h)": "ends before it begins",
    'a |= "b"': "this is LogQL",
    "a | grep b": "expected stats",
    "| limit 5 | count": "can not follow",
    "| count by a | sort by b": "no column",
    "| stats rate()": "needs a period",
    "(" * 5000: "at most 20 deep",
}


def follow(b, *words, **pipes):
    command, env = [options.program, "search", "--timeout=4m", *words], environment(b.aim())
    return adopt(subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True, **pipes))


def on_terminal(b, *words):
    ours, theirs = pty.openpty()
    shown = b""
    command = [options.program, "search", *words]
    with subprocess.Popen(command, env=environment(b.aim()), stdout=theirs, stderr=theirs):
        os.close(theirs)
        with contextlib.suppress(OSError):
            while more := os.read(ours, 65536):
                shown += more
    os.close(ours)
    return shown.decode()


@scenario("odd lines are found as people ask for them, with and without the index")
def _():
    with start() as b:
        write(b, "logs", list(LINES) + ["filler " * 20] * 3000)
        wait_for_index(b)
        for line, queries in LINES.items():
            for query in queries:
                for how in {}, {"no_index": 1}:
                    found = [r["line"].rstrip("\r") for r in search(b, query, **how)[0]]
                    same([line.rstrip("\r")], found, query)
        for query, words in MISTAKES.items():
            said = b.rollway("search", query, status=2)
            assert words in said, said


@scenario("options and forms of output")
def _():
    def out(*words):
        return b.rollway("search", *words).splitlines()

    with start() as b:
        write(b, "logs", [f"n={i} odd={i % 2}" for i in range(200)])
        write(b, "other", ["=1+1 ERROR \x1b]0;title\x07\x1b[32mgreen"])
        same(["n=199 odd=1", "n=197 odd=1"], out("odd:1", "-n2"))
        same(["n=0 odd=0"], out("-r", "-n1"))
        same(["200"], out("-c", "-t", "logs", "--since", "1h"))
        same(["0"], out("-c", "--until", "1h"))
        same("4 5 6 7 8 -- 19 20 21".split(), out("n:(5 OR 7 OR 20) | fields n", "-r", "-C1"))
        same("7 6 5 4 3".split(), out("n:(5 OR 6) | fields n", "-B2", "-A1"))
        same(["1\t100", "0\t99"], out("n:* | stats avg(n) as a by odd | sort a desc", "--plain"))
        same(["odd", "count", "1", "100"], " ".join(out("n:>0 | top 1 odd")).split())
        same(["50\t99"], out("n:<=100 | stats median(n), p99(n)", "--plain"))
        assert "T18:30:00" in out("| count by _time:1d offset 5h30m", "--plain")[0]
        same([7], [json.loads(line)["offset"] for line in out("n:7", "--json")])
        assert "\"'=1+1" in out("green", "--csv")[1]
        shown = on_terminal(b, "green", "--color=always", "--explain")
        assert "\\x1b]0;title\\x07\x1b[1;31mgreen" in shown and 'words:    "green"' in shown, shown
        shown = on_terminal(b, "odd", "--color=never")
        assert shown.count("logs-0@") == 100 and "-n 0 prints all" in shown, shown
        assert "specify others with -t" in on_terminal(b, "nowhere")
        assert "does not exist" in on_terminal(b, "-t", "typo")
        restart(b, signal.SIGTERM, "rollway.http.search=off")
        assert "rollway.http.search" in b.rollway("search", status=4)
        b.stop()
        assert "--url" in b.rollway("search", status=3)


@scenario("an empty answer is a success, with advice beside it; --follow waits")
def _():
    with start() as b:
        write(b, "logs", ["status=200"])
        for flag in ("--count", "--csv", "--json", "--csv --count"):
            asked = follow(b, *flag.split(), "@level:error", stderr=subprocess.STDOUT)
            assert "a field has no @" in asked.stdout.read(), flag
            same(0, asked.wait())
            asked = follow(b, *flag.split(), "200 OR user is null", stderr=subprocess.STDOUT)
            same((1, 0), (asked.stdout.read().count("write user:*"), asked.wait()), flag)
        follower = follow(b, "-f", "status IN (500, 502)", stderr=subprocess.STDOUT)
        assert "write status:in(" in follower.stdout.readline()
        write(b, "logs", ["status IN (500, 502)"])
        same("status IN (500, 502)\n", follower.stdout.readline())


@scenario("--follow goes on over a stop and a kill, and into new topics, without gap or repeat")
def _():
    def expect(lines):
        same(lines, [follower.stdout.readline().rstrip() for _ in lines])

    with start() as b:
        write(b, "logs", ["hit old", "hit a", "miss", "hit b"])
        follower = follow(b, "-qf", "-n2", "hit")
        expect(["hit a", "hit b"])
        for topic, how in ("logs", signal.SIGTERM), ("new-logs", signal.SIGKILL):
            lines = [f"hit {topic} {i}" for i in range(5000)]
            write(b, topic, lines[:2500] + ["miss"])
            restart(b, how)
            write(b, topic, lines[2500:])
            expect(lines)
        follower.send_signal(signal.SIGINT)
        same(("", 130), (follower.stdout.read(), follower.wait()))
        patiently(lambda: b.sample("rollway_search_running") == 0, "the broker has stopped too")


@scenario("into a pipe go the same lines and fields as in JSON, however they are cut on the way")
def _():
    values = [b"plain", b"", None, b"ends\n", b"two\r\nlines\n\n", b"\x1e\0\0\0\1x",
              b"bad \xff\xe2\x82", b'{"type":"end"}', b"a=1 b=\x1b[1m2",
              b'{"a":"x\\ty\\u0000\\u0085\xff","b":{"c":[1,2]}}',
              b'{"a":"%s","b":7}' % (b"long " * 60000)] + [b'{"a":%d}' % i for i in range(20000)]
    escapes = {c: "\\x%02x" % c for c in [*range(32), 127]} | {9: "\\t", 0x85: "\\xc2\\x85"}
    with start() as b:
        b.create("t", rollway_search="on", retention_ms=-1)
        same("NONE", b.produce("t", 0, batch(values))[0])

        def printed(*words):
            return b.rollway("search", "-t", "t", *words, stdin=b"").decode()

        records = search(b, "*", topic="t")[0]
        assert len(records) > 20000
        same("".join(r["line"].removesuffix("\n") + "\n" for r in records), printed("*"))
        heads = ["%(time)s -     t-0@%(offset)d " % r for r in records[:20000]]
        same([head + r["line"] for head, r in zip(heads, records)],
             printed("--long", "-n", 20000, "*").splitlines())
        query = "* | fields a, missing, b.c, _offset, _time"
        rows = (r["fields"].values() for r in search(b, query, topic="t")[0])
        same("".join("\t".join((v or "").translate(escapes) for v in row) + "\n" for row in rows),
             printed(query))


main()
