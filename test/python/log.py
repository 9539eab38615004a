"""The Python package: that of PYTHONPATH, or else that which is installed."""

import array
import gc
import os
import pickle
import re
import subprocess
import sys
import textwrap
import threading
import tracemalloc
import types
from concurrent.futures import ThreadPoolExecutor

import rollway
from kit import TOP, main, parse, same, scenario
from rollway import Log, Record


def raises(kind, words, call):
    try:
        call()
    except kind as e:
        assert words in str(e), e
    else:
        raise AssertionError("no " + kind.__name__)


def output_of(code):
    """Of another Python, with its checks of memory and of the GIL."""
    env = {**os.environ, "PYTHONPATH": os.path.dirname(os.path.dirname(rollway.__file__))}
    command = [sys.executable, "-B", "-Xdev", "-c", textwrap.dedent(code)]
    done = subprocess.run(command, env=env, text=True, capture_output=True, timeout=100)
    same((0, ""), (done.returncode, done.stderr))
    return done.stdout


@scenario("records come back as they went in", "none")
@scenario("the same with gzip", "gzip")
@scenario("the same with lz4", "lz4")
@scenario("the same with zstd", "zstd")
def round_trip(codec):
    records = [
        Record(b"a\0b", b"", (("h", b"1"), ("h", None), ("é", b"")), 0, 0),
        Record(None, b"key", (), 1000, 1),
        Record(b"", None, (), 2000, 2),
    ]
    with Log(codec, compression=codec) as log:
        same(0, log.extend(records))
        same(3, log.append("é", bytearray(b"k"), {"a": "b"}))
    with Log(codec, read_only=True) as log:
        *got, last = log.read()
        same(records, got)
        same((Record, set(records)), (type(last), set(got)))
        same(got, pickle.loads(pickle.dumps(got)))
        same(("é".encode(), b"k", (("a", b"b"),)), last[:3])
        same((2, None), (log.find_time(1001), log.find_time(last.timestamp_ms + 1)))
        same((4, 0), (log.verify()["records"], log.verify()["bad_batches"]))


@scenario("data and headers of every kind, from a generator that fills one buffer again")
def _():
    def records(buffer=bytearray(1)):
        for buffer[0] in range(100):
            yield Record(buffer, headers=[["n", buffer]] * (buffer[0] % 3))

    with Log("kinds", durability="os") as log:
        log.extend(records())
        same([(bytes([n]), None, (("n", bytes([n])),) * (n % 3)) for n in range(100)],
             [r[:3] for r in log.read()])
        for headers in types.MappingProxyType({b"\xff": "v"}), zip([b"\xff"], "v"):
            offset = log.append(memoryview(b"abcd")[::2], array.array("B", b"k"), headers)
            same((b"ac", b"k", (("\ufffd", b"v"),)), next(log.read(offset))[:3])


@scenario("a read begins anywhere in a batch, also in one with gaps", "none")
@scenario("and in a compressed one", "zstd")
def anywhere(codec):
    with Log("anywhere-" + codec, durability="os", compression=codec) as log:
        log.extend(Record(b"x" * n, str(n) if n % 7 < 4 else "old") for n in range(200))
        same(list(range(200)), [len(next(log.read(n)).value) for n in range(200)])
        log.compact()
        left = list(log.read())
        assert len(left) < 200
        for n in range(200):
            same([r for r in left if r.offset >= n], list(log.read(n)))


@scenario("trim, truncate and compact")
def _():
    with Log("shrink", durability="os", segment_bytes=1024) as log:
        for n in range(50):
            log.append(b"%d" % n, b"key")
        log.trim(5)
        log.truncate(40)
        log.flush()
        same((5, 40, 40), (log.start_offset, log.end_offset, log.durable_offset))
        assert log.compact() > 0
        same([b"39"], [r.value for r in log.read()])
        same([[b"39"], []], [[r.value for r in log.read(start_offset=n)] for n in (39, 40)])
        raises(TypeError, "not both", lambda: log.read(0, start_offset=0))


@scenario("mistakes are named")
def _():
    raises(TypeError, "retention_ms", lambda: Log("wrong", retention=1))
    raises(ValueError, "zstd", lambda: Log("wrong", compression="zip"))
    raises(rollway.Error, "wrong", lambda: Log("wrong", must_exist=True))
    with Log("mistakes") as log:
        raises(rollway.Error, "", lambda: Log("mistakes"))
        raises(TypeError, "bytes", lambda: log.append(7))
        raises(TypeError, "append", lambda: log.extend("text"))
        raises(OverflowError, "64 bits", lambda: log.truncate(2**64))
        raises(rollway.Error, "", lambda: next(log.read(5)))
        raises(TypeError, "bytes", lambda: log.extend([b"fine", [1, 2]]))
        raises(TypeError, "float", lambda: log.append(b"x", timestamp_ms=1.5))
        raises(TypeError, "iterable", lambda: log.append(b"x", headers=None))
        raises(ValueError, "not 3 items", lambda: log.append(b"x", headers=["abc"]))
        raises(rollway.Error, "without a key", lambda: log.append(b"x", headers={None: b""}))
        raises(UnicodeEncodeError, "surrogates", lambda: log.append("\ud800"))
        raises(ZeroDivisionError, "", lambda: log.extend(str(1 / n) for n in (1, 0)))
        same(0, log.extend([b"a", b"b"]))
        reader = log.read()
        next(reader)
    raises(ValueError, "closed", lambda: next(reader))
    raises(ValueError, "closed", lambda: log.append(b"x"))


