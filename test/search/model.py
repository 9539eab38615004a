"""Random records, and random filters as (text of the query, the same as a Python predicate)."""

import json
import operator
import re

LEVELS = ["trace", "debug", "info", "warn", "error", "critical", "fatal"]
WORDS = ["timeout", "Timeout", "timeouts", "refused", "cafe", "db", "7", "42", "snake_case", "ok"]
RARE = ["Größe", "连接超时", "ошибка", "“quoted”", "/api/v1/users", "a.b-c", "🙂", "x" * 70 + "tail",
        "ÜBER", "darüber", "ber", "Ошибками", "ΟΔΌΣ", "οδός", "接timeoutエラー",
        "Я" * 40 + "z", "1.2.3.4é"]
LETTER = "[0-9A-Za-z_À-ÿΆ-ώА-я]"
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


def word(rng):
    if rng.random() < 0.7:
        return rng.choice(RARE if rng.random() < 0.01 else WORDS)
    digits = rng.choice([17, 32] if rng.random() < 0.005 else [3, 5, 8, 15, 16])
    return rng.choice([
        "%0*x" % (digits, rng.getrandbits(4 * digits)),
        "%0*X" % (digits, rng.getrandbits(4 * digits)),
        "request_id_%d" % rng.randrange(10**6),
        ".".join(str(rng.randrange(270)) for _ in range(rng.choice([4, 4, 5]))),
    ])


class Record:
    def __init__(self, rng, time, host, levels):
        self.time, self.place, level = time, None, rng.choice(levels)
        self.key = word(rng) if rng.random() < 0.1 else None
        self.headers = {"host": host} if host else {}
        self.fields = dict(self.headers, level=level)
        if rng.random() < 0.1:
            self.headers["meta.trace"] = self.fields["trace"] = word(rng)
        if rng.random() < 0.3:
            self.headers["meta.http_route"] = self.fields["http.route"] = word(rng)
        if host == "db":
            self.headers["service_name"] = self.fields["service.name"] = "cart"
        words, form = [word(rng) for _ in range(rng.randint(2, 12))], rng.random()
        msg, took, user = " ".join(words), rng.randrange(1000), "u%d" % rng.randrange(3000)
        status = rng.choice([200, 200, 500 if host == "db" else 404])
        wrapped = []
        if form < 0.5:
            msg = "\n".join(words) if form < 0.02 else msg
            members = {"level": level.upper(), "msg": msg, "took": took, "req": {"user": user}}
            members["status"] = status
            self.line = json.dumps(members, ensure_ascii=form < 0.4)
            self.line = self.line.replace("/", "\\/") if form > 0.3 else self.line
            plain = json.dumps(members, ensure_ascii=False).replace("\\n", "\n")
            self.fields["req"] = json.dumps(members["req"])
            if form < 0.01 or 0.28 < form < 0.33:
                wrapped = ['{"log": "%s"}' % text for text in (self.line, plain)]
                self.line = json.dumps({"log": self.line})
        elif form < 0.7:
            plain = self.line = f'lvl={level} msg="{msg}" took={took} req.user={user}'
            if form < 0.53:
                self.line = re.sub(r"([\w.]+)=", "\x1b[36m\\1\x1b[0m=", plain)
            self.headers["meta.status"] = str(status)
        elif form < 0.9:
            plain = f"[{level}] {msg}"
            self.line = f"[{level}] \x1b[31m{msg}\x1b[0m" if form < 0.72 else plain
        else:
            plain = self.line = msg
            self.fields["level"] = "unknown"
        if form < 0.7:
            self.fields.update({"msg": msg, "took": str(took), "req.user": user})
            self.fields["status"] = str(status)
        self.plain = plain
        texts = {self.line, plain, *wrapped, self.key or "", *self.headers.values()}
        self.texts = "\0".join(texts)

    def get(self, field):
        return self.fields.get(field, "") if field else self.texts


