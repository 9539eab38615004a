"""What applications build on rollway.Log: following, errors, locks, full disks, and the guide."""

from __future__ import annotations

import asyncio
import os
import pickle
import re
import subprocess
import sys
import textwrap
import time
from pathlib import Path
from typing import Any, Iterable
from unittest import TestCase

import rollway
from kit import TOP, Skip, main, parse, same, scenario
from rollway import Log, Record

raises = TestCase().assertRaisesRegex


def output_of(code: str, *wrapper: str) -> str:
    Path("program.py").write_text(textwrap.dedent(code), encoding="utf-8")
    env = {**os.environ, "PYTHONPATH": os.path.dirname(os.path.dirname(rollway.__file__))}
    command = [*wrapper, sys.executable, "-B", "-Wdefault", "program.py"]
    done = subprocess.run(command, env=env, text=True, capture_output=True, timeout=200)
    same((0, ""), (done.returncode, done.stderr))
    return done.stdout


@scenario("get() returns the record at exactly that offset")
def get() -> None:
    with Log("get") as log:
        log.extend(Record(str(n), key) for n, key in enumerate("abcc"))
        log.compact()
        log.trim(1)
        found = map(log.get, range(-1, 6))
        same([None, None, b"1", None, b"3", None, None], [r.value if r else None for r in found])


@scenario("a read-only get() does not return trimmed records")
def get_trimmed() -> None:
    with Log("stale") as log, Log("stale", read_only=True) as reader:
        assert reader.get(log.extend(["a", "b"]))
        log.trim(1)
        same(None, reader.get(0))


@scenario("after a truncation, each named reader must fetch its offset before it commits")
def truncated() -> None:
    with Log("truncated") as log, Log("truncated", read_only=True) as reader:
        log.extend(["old"] * 5)
        reader.commit("ahead", 5)
        reader.commit("behind", 1)
        log.truncate(2)
        raises(rollway.TruncatedError, "truncated", reader.commit, "ahead", 5)
        log.extend(["new"] * 8)
        for name, offset in ("ahead", 2), ("behind", 1), ("new", None):
            for handle in log, reader:
                raises(rollway.TruncatedError, name, handle.commit, name, 6)
                same(offset, handle.committed(name))
            same([b"new"] * 8, [r.value for r in reader.read(2)])
            reader.commit(name, 10)
    with Log("truncated", read_only=True) as reader:
        reader.commit("ahead", 3)


@scenario("a backup has the latest committed offsets")
def backup() -> None:
    names = "a.offset.b", "x" * 48
    with Log("source") as log:
        log.extend(["x"] * 5)
        raises(rollway.Error, "48", log.commit, "x" * 49, 0)
        for offset in 1, 3:
            for name in names:
                log.commit(name, offset)
            subprocess.run([ROLLWAY, "log", "backup", "-q", "source", "backup"], check=True)
    same(2, len(list(Path("backup").glob("reader-*"))))
    subprocess.run([ROLLWAY, "log", "restore", "-q", "backup", "restored"], check=True)
    with Log("restored") as log:
        same([3, 3], [log.committed(name) for name in names])


@scenario("batches in the value of an unfinished record do not become records", False)
@scenario("also if the file has zeros in place of the rest", True)
def unfinished_value(has_zeros: bool) -> None:
    with Log("other", durability="os") as other:
        for _ in range(3000):
            other.append("y" * 100)
    output_of("""
        import os, pathlib, rollway
        log = rollway.Log("outbox", durability="os")
        for number in range(10):
            log.append(str(number))
        log.flush()
        log.append(next(pathlib.Path("other").glob("*.log")).read_bytes()[:400000])
        os._exit(0)
    """)
    segment, = Path("outbox").glob("*.log")
    size = segment.stat().st_size
    os.truncate(segment, 50 * 4096)
    if has_zeros:
        os.truncate(segment, size)
    for read_only in (True, False):
        with Log("outbox", read_only=read_only) as log:
            same([b"%d" % number for number in range(10)], [record.value for record in log.read()])


