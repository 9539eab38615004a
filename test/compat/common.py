"""What make.py and check.py share: the build that is looked at, brokers, commands, and what counts
as the same."""

import json
import lzma
import os
import re
import signal
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from ports import free_port  # noqa: E402

PYTHON = os.path.join(HERE, "..", "..", "python")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
Environment = dict[str, str]
Records = list[dict[str, Any]]


def read(path: str) -> str:
    with open(path, encoding="utf-8") as f:
        return f.read()


def read_bytes(path: str) -> bytes:
    with open(path, "rb") as f:
        return f.read()


def write(path: str, text: str) -> None:
    os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


class Build:
    """The build that is looked at, and beside it the folder of the release whose promises count."""

    def __init__(self, folder: str, release: str) -> None:
        self.folder, self.release = os.path.abspath(folder), os.path.join(HERE, release)
        self.rollway = os.path.join(self.folder, "rollway")
        self.include = os.path.join(HERE, "..", "..", "include")
        self.libs = [os.path.join(self.folder, "src", name) for name in ("lib", "logger")]
        self.more: Environment = {}  # variables for all that is started
        for what in (self.rollway, self.release):
            if not os.path.exists(what):
                raise SystemExit("%s: no such file" % what)

    def kept(self, *names: str) -> str:
        """A file of the release."""
        return os.path.join(self.release, *names)

    def load(self, name: str) -> Any:
        return json.loads(read(self.kept(name)))

    def lib_path(self) -> str:
        return ":".join(self.libs)

    def environment(self, work: str, **more: str) -> Environment:
        """Nothing of the user's, and the new program first in PATH."""
        bin_dir = os.path.join(work, ".bin")
        os.makedirs(bin_dir, exist_ok=True)
        link = os.path.join(bin_dir, "rollway")
        if not os.path.lexists(link):
            os.symlink(self.rollway, link)
        users = re.compile(r"ROLLWAY_|KAFKA_|XDG_|AWS_|(?i:.*_proxy$)")
        env = {k: v for k, v in os.environ.items() if not users.match(k)}
        env.update(
            PATH=bin_dir + ":" + env.get("PATH", "/usr/bin:/bin"),
            HOME=work,
            LC_ALL="C.UTF-8",
            TZ="UTC",
            COMPAT=HERE,
            XDG_STATE_HOME=os.path.join(work, "state"),
            XDG_RUNTIME_DIR=os.path.join(work, "run"),
            LD_LIBRARY_PATH=self.lib_path(),
            NO_COLOR="1",
        )
        for name in "XDG_RUNTIME_DIR", "XDG_STATE_HOME":  # else root's rings go to /dev/shm
            os.makedirs(env[name], exist_ok=True)
        env.update(self.more, **more)
        return env


class Port:
    """A port of our own on 127.0.0.1, where nobody answers, or (`listens`) somebody takes what
    comes, by UDP and TCP."""

    def __init__(self, listens: bool = False) -> None:
        number = free_port()
        self.tcp, self.udp = socket.socket(), socket.socket(type=socket.SOCK_DGRAM)
        self.tcp.bind(("127.0.0.1", number))
        if listens:
            self.udp.bind(("127.0.0.1", number))
            self.tcp.listen()
        self.port, self.address = str(number), "127.0.0.1:%d" % number

    def __enter__(self) -> "Port":
        return self

    def __exit__(self, *_: object) -> None:
        self.tcp.close()
        self.udp.close()