def by_pattern(field, pattern, flags=0):
    find = re.compile(pattern, flags | re.ASCII).search
    return lambda r: find(r.get(field)) is not None


def text_filter(rng, sample):
    field = rng.choice(["", "", "", "msg", "req.user", "host", "trace", "req", "http.route"])
    value = (sample.get(field) if field else sample.key or sample.plain) or "absent"
    name = field and field + ":"
    if field and rng.random() < 0.3:
        return f"{name}={json.dumps(value)}", lambda r: r.get(field) == value
    words = value.split(" ")
    first = rng.randrange(len(words))
    text = " ".join(words[first:first + rng.choice([1, 1, 2, 3])])
    left, right = (rng.choice(["", "", "*"]) for _ in range(2))
    text = text[rng.randrange(len(text)) if left else 0:]
    text = text[:rng.randint(1, len(text))] if right else text
    text = text.swapcase() if rng.random() < 0.2 else text
    edge = f"(?:(?<!{LETTER})|(?!{LETTER}))"
    pattern = ("" if left else edge) + re.escape(text) + ("" if right else edge)
    exact, lower = re.compile(pattern, re.I).search, text.casefold()
    return (name + left + json.dumps(text) + right,
            lambda r: lower in r.get(field).casefold() and bool(exact(r.get(field))))


def regex_filter(rng, sample):
    a, b = (re.escape(rng.choice(sample.plain.split())) for _ in range(2))
    pattern = rng.choice([
        f"{a}|{b}", f"{a} (?:{b} )?", f"({a}|zzz) [a-z]+", f"{a}z*", f"{a}z{{0,2}} \\w",
        f"(?:zzz|){a}", f"{a}(?! ok)", f"[]zzz]?{a}", f"(zzz)*{a}+", f"\\x20{a}",
    ])
    return f"~`{pattern}`", by_pattern("", pattern)


def leaf(rng, sample):
    sign, holds = rng.choice(sorted(ORDERS.items()))
    n, rank, host = rng.randrange(1000), rng.randrange(7), sample.get("host")
    levels = {name for i, name in enumerate(LEVELS) if holds(i, rank)}
    users = [f"u{n + i}" for i in range(20)]
    if rng.random() < 0.55:
        return rng.choice([text_filter] * 4 + [regex_filter])(rng, sample)
    return rng.choice([
        (f"took:{sign}{n}", lambda r: r.get("took") != "" and holds(int(r.get("took")), n)),
        (f"level:{sign}{LEVELS[rank]}", lambda r: r.get("level") in levels),
        (f"_time:{sign}{sample.time}", lambda r: holds(r.time, sample.time)),
        (f"_offset:{sign}{sample.place[2]}", lambda r: holds(r.place[2], sample.place[2])),
        (f"topic:{sample.place[0]}", lambda r: r.place[0] == sample.place[0]),
        (f'host:="{host}"', lambda r: r.get("host") == host),
        (f"req.user:in({','.join(users)})", lambda r: r.get("req.user") in users),
        (f"status:{sign}404", lambda r: r.get("status") != "" and holds(int(r.get("status")), 404)),
        ("req:*", lambda r: r.get("req") != ""),
        ("service.name:(cart OR logs)", lambda r: r.get("service.name") != ""),
        ("trace:*", lambda r: r.get("trace") != ""),
        ("timeout", by_pattern("", r"\btimeout\b", re.I)),
        ("*", lambda r: True),
    ])


def random_filter(rng, sample, depth=2):
    if depth == 0 or rng.random() < 0.55:
        return leaf(rng, sample)
    (a, f), (b, g) = (random_filter(rng, sample, depth - 1) for _ in range(2))
    return rng.choice([
        (f"({a} {b})", lambda r: f(r) and g(r)),
        (f"({a} AND -{b})", lambda r: f(r) and not g(r)),
        (f"({a} OR {b})", lambda r: f(r) or g(r)),
        (f"(NOT {a})", lambda r: not f(r)),
    ])