@scenario("errors have a class and an offset, also after pickling")
def errors() -> None:
    with Log("errors") as log:
        for call in log.trim, log.truncate, lambda n: log.commit("a", n), lambda n: [*log.read(n)]:
            with raises(rollway.RangeError, ".") as caught:
                call(7)
            copy = pickle.loads(pickle.dumps(caught.exception))
            same((rollway.RangeError, -7, 7), (type(copy), copy.code, copy.offset))
        raises(rollway.TooBigError, "batch", log.append, bytes(2 << 20))
        raises(rollway.LockedError, "this process", Log, "errors", lock_timeout_ms=300)
        raises(ValueError, "follow", log.read, timeout=1)
        raises(ValueError, "nan", log.aread, follow=True, timeout=float("nan"))
    raises(rollway.NotFoundError, "absent", Log, "absent", read_only=True)
    os.mkdir("empty")
    raises(rollway.NotFoundError, "holds no log", Log, "empty", read_only=True)
    raises(rollway.Error, "lock_timeout_ms", Log, "errors", lock_timeout_ms=-2)
    raises(rollway.Error, "requires retention_bytes", Log, "errors", retention_check_ms=1)


@scenario("a follower starts at the current start, and ends after its timeout")
def timeout() -> None:
    with Log("timeout") as log, Log("timeout", read_only=True) as reader:
        log.trim(log.extend([b"a", b"b"]) + 1)
        began = time.monotonic()
        same([1], [r.offset for r in reader.read(follow=True, timeout=0.15)])
        assert time.monotonic() - began >= 0.15


@scenario("a follower continues when the writer deletes the segment that it has read")
def follow_trimmed() -> None:
    with Log("trimmed") as log, Log("trimmed", read_only=True) as reader:
        follower = reader.read(follow=True, timeout=60)
        for _ in range(8):
            same(log.append(bytes(600000)), next(follower).offset)
            log.trim(log.end_offset)


@scenario("async following survives cancellation, and ends when the log is closed")
def following() -> None:
    async def run(log: Log) -> None:
        follower = log.aread(follow=True)
        for n in range(3):
            with raises(asyncio.TimeoutError, "^"):
                await asyncio.wait_for(follower.__anext__(), 0.01)
            log.append("x")
            same(n, (await follower.__anext__()).offset)
        log.extend(["x"] * 1000)
        same(list(log.read()), [r async for r in log.aread(follow=True, timeout=0.01)])
        with raises(rollway.RangeError, "2000"):
            await log.aread(2000).__anext__()
        asyncio.get_running_loop().call_later(0.01, log.close)
        with raises(ValueError, "closed"):
            async for _ in follower:
                pass

    asyncio.run(run(Log("async")))


@scenario("append() passes through a subclass's extend(), once")
def subclasses() -> None:
    class Marking(Log):
        def extend(self, records: Iterable[Any]) -> int:
            return super().extend(r._replace(value=r.value + "!") for r in records)

    class Looping(Marking):
        def extend(self, records: Iterable[Any]) -> int:
            return min(self.append(r.value + "!", r.key) for r in records)

    class Both(Log):
        def append(self, value: Any, *args: Any, **keywords: Any) -> int:
            return super().append(value + "!", *args, **keywords)

        def extend(self, records: Iterable[Any]) -> int:
            return super().extend(r._replace(value=r.value + "!") for r in records)

    for subclass in Marking, Looping, Both:
        with subclass(subclass.__name__) as log:
            same((0, 1), (log.append("a", key="k"), log.extend([Record("b")])))
            same([(b"a!", b"k"), (b"b!", None)], [r[:2] for r in log.read()])


@scenario("a subclass's extend() gets a plain value as it came")
def subclass_of_bytes() -> None:
    class Upper(Log):
        def extend(self, records: Iterable[Any]) -> int:
            return super().extend(value.upper() for value in records)

    with Upper("upper") as log:
        same(b"A", next(log.read(log.append(b"a"))).value)


@scenario("compact() keeps every record without a key, also over several passes")
def keyless() -> None:
    records = [Record(None if n % 5 == 0 else str(n), "k" if n % 2 else None) for n in range(300)]
    with Log("keyless", segment_bytes=1024, durability="os") as log:
        for record in records:
            log.extend([record])
        for _ in range(2):
            log.compact(memory_bytes=1000, delete_retention_ms=1)
            same([*range(0, 300, 2), 299], [record.offset for record in log.read()])
            time.sleep(0.002)


@scenario("Ctrl-C ends the wait for the lock")
def interrupted() -> None:
    with Log("held"):
        output_of("""
            import contextlib, signal, rollway
            rollway.Log("held", read_only=True).close()
            signal.signal(signal.SIGALRM, signal.default_int_handler)
            with contextlib.suppress(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.15)
                rollway.Log("held", lock_timeout_ms=-1)
        """)


