"""Processes that write one log with shared=True, while they are killed, paused and forked."""

from __future__ import annotations

import itertools
import multiprocessing
import os
import random
import signal
import threading
import time
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any, Callable
from unittest import TestCase

import rollway
from kit import PATIENCE, main, same, scenario, until
from rollway import Log

raises = TestCase().assertRaisesRegex
processes = multiprocessing.get_context("fork")


def start(work: Callable[..., object], *arguments: object) -> BaseProcess:
    process = processes.Process(target=work, args=arguments, daemon=True)
    process.start()
    return process


def kill(process: BaseProcess) -> None:
    process.kill()
    process.join()


def start_host(directory: str, work: Callable[[Log], object] = id) -> BaseProcess:
    """The first process that opens the log is the one that writes it."""
    is_open = processes.Event()

    def run() -> None:
        with Log(directory, shared=True) as log:
            work(log)
            is_open.set()
            signal.pause()

    host = start(run)
    assert is_open.wait(PATIENCE)
    return host


def pause(process: Any) -> None:
    os.kill(process.pid, signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)


def values(log: Log) -> list[Any]:
    return [record.value for record in log.read()]


def append_for_ever(directory: str, name: int, timeout_ms: int) -> None:
    """Notes the outcome of each append in a file of its own."""
    options = {"shared": True, "segment_bytes": 16_000, "write_timeout_ms": timeout_ms}
    with (
        Log(directory, lock_timeout_ms=-1, **options) as log,
        Path(f"{directory}.{name}").open("ab", buffering=0) as outcomes,
    ):
        for number in itertools.count():
            value, outcome = f"{name}-{number}", "doubt"
            try:
                outcome = str(log.append(value))
            except rollway.TimedOutError:
                outcome = "absent"
            except rollway.InDoubtError:
                pass
            outcomes.write(f"{value} {outcome}\n".encode())


def outcomes_of(directory: str, name: object = "*") -> dict[str, str]:
    text = "".join(path.read_text() for path in Path().glob(f"{directory}.{name}"))
    return dict(line.split() for line in text.split("\n")[:-1])


def host_among(writers: dict[int, Any]) -> int | None:
    """The writer that holds a lock on a directory."""
    locks = [line.split() for line in Path("/proc/locks").read_text().splitlines()]
    holders = {int(lock[4]) for lock in locks if lock[1] == "FLOCK"}
    return next((name for name, process in writers.items() if process.pid in holders), None)


def disturb(directory: str, timeout_ms: int, rounds: int, pauses: bool) -> None:
    chance, names = random.Random(1), itertools.count()
    writers: dict[int, Any] = {}
    try:
        for _ in range(rounds):
            while len(writers) < 4:
                name = next(names)
                writers[name] = start(append_for_ever, directory, name, timeout_ms)
            until(lambda: outcomes_of(directory, max(writers)), "the newest writer appends nothing")
            time.sleep(chance.random() / 100)
            victim = chance.choice([host_among(writers)] * 3 + [None])
            victim = chance.choice(list(writers)) if victim is None else victim
            if pauses:
                pause(writers[victim])
                time.sleep(timeout_ms * chance.choice([0.2, 2]) / 1000)
            if pauses and chance.random() < 0.5:
                os.kill(writers[victim].pid, signal.SIGCONT)
            else:
                kill(writers.pop(victim))
        assert all(process.is_alive() for process in writers.values())
    finally:
        for process in writers.values():
            kill(process)


@scenario("when writers are killed, each append is stored as its outcome says", -1, 40, False)
@scenario("when writers are paused, each append is stored as its outcome says", 40, 15, True)
def outcomes_are_true(timeout_ms: int, rounds: int, pauses: bool) -> None:
    directory = f"disturbed-{pauses}"
    disturb(directory, timeout_ms, rounds, pauses)
    with Log(directory) as log:
        stored = [value.decode() for value in values(log)]
        same(0, log.verify()["bad_batches"])
    offsets = {value: str(offset) for offset, value in enumerate(stored)}
    same(len(stored), len(offsets))
    outcomes = outcomes_of(directory)
    assert sum(outcome.isdigit() for outcome in outcomes.values()) > 0
    for value, outcome in outcomes.items():
        assert outcome in ("doubt", offsets.get(value, "absent")), (value, outcome)