@scenario("a follower gets what other threads append, until the log is closed")
def _():
    log, seen, ended, complete = Log("follow", durability="os"), [], [], threading.Event()

    def follow():
        try:
            for record in log.read(follow=True):
                seen.append(record.offset)
                if len(seen) == 100:
                    complete.set()
        except ValueError as e:
            ended.append(str(e))

    threads = [threading.Thread(target=follow, daemon=True)]
    threads += [threading.Thread(target=log.extend, args=([b"x"] * 25,)) for _ in range(4)]
    for thread in threads:
        thread.start()
    assert complete.wait(60)
    for thread in threads[1:]:
        thread.join()
    log.close()
    threads[0].join()
    same((list(range(100)), ["the log is closed"]), (seen, ended))


@scenario("closing under busy threads keeps exactly the appends that returned")
def _():
    log, offsets, begun = Log("busy"), [], threading.Barrier(5)

    def work():
        begun.wait()
        while True:
            offsets.append(log.append(b"x"))
            same(b"x", next(log.read(offsets[-1])).value)

    with ThreadPoolExecutor(4) as pool, log:
        workers = [pool.submit(raises, ValueError, "closed", work) for _ in range(4)]
        begun.wait()
        next(r for r in log.read(follow=True) if r.offset == 20)
    for worker in workers:
        worker.result()
    with Log("busy") as log:
        same(sorted(offsets), [r.offset for r in log.read()])


@scenario("a child of fork can neither use nor close the log, but can open its own")
def _():
    refused = ("the log belongs to the process that opened it; with shared=True its children can "
               "use it too\nthe iterator belongs to the process that started it\n")
    same(refused + "0\n0 [b'a', b'b']\n", output_of("""
        import os, sys, rollway
        log = rollway.Log("parent", durability="os", buffer_bytes=4096)
        log.append("a")
        reader = log.read()
        next(reader)
        log.append("b")
        if os.fork() == 0:
            for call in lambda: log.append("child"), lambda: next(reader):
                try:
                    call()
                except ValueError as e:
                    print(e)
            log.close()
            sys.exit(print(rollway.Log("child").append("own")))
        status = os.wait()[1]
        assert rollway.Log("parent", read_only=True).end_offset == 1
        print(status, [r.value for r in log.read()])
    """))


@scenario("Ctrl-C ends a wait", "signal.default_int_handler", "KeyboardInterrupt()")
@scenario("a handler may close", "lambda *_: log.close()", "ValueError('the log is closed')")
def signalled(handler, ending):
    same(ending + "\n", output_of(f"""
        import signal, rollway
        log = rollway.Log("signalled")
        signal.signal(signal.SIGALRM, {handler})
        try:
            signal.setitimer(signal.ITIMER_REAL, 0.05)
            list(log.read(follow=True))
        except BaseException as e:
            print(repr(e))
    """))


@scenario("a program's end writes what an open log has gathered, while a daemon follows another")
def _():
    output_of("""
        import threading, rollway
        waiting = rollway.Log("followed").read(follow=True)
        threading.Thread(target=list, args=[waiting], daemon=True).start()
        log = rollway.Log("left-open", durability="os", buffer_bytes=4096)
        log.append("last")
    """)
    same([b"last"], [r.value for r in Log("left-open").read()])


@scenario("calls leak no object, nor do those that fail")
def _():
    def bytes_after(rounds):
        for n in range(rounds):
            record = Record(f"v{n}", b"k%d" % n, {f"h{n}": bytearray(9)}, 1000 + n)
            log.append(*record[:4])
            next(log.read(log.extend([record, f"v{n}"])))
            raises(TypeError, "", lambda: log.extend([record, Record("vv", headers=[("hh", n)])]))
            raises(TypeError, "", lambda: log.compact(unknown=n))
            raises(rollway.Error, "", lambda: next(log.read(-1)))
            raises(rollway.Error, "", lambda: Log("absent", must_exist=True))
        gc.collect()
        return tracemalloc.get_traced_memory()[0]

    with Log("leaks", durability="os") as log:
        tracemalloc.start()
        before, after = bytes_after(300), bytes_after(1000)
        tracemalloc.stop()
    assert after - before < 1000 * sys.getsizeof(1), (before, after)


@scenario("options and results are those of the header")
def _():
    with open(os.path.join(TOP, "include/rollway/log.h"), encoding="utf-8") as f:
        header = re.sub(r"/\*.*?\*/", "", f.read(), flags=re.S)

    def fields(name):
        body = re.search(r"struct rollway_%s \{(.*?)\};" % name, header, re.S)[1]
        return re.findall(r"(\w+);", body)

    with Log("fields") as log:
        raises(TypeError, ", ".join(fields("log_options")[1:]), lambda: Log("wrong", size=1))
        raises(TypeError, ", ".join(fields("compact_options")[1:]), lambda: log.compact(size=1))
        same(fields("verify_result"), list(log.verify()))


@scenario("the example of its README")
def _():
    with open(os.path.join(TOP, "python/README.md"), encoding="utf-8") as f:
        code = re.search(r"```python\n(.*?)```", f.read(), re.S)[1]
    same("0 b'hello'\n1 b'two'\n2 b'at once'\n", output_of(code))


parse()
main()
