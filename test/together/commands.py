"""One run of a command.

A backup or restore of a seed's few records would end before anything else could happen. So strace
delays the first *steps* of a slow command: the requests that it sends. A trap of
World.traps springs on the first command that has made its number of steps."""

import collections
import re
import signal
import subprocess
import tempfile
import time

from kit import PATIENCE, here, text_of, write_file
from kit.process import environment
from ledger import Span

UNREACHABLE, NOT_FOUND, CONFLICT, PARTLY, UNHEALTHY = 3, 5, 6, 7, 8
WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]
SLOWLY = ["strace", "-Dfqq", "--seccomp-bpf", "--trace=sendto", "--signal=none",
          "--inject=sendto:delay_enter=40ms:when=6..65"]
ROUTINE = re.compile(r"files copied to|SCRAM users|^not restored: topic ids|: restored, offsets")

Trap = collections.namedtuple("Trap", "steps spring")


class Command:
    def __init__(self, w, words, is_slow=False, is_told=True, stdin=""):
        self.w, self.words, self.is_slow = w, list(map(str, words)), is_slow
        self.name = " ".join(self.words[:2])
        self.is_fragile = bool(getattr(w.event, "fragile", None))
        if is_told:
            w.tell(" ".join(word for word in self.words if word not in w.backup))
        with tempfile.TemporaryDirectory(dir=here()) as folder, Span() as self.span:
            self.run(folder, stdin)
            self.out, self.err = text_of(folder + "/out"), text_of(folder + "/err")
        if is_told:
            w.said.append((self.span, self.err))
        if is_told and (self.status or is_slow or self.err):
            w.tell(self.outcome())
        if self.status < 0 and self.status != -signal.SIGKILL:
            w.find(6, f"`{self.name}` crashes", [self.outcome()])
        w.demand_no_disaster()

    def run(self, folder, stdin):
        w, trace = self.w, write_file(folder + "/trace", "")
        command = [*WITH_PARENT, *[*SLOWLY, "-o", trace] * self.is_slow, w.program, *self.words]
        with open(folder + "/out", "w") as out, open(folder + "/err", "w") as err, w.lock:
            w.demand_no_disaster()
            self.process = subprocess.Popen(command, env=environment(w.env), text=True,
                                            stdin=subprocess.PIPE, stdout=out, stderr=err)
            w.commands.append(self)
        try:
            with self.process.stdin:
                self.process.stdin.write(stdin)
            while self.process.poll() is None:
                assert time.time() < self.span.began + 2 * PATIENCE, f"`{self.name}` hangs"
                if self.is_slow and w.traps:
                    self.spring_traps(text_of(trace).count("\n"))
                time.sleep(0.02)
        finally:
            self.process.kill()
            self.status = self.process.wait()
            w.commands.remove(self)

    def spring_traps(self, steps):
        with self.w.lock:
            due = [trap for trap in self.w.traps if trap.steps <= steps]
            self.w.traps[:] = [trap for trap in self.w.traps if trap not in due]
        for trap in due:
            trap.spring(self)

    def was_disturbed(self):
        is_overtaken = any(re.search(rf"offset \d+ of {topic}\b.* does not exist", self.err)
                           for topic in self.w.names(expires=True) if self.words[0] == "consume")
        return is_overtaken or self.status == -signal.SIGKILL or not self.w.was_calm(self.span)

    def only_lacks(self, words):
        """It is partial, and each of its errors has these words."""
        errors = [line for line in self.err.splitlines() if line.startswith("rollway:")]
        return self.status == PARTLY and errors and all(words in line for line in errors)

    def outcome(self):
        said = [line for line in self.err.splitlines() if not ROUTINE.search(line)]
        return f"status {self.status}: " + " | ".join(said).replace(here() + "/", "")