@scenario("an append that times out beside a paused host is never stored")
def paused_host() -> None:
    host = start_host("paused")
    with Log("paused", shared=True, write_timeout_ms=50) as hasty:
        pause(host)
        raises(rollway.TimedOutError, "nothing was stored.*paused", hasty.append, "late")
        raises(rollway.TimedOutError, "paused", hasty.append, bytes(900_000))
        os.kill(host.pid or 0, signal.SIGCONT)
    with Log("paused", shared=True, write_timeout_ms=-1) as log:
        same(0, log.append("in time"))
        kill(host)
        same(1, log.append("by the next host"))
        same([b"in time", b"by the next host"], values(log))


@scenario("a child of the host does not keep the log after the host's death")
def orphan() -> None:
    done, end = os.pipe()

    def leave_a_child(_: Log) -> None:
        if os.fork() == 0:
            os.close(end)
            os._exit(len(os.read(done, 1)))

    host = start_host("orphan", leave_a_child)
    try:
        with Log("orphan", shared=True, write_timeout_ms=int(PATIENCE * 1000)) as log:
            log.append("before")
            os.kill(host.pid or 0, signal.SIGKILL)
            same(1, log.append("after"))
    finally:
        os.close(end)
        host.join()


@scenario("a child of the host keeps none of its segments open")
def no_inherited_segments() -> None:
    def open_segments(pid: int | None) -> list[str]:
        names = (os.path.realpath(link) for link in Path(f"/proc/{pid}/fd").iterdir())
        return [name for name in names if "/inherited/0" in name]

    with Log("inherited", shared=True) as log:
        log.append("one")
        has_started = processes.Event()
        child = start(lambda: (has_started.set(), time.sleep(PATIENCE)))
        assert has_started.wait(PATIENCE) and open_segments(os.getpid())
        same([], open_segments(child.pid))
        kill(child)


@scenario("a log that is never flushed is synced after 64 MiB", False)
@scenario("a shared log that is never flushed is synced after 64 MiB", True)
def written_back(shared: bool) -> None:
    with Log(f"unflushed-{shared}", durability="os", shared=shared) as log:
        for _ in range(120):
            log.append(bytes(1 << 19))
        same(0, log.durable_offset)
        for _ in range(10):
            log.append(bytes(1 << 19))
        until(lambda: log.durable_offset >= 128, "it is not synced")


@scenario("children use the Log that their parent has opened, but not its iterators")
def inherited() -> None:
    with Log("inherited", shared=True) as log:
        log.extend(["a", "b"])
        records = log.read()
        next(records)

        def work() -> None:
            os.chdir("/")
            threads = [threading.Thread(target=log.append, args=["child"]) for _ in range(3)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            raises(ValueError, "iterator belongs", list, records)
            log.close()

        children = [start(work), start(work), start(log.close)]
        for child in children:
            child.join(PATIENCE)
            same(0, child.exitcode)
        same(8, log.append("parent"))


@scenario("each writer's retention applies, whichever process writes the files")
def retention() -> None:
    host = start_host("retained")
    with Log("retained", shared=True, retention_bytes=20_000, batch_bytes_max=2000) as log:
        for _ in range(100):
            log.append(bytes(1000))
        until(lambda: log.size <= 25_000, "the log stays above its limit")
    with Log("retained", shared=True, retention_committed=True) as log:
        log.commit("reader", 99)
    with Log("retained", shared=True) as log:
        same(99, log.start_offset)
        log.extend(rollway.Record("value", "key") for _ in range(50))
        assert log.compact() > 0
        same([bytes(1000), b"value"], values(log))
    kill(host)


main()