class Broker:
    """A broker over the folder `data`, on ports of its own; with `with`, killed at the end if it
    still runs."""

    def __init__(
        self, build: Build, work: str, data: str, *arguments: str, command: str = "dev"
    ) -> None:
        self.log = os.path.join(work, "broker.log")
        for _ in range(5):
            port, http = free_port(), free_port()
            self.address, self.http = "127.0.0.1:%d" % port, "http://127.0.0.1:%d" % http
            with open(self.log, "a", encoding="utf-8") as log:
                self.process = subprocess.Popen(
                    [
                        build.rollway,
                        command,
                        "--data",
                        data,
                        "--set",
                        "listeners=PLAINTEXT://" + self.address,
                        "--set",
                        "rollway.http.listen=127.0.0.1:%d" % http,
                        *arguments,
                    ],
                    stdout=log,
                    stderr=log,
                    stdin=subprocess.DEVNULL,
                    env=build.environment(work),
                )
            try:
                if self.ready():
                    return
            except BaseException:
                self.process.kill()
                raise
            self.process.kill()
            self.process.wait()
            if "in use" not in read(self.log):
                break
        raise RuntimeError("the broker does not start: " + read(self.log)[-600:])

    def ready(self) -> bool:
        for _ in range(3000):
            if self.process.poll() is not None:
                return False
            try:
                if self.get("/readyz")[0] == 200:
                    return True
            except OSError:
                pass
            time.sleep(0.01)
        return False

    def get(self, path: str, **headers: str) -> tuple[int, str, str]:
        return self.send("GET", path, None, headers)

    def send(
        self, method: str, path: str, body: bytes | None, headers: dict[str, str]
    ) -> tuple[int, str, str]:
        """(status, content type, text)"""
        request = urllib.request.Request(self.http + path, body, headers, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=60) as answer:
                text = answer.read().decode("utf-8", "replace")
                return answer.status, answer.headers.get("Content-Type", ""), text
        except urllib.error.HTTPError as e:
            return e.code, e.headers.get("Content-Type", ""), e.read().decode()

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        if self.process.poll() is None:
            self.process.send_signal(how)
        return self.process.wait(60)

    def __enter__(self) -> "Broker":
        return self

    def __exit__(self, *_: object) -> None:
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()


def run(
    command: str | list[str], env: Environment, cwd: str, seconds: int = 120
) -> tuple[int, str, str]:
    """(exit status, stdout, stderr) of a list, or of a line for bash."""
    try:
        p = subprocess.run(
            ["bash", "-c", command] if isinstance(command, str) else command,
            env=env,
            cwd=cwd,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=seconds,
            check=False,
        )
    except subprocess.TimeoutExpired:
        return -1, "", "no end after %d s" % seconds
    return p.returncode, p.stdout.decode("utf-8", "replace"), p.stderr.decode("utf-8", "replace")


def must(command: str | list[str], env: Environment, cwd: str) -> str:
    status, out, err = run(command, env, cwd)
    if status:
        raise RuntimeError(
            "%s: exit status %d: %s" % (command, status, (err or out).strip()[-400:])
        )
    return out


# ---- what must stay of outputs ----


def documents(text: str) -> list[Any]:
    """JSON documents, one after the other."""
    decoder, at, found = json.JSONDecoder(), 0, []
    text = text.strip()
    while at < len(text):
        value, at = decoder.raw_decode(text, at)
        found.append(value)
        while at < len(text) and text[at].isspace():
            at += 1
    return found


def fields(value: Any, name: str = "") -> set[str]:
    """The paths of all members, with their kind: brokers[].id number"""
    if isinstance(value, dict):
        return set().union(
            {name + " object"}, *(fields(v, name + "." + k) for k, v in value.items())
        )
    if isinstance(value, list):
        return set().union({name + " array"}, *(fields(v, name + "[]") for v in value))
    kind = (
        "null"
        if value is None
        else (
            "boolean"
            if isinstance(value, bool)
            else "number" if isinstance(value, (int, float)) else "string"
        )
    )
    return {name + " " + kind}


def seen(kind: str, status: int, out: str) -> dict[str, Any]:
    """What of a command's outcome is a promise."""
    if kind == "exact":
        return {"status": status, "out": out}
    if kind == "json":
        return {
            "status": status,
            "fields": sorted(set().union(*(fields(d) for d in documents(out)))),
        }
    if kind == "values":
        return {"status": status, "documents": documents(out)}
    if kind == "metrics":
        return {"status": status, "fields": sorted(metrics_in(out))}
    if kind == "table":
        return {"status": status, "columns": out.split("\n", 1)[0].split()}
    if kind == "plain":
        return {
            "status": status,
            "widths": sorted({line.count("\t") + 1 for line in out.splitlines()}),
        }
    return {"status": status}


