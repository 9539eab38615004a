"""The part `stories`: each NAME.txt tells how a folder came about, and what is done with it
afterwards. One step a line:

    broker SETTINGS...  starts a broker over ./data. BUCKET stands for the settings of the bucket in
                        ./store, RECEIVER for a URL whose posts go to ./posts
    kill, stop          end it
    source SETTINGS...  starts the broker of another cluster over ./source, at $SOURCE and
                        $SOURCE_URL. It is killed at `keep`, and at the end
    run COMMAND         must succeed
    soon COMMAND        is repeated until it does
    keep                make.py packs the folder here, and check.py begins here
    KIND COMMAND        as in cli/commands.txt. The kind `values` keeps every member of JSON with
                        its value, and allows more members
"""

import contextlib
import glob
import http.server
import json
import os
import signal
import threading
import time

import bucket
import common as c
import parts
import state
import web
import wire

SETTINGS = (
    "rollway.shards=1",
    "offsets.topic.num.partitions=2",
    "log.retention.ms=-1",
    "group.initial.rebalance.delay.ms=0",
)


def names(build):
    paths = glob.glob(build.kept("stories", "*.txt"))
    return sorted(os.path.basename(path).removesuffix(".txt") for path in paths)


def halves(build, name):
    """The steps before `keep`, and those behind it, as [kind, rest]."""
    lines = c.read(build.kept("stories", name + ".txt")).splitlines()
    steps = [(line.split(None, 1) + [""])[:2] for line in lines if line and line[0] != "#"]
    at = steps.index(["keep", ""])
    return steps[:at], steps[at + 1:]


@contextlib.contextmanager
def receiver(path):
    class Posts(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            with open(path, "a", encoding="utf-8") as f:
                f.write(json.dumps({"path": self.path, "body": body}) + "\n")
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Posts) as server:
        threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
        try:
            yield "http://127.0.0.1:%d" % server.server_port
        finally:
            server.shutdown()


def soon(command, env, folder):
    wire.until(lambda: c.run(command, env, folder)[0] == 0 or time.sleep(0.1), command)


def play(build, work, folder, steps):
    """(kind, command, outcome) of the steps that have one"""
    with contextlib.ExitStack() as stack:
        away = stack.enter_context(c.Port())
        url = stack.enter_context(receiver(folder + "/posts"))
        cold = " ".join("%s=%s" % s for s in stack.enter_context(bucket.served(folder)).items())
        nobody = {"ROLLWAY_BROKERS": away.address, "ROLLWAY_URL": "http://" + away.address}
        env = build.environment(work, AWAY=away.address, STORIES=build.kept("stories"), **nobody)
        env.update(PYTHONPATH=c.PYTHON, PYTHONDONTWRITEBYTECODE="1")
        for kind, line in steps:
            if "$FREE" in line:
                env["FREE"] = "127.0.0.1:%d" % c.free_port()
            if kind == "broker":
                own = line.replace("RECEIVER", url).replace("BUCKET", cold).split()
                words = ["--set=" + setting for setting in (*SETTINGS, *own)]
                broker = stack.enter_context(c.Broker(build, work, folder + "/data", *words))
                env.update(ROLLWAY_BROKERS=broker.address, ROLLWAY_URL=broker.http)
            elif kind == "source":
                words = ["--set=" + setting for setting in (*SETTINGS, *line.split())]
                source = stack.enter_context(c.Broker(build, work, folder + "/source", *words))
                env.update(SOURCE=source.address, SOURCE_URL=source.http)
            elif kind == "kill":
                broker.stop(signal.SIGKILL)
                env.update(nobody)
            elif kind == "stop":
                wire.fine(broker.stop(), "the broker's end")
                env.update(nobody)
            elif kind == "run":
                c.must("set -e; " + line, env, folder)
            elif kind == "soon":
                soon(line, env, folder)
            else:
                yield kind, line, parts.outcome(kind, line, env, folder)


def afterwards(build, work, name, when):
    state.set_calendar(build, work, when + 60)
    return play(build, work, c.unpack(build, name, work, "stories"), halves(build, name)[1])


def make(build, work, save):
    for name in names(build):
        folder = os.path.join(work, "made", name)
        os.makedirs(folder)
        list(play(build, work, folder, halves(build, name)[0]))
        c.pack(build, name, folder, "stories")
        when = int(time.time())
        outcomes = parts.recorded(afterwards(build, work, name, when))
        save(build, "stories/%s.json" % name, {"written at": when, "outcomes": outcomes})
        state.reset_calendar(build)


def fault(old, new):
    found = c.difference(old, new)
    if not found and not web.within(old.get("documents"), new.get("documents")):
        found = c.unlike(old["documents"], new.get("documents"))
    return found and "%s; %s" % (found, new["err"])


def check(build, work, name, attempt):
    facts = build.load("stories/%s.json" % name)
    for kind, command, new in afterwards(build, work, name, facts["written at"]):
        attempt("%s, %s: %s" % (name, kind, command[:150]), fault, facts["outcomes"][command], new)