@scenario("subinterpreters with their own GIL use logs at the same time")
def subinterpreters() -> None:
    if sys.hexversion < 0x030E0000:
        raise Skip("needs Python 3.14")
    output_of("""
        from concurrent.futures import InterpreterPoolExecutor
        code = '''if True:
            import rollway
            with rollway.Log("interpreters", lock_timeout_ms=-1) as log:
                assert log.get(log.append("x")).value == b"x"
        '''
        with InterpreterPoolExecutor(3) as pool:
            list(pool.map(exec, [code] * 6, [{}] * 6))
    """)
    same(6, Log("interpreters").end_offset)


def small_disk(size: str) -> list[str]:
    os.makedirs("disk", exist_ok=True)
    mount = f'mount -t tmpfs -o size={size} none disk && exec "$@"'
    wrapper = ["unshare", "-rm", "sh", "-c", mount, "-"]
    if subprocess.run([*wrapper, "true"], capture_output=True).returncode:
        raise Skip("cannot mount a file system")
    return wrapper


@scenario("a full disk can be drained and filled again", "4m", "")
@scenario("also a tiny one", "512k", "")
@scenario("also a shared one", "4m", "shared=True")
@scenario("also with buffered records", "4m", "durability='os', buffer_bytes=65536")
def full_disk(size: str, options: str) -> None:
    output_of(f"""
        import contextlib, rollway
        with rollway.Log("disk/outbox", {options}) as log:
            for _ in range(3):
                with contextlib.suppress(rollway.DiskFullError):
                    while True:
                        log.append(bytes(1000))
                assert log.end_offset - log.start_offset > 200
                log.commit("sender", log.end_offset)
                log.trim(log.end_offset)
    """, *small_disk(size))


@scenario("on a disk that others have filled, only a call that had no effect fails")
def filled_disk() -> None:
    output_of("""
        import contextlib, unittest, rollway
        def fill():
            with open("disk/other", "ab", 0) as other, contextlib.suppress(OSError):
                while True:
                    other.write(bytes(4096))
        with rollway.Log("disk/log") as log:
            log.extend([bytes(10000)] * 20)
        for n in range(3):
            with rollway.Log("disk/log") as log:
                fill()
                assert (log.start_offset, log.append("pay")) == (n, 20 + n)
                log.trim(n + 1)
        with rollway.Log("disk/log") as log:
            with contextlib.suppress(rollway.DiskFullError):
                for n in range(100):  # uses up the reserve
                    log.commit(str(n), 0)
            fill()
            log.trim(0)
            unittest.TestCase().assertRaises(rollway.DiskFullError, log.trim, 5)
            assert log.start_offset == 3 and log.get(3)
            log.trim(log.end_offset)
            log.append(bytes(50000))
    """, *small_disk("512k"))


def output_of_c(code: str, library: str = "rollway", standard: str = "c99") -> str:
    paths = [f"-I{TOP}/include", *("-L" + d for d in os.environ["LD_LIBRARY_PATH"].split(":"))]
    command = ["cc", "-std=" + standard, "-Wall", "-Werror", *paths, "-xc", "-", "-l" + library]
    subprocess.run(command, input=code, text=True, check=True)
    env = {**os.environ, "XDG_STATE_HOME": os.getcwd()}  # for the logger's ring files
    return subprocess.check_output(["./a.out"], env=env, text=True, timeout=200)


@scenario("the examples of the guide print what it shows")
def guide() -> None:
    # The C example reads the log that the Python examples create.
    names = "docs/embedded/python.md", "docs/embedded/guide.md"
    page = "".join(Path(TOP, name).read_text(encoding="utf-8") for name in names)
    page = re.sub(r"```python\n# app.py\n.*?```", "", page, flags=re.S)  # outbox.py runs it
    examples = re.findall(r"```(python|c)\n(.*?)```\n```text\n(.*?)```", page, re.S)
    same(page.count("```"), 4 * len(examples))
    for language, code, shown in examples:
        same(shown, output_of_c(code) if language == "c" else output_of(code))


@scenario("the README's Python and C examples run as printed")
def readme() -> None:
    page = Path(TOP, "README.md").read_text(encoding="utf-8")
    python, c = re.findall(r"```(?:python|c)\n(.*?)```", page, re.S)
    same("0 b'signed up'\n", output_of(python))
    same("", output_of_c(c, "rollway-logger", "c11"))
    _, after_time = Path("app.log").read_text(encoding="utf-8").split(" ", 1)
    same('level=info msg="order accepted" user=7 total=12.5\n', after_time)


ROLLWAY = parse("program").program
main()