def difference(old: dict[str, Any], new: dict[str, Any]) -> str:
    """'' when `new` keeps what `old` had. More fields and more columns behind the old ones are no
    fault."""
    if old["status"] != new["status"]:
        return "exit status %d, was %d" % (new["status"], old["status"])
    if "out" in old and old["out"] != new["out"]:
        return "prints %r, was %r" % (new["out"][:300], old["out"][:300])
    gone = [f for f in old.get("fields", []) if f not in new["fields"]]
    if gone:
        return "without: " + ", ".join(gone)
    if "columns" in old and new["columns"][: len(old["columns"])] != old["columns"]:
        return "columns %s, were %s" % (" ".join(new["columns"]), " ".join(old["columns"]))
    if "widths" in old and (not new["widths"] or min(new["widths"]) < min(old["widths"])):
        return "columns %s, were %s" % (new["widths"], old["widths"])
    return ""


def unlike(old: Any, new: Any, where: str = "") -> str:
    """'' or the first difference of two values of JSON."""
    if isinstance(old, dict) and isinstance(new, dict):
        pairs = [(old.get(k, "nothing"), new.get(k, "nothing"), f"{k}: ") for k in [*old, *new]]
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new) > 3:
        pairs = [(a, b, f"[{i}] ") for i, (a, b) in enumerate(zip(old, new))]
    elif old == new:
        return ""
    else:
        now, then = (json.dumps(v, ensure_ascii=False) for v in (new, old))
        return "%s%.250s, expected %.250s" % (where, now, then)
    return next(filter(None, (unlike(a, b, where + name) for a, b, name in pairs)), "")


def commands(build: Build, part: str, name: str = "commands.txt") -> Iterator[tuple[str, str]]:
    """(kind, command) of each line of such a list"""
    for line in read(build.kept(part, name)).splitlines():
        if line and not line.startswith("#"):
            kind, command = line.split(None, 1)
            yield kind, command


def record(r: dict[str, Any]) -> dict[str, Any]:
    """A record of any of our JSON forms, so that they can be compared."""
    return {k: r.get(k) for k in ("offset", "timestamp", "key", "value", "headers")}


def exported(build: Build, log: str, env: Environment) -> Records:
    """The records of a log folder."""
    return [
        record(r)
        for r in documents(
            must([build.rollway, "log", "export", "-f", "json", log], env, os.path.dirname(log))
        )
    ]


def logs_in(folder: str) -> list[str]:
    return sorted(
        d for d in os.listdir(folder) if re.search(r"-\d+$", d) and d != "__cluster_metadata-0"
    )


def metrics_in(text: str) -> set[str]:
    """name{labels} of all samples, and the types"""
    names = set()
    for line in text.splitlines():
        m = re.match(r"# TYPE (\S+) (\S+)", line)
        if m:
            names.add("%s %s" % m.groups())
            continue
        m = re.match(r"([a-zA-Z_:][\w:]*)(?:\{(.*)\})? \S", line)
        if m:
            names.add(
                "%s{%s}" % (m[1], ",".join(sorted(re.findall(r'([a-zA-Z_]\w*)="', m[2] or ""))))
            )
    return names


def pack(build: Build, name: str, folder: str, part: str = "data") -> None:
    """An archive without names of users and, by tar's sparse files, without holes."""
    command = (
        "tar --sparse --sort=name --owner=0 --group=0 --numeric-owner -C '%s' -c . | xz -9e >'%s'"
    )
    subprocess.run(command % (folder, build.kept(part, name + ".tar.xz")), shell=True, check=True)


def unpack(build: Build, name: str, work: str, part: str = "data") -> str:
    folder = os.path.join(work, name)
    os.makedirs(folder)
    archive = lzma.decompress(read_bytes(build.kept(part, name + ".tar.xz")))
    subprocess.run(["tar", "-xpf", "-", "--no-same-owner", "-C", folder], input=archive, check=True)
    return folder
