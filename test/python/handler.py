"""rollway.Handler, in programs of their own: handler.py [ROLLWAY]. The package is that of
PYTHONPATH, or else that which is installed."""

import importlib.util
import json
import os
import signal
import socket
import subprocess
import sys
import textwrap
import time
import urllib.request

from kit import Broker, Skip, here, main, parse, same, scenario, spawn, until
from kit.ports import free_port
from kit.process import environment, in_memory, text_of, write_file

IMPORTS = """
import logging, logging.config, os, signal, sys, threading, rollway
JSON = {"appender.file.format": "json"}
log = logging.getLogger("shop")
def start(name="app.log", **more):
    handler = rollway.Handler(name, {**JSON, **more})
    logging.basicConfig(level=1, handlers=[handler], force=True)
    return handler
def config(name, **more):
    handler = {"class": "rollway.Handler", "filename": name, "settings": {**JSON, **more}}
    root = {"level": "INFO", "handlers": ["h"]}
    return dict(version=1, disable_existing_loggers=False, handlers={"h": handler}, root=root)
"""


def program(code, name="app.py"):
    return write_file(name, IMPORTS + textwrap.dedent(code))


def run(code, *words, status=0, quiet=True):
    done = subprocess.run(
        [sys.executable, "-B", program(code), *words],
        env=environment({"XDG_STATE_HOME": here()}), capture_output=True, text=True, timeout=100,
    )
    same(status, done.returncode, done.stderr[-3000:])
    assert not (quiet and done.stderr), done.stderr[-3000:]
    return done


def lines(name="app.log"):
    """Without their times, and without the library's own."""

    def once(pairs):
        same(len(dict(pairs)), len(pairs), "different keys")
        return dict(pairs)

    with open(name, encoding="utf-8", newline="\n") as f:
        parsed = [json.loads(line, object_pairs_hook=once) for line in f if line.endswith("\n")]
    return [line for line in parsed if line.pop("time") and line["logger"] != "rollway"]


def messages(name="app.log"):
    return [line["message"] for line in lines(name)]


def needs(module):
    if not importlib.util.find_spec(module):
        raise Skip(f"{module} is missing")


@scenario("extra and exceptions become fields")
def _():
    run("""
        start(**{"appender.file.site": True})
        log.info("sold %d", 3, extra={"total": 1.5, "paid": True, "cart": {"é": [1]}, "_id": None})
        try:
            raise KeyError("sku") from OSError("disk")
        except KeyError:
            log.exception("failed", stack_info=True, extra={"stack": "mine"})
        log.exception("outside of except")
        for level in 5, 10, 25, 30, 50, 99:
            logging.getLogger("a" * 70).log(level, "")
    """)
    sold, failed, outside, *levels = lines()
    same(
        dict(level="info", logger="shop", message="sold 3", total=1.5, paid=True, cart={"é": [1]},
             _id=None, file=here("app.py"), line=IMPORTS.count("\n") + 3, func="<module>"),
        sold,
    )
    same(("KeyError", "'sku'"), (failed["exception.type"], failed["exception.message"]))
    assert failed["exception.stacktrace"].startswith("OSError: disk"), failed
    assert failed["stack"].startswith("Stack") and failed["stack_"] == "mine", failed
    assert "exception.type" not in outside
    same("trace debug info warn fatal fatal".split(), [line["level"] for line in levels])
    same("a" * 70, levels[0]["logger"])


@scenario("no value, key or wrong format costs a line")
def _():
    run(r"""
        import datetime, http
        class Broken:
            def __str__(self): raise RuntimeError
        ring = []; ring.append(ring)
        start()
        log.info("values", extra=dict(
            day=datetime.date(2020, 1, 2), broken=Broken(), ring=ring, nan=float("nan"), big=2**70,
            status=http.HTTPStatus.OK, inner=[Broken(), b"x"], raw=b"a\xff", keys={(1, 2): 3}))
        log.info("a\udcff\0\n", extra={"in\0": ["\udcff"], 7: "\0", "": ""})
        log.info("reserved", extra=dict(time=1, level=2, logger=3))
        log.info("%d items", "no")
        log.info(Broken())
        log.info("many", extra={f"k{i}": i for i in range(100)})
    """)
    values, text, reserved, wrong, broken, many = [
        {k: v for k, v in line.items() if k not in ("level", "logger")} for line in lines()
    ]
    told = "<Broken: str() raised RuntimeError>"
    same(
        dict(message="values", day="2020-01-02", broken=told, ring="[[...]]", nan="nan", big=2**70,
             status=200, inner=[told, "x"], raw=r"a\xff", keys="{(1, 2): 3}"),
        values,
    )
    same({"message": "a\\udcff\\x00\n", r"in\x00": r"['\udcff']", "7": r"\x00", "": ""}, text)
    same(dict(message="reserved", time_=1, level_=2, logger_=3), reserved)
    same(("%d items", ["no"]), (wrong["message"], wrong["args"]))
    assert wrong["format_error"].startswith("TypeError"), wrong
    same(told, broken["message"])
    many.update(many.pop("more_fields"))
    same({"message": "many", **{f"k{i}": i for i in range(100)}}, many)


@scenario("a huge record keeps its short fields, and both ends of the long ones")
def _():
    run("""
        start()
        log.info("<" + "é" * 10**6 + ">", extra={"list": [1] * 10**5, "user": 7})
        log.info("x" * 60000)
    """)
    huge, fits = lines()
    same((7, True), (huge["user"], huge["truncated"]))
    same({"<", "é", ">"}, set(huge["message"].replace(" [...] ", "")))
    assert huge["list"].startswith("[1,1") and huge["list"].endswith("1,1]")
    same(dict(level="info", logger="shop", message="x" * 60000), fits)


@scenario("objects that log when they are logged, signal handlers, and the interpreter's end")
def _():
    done = run("""
        import atexit
        class Talks:
            def __str__(self):
                log.debug("asked", extra={"who": self})
                return "talks"
        class Last:
            def __del__(self, log=log):
                log.error("destructor", exc_info=ValueError("late"))
        atexit.register(lambda: (logging.shutdown(), log.info("after shutdown")))
        start()
        log.info("first", extra={"who": Talks()})
        alarms = []
        def alarm(*_):
            alarms.append(log.info("alarm"))
            if len(alarms) < 200:
                signal.setitimer(signal.ITIMER_REAL, 1e-4)
        signal.signal(signal.SIGALRM, alarm)
        alarm()
        n = 0
        while len(alarms) < 200:
            log.info("busy")
            n += 1
        print(n)
        last = Last()
    """)
    got = messages()
    same(["asked", "asked", "first"], got[:3])
    same((200, int(done.stdout)), (got.count("alarm"), got.count("busy")))
    same(["after shutdown", "destructor"], got[-2:])


@scenario("dictConfig changes the file while threads log, and no line is lost")
def _():
    done = run("""
        logging.config.dictConfig(config("0.log"))
        log.addHandler(logging.root.handlers[0])  # closed from the next dictConfig on
        log.propagate = False
        ends, counts = threading.Event(), [0] * 3
        def work(i):
            while not ends.is_set() and counts[i] < 20000:
                log.warning("%d %d", i, counts[i])
                counts[i] += 1
        threads = [threading.Thread(target=work, args=[i]) for i in range(3)]
        for thread in threads: thread.start()
        for name in "1.log", "1.log", "2.log":
            logging.config.dictConfig(config(name))
        ends.set()
        for thread in threads: thread.join()
        print(*counts)
        logging.info("last")
    """)
    *got, last = messages("0.log") + messages("1.log") + messages("2.log")
    same("last", last)
    for i, count in enumerate(map(int, done.stdout.split())):
        same([f"{i} {n}" for n in range(count)], [m for m in got if m.startswith(f"{i} ")])


@scenario("levels and routes hold for any number of names, also those of workers and after a kill")
def _():
    begin = """
        handler = start(**{"appender.file.loggers": "audit", "level.audit.quiet": "error"})
    """
    run(begin + """
        import warnings  # as docs/logger/python.md advises
        warnings.filterwarnings("ignore", r".*multi-threaded, use of fork", DeprecationWarning)
        def work(who, jobs):
            for job in range(jobs):
                logging.getLogger(f"jobs.{who}.{job}").info("done")
            logging.getLogger(f"audit.quiet.{who}").warning("hidden")
            logging.getLogger(f"audit.{who}").warning(who)
        for who, jobs in ("a", 600), ("b", 600), ("c", 1100):
            if not os.fork():
                work(who, jobs)
                handler.flush()
                os._exit(0)
            os.wait()
        work("parent", 1100)
        os.kill(os.getpid(), signal.SIGKILL)
    """, status=-signal.SIGKILL)
    run(begin)
    same(["a", "b", "c", "parent"], sorted(messages()))


@scenario("mistakes are named, and logging goes on")
def _():
    name = "it's 100%p #1 \\é.log"
    told = run("""
        def tell(*arguments):
            try:
                rollway.Handler(*arguments)
            except Exception as e:
                print(type(e).__name__, e)
        handler = start(sys.argv[1])
        tell("other.log", {"appender.file.rotate.sise": 1})
        handler.close()
        tell("other.log", {"appender.file.rotate.sise": 1})
        tell("app.py/other.log")
        tell("it's $HOME")
        tell("other.log", "level = info")
        handler.setFormatter(logging.Formatter("%(funcName)s: %(message)s"))
        log.info("still here")
    """, name).stdout.splitlines()
    wanted = [("ValueError", "rotate.sise"), ("ValueError", "rotate.sise"),
              ("OSError", "app.py/other.log"), ("ValueError", "$"), ("TypeError", "dict")]
    same(len(wanted), len(told))
    for (kind, words), line in zip(wanted, told):
        assert line.startswith(kind) and words in line, line
    same(["<module>: still here"], messages(name))


@scenario("the next start writes the lines that kill -9 has left")
def _():
    code = """
        start(**{"poll": sys.argv[2]})
        for n in range(int(sys.argv[1])):
            log.info("%d", n, extra={"n": n})
        if sys.argv[1] != "0":
            os.kill(os.getpid(), signal.SIGKILL)
    """
    run(code, "3000", "1s", status=-signal.SIGKILL)
    run(code, "0", "1ms")
    # A kill within a write to a shared file may repeat its lines.
    same(list(range(3000)), list(dict.fromkeys(line["n"] for line in lines())))


@scenario("a burst waits for room")
def _():
    run("""
        start(**{"ring.bytes": "256KiB", "poll": "20ms"})
        for n in range(200):
            log.info("x" * 20000)
    """)
    same(200, len(lines()))


@scenario("asyncio: a filter adds the fields of each task")
def _():
    run("""
        import asyncio, contextvars
        request = contextvars.ContextVar("request")
        start().addFilter(lambda record: setattr(record, "request", request.get(None)) or True)
        async def serve(n):
            request.set(n)
            await asyncio.sleep(0)
            log.info("%d", n)
        async def main():
            await asyncio.gather(*map(serve, range(20)))
        asyncio.run(main())
    """)
    got = [(line["message"], line["request"]) for line in lines() if line["logger"] == "shop"]
    same([(str(n), n) for n in range(20)], got)


@scenario("structlog, by extra", "render_to_log_kwargs")
@scenario("structlog, by its event", "ProcessorFormatter.wrap_for_formatter")
def with_structlog(last):
    needs("structlog")
    run(f"""
        import structlog
        start()
        structlog.configure([structlog.stdlib.{last}],
                            logger_factory=structlog.stdlib.LoggerFactory())
        bound = structlog.get_logger("shop").bind(user=7)
        bound.info("sold", cart=[1])
        try:
            1 / 0
        except ZeroDivisionError:
            bound.error("failed", exc_info=True)
    """)
    sold, failed = lines()
    same(dict(level="info", logger="shop", message="sold", user=7, cart=[1]), sold)
    same(("failed", "ZeroDivisionError"), (failed["message"], failed["exception.type"]))


@scenario("a pool that inherits the handler", "fork", "parent")
@scenario("a forked pool with handlers of its own", "fork", "child")
@scenario("a spawned pool", "spawn", "child")
@scenario("a pool of the fork server", "forkserver", "child")
def pool(method, who):
    run("""
        import multiprocessing
        def work(n):
            log.info("%d", n)
        if __name__ == "__main__":
            if sys.argv[2] == "parent":
                start()
            setup = start if sys.argv[2] == "child" else None
            with multiprocessing.get_context(sys.argv[1]).Pool(2, setup) as pool:  # ends by SIGTERM
                pool.map(work, range(200))
    """, method, who)
    same(list(range(200)), sorted(map(int, messages())))


@scenario("a pool that inherits the handler, with its rings in an overlay as in a container")
def _():
    in_overlay = """mkdir layers && mount -t tmpfs none layers && cd layers && mkdir a b c root &&
        mount -t overlay -o lowerdir=a,upperdir=b,workdir=c none root && cd .. || exit 77
        XDG_STATE_HOME=$PWD/layers/root exec "$@" """
    app = program("""
        import multiprocessing
        def work(n):
            log.info("%d", n)
        start()
        with multiprocessing.get_context("fork").Pool(2) as pool:
            pool.map(work, range(200))
    """)
    if subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode:
        raise Skip("this machine allows no mount namespace")
    done = subprocess.run(["unshare", "-m", "sh", "-c", in_overlay, "-", sys.executable, "-B", app],
                          env=environment({}), timeout=100)
    if done.returncode == 77:
        raise Skip("this machine has no overlay file system")
    same(0, done.returncode)
    same(list(range(200)), sorted(map(int, messages())))


@scenario("a process with a handler of its own ends by os._exit()")
def _():
    run("""
        import multiprocessing
        def work():
            start(poll="1s")
            for n in range(200):
                log.info("%d", n)
        multiprocessing.get_context("fork").Process(target=work).start()
    """)
    same(200, len(lines()))


@scenario("gunicorn, with a worker that is killed")
@scenario("the same with --preload", "--preload")
def gunicorn(*words):
    needs("gunicorn")
    program("""
        logging.config.dictConfig(config("app.log"))
        def app(request, respond):
            log.info(request["PATH_INFO"])
            if request["PATH_INFO"] == "/kill":
                os.kill(os.getpid(), signal.SIGKILL)
            respond("200 OK", [])
            return []
    """)
    address = f"127.0.0.1:{free_port()}"
    command = [sys.executable, "-B", "-m", "gunicorn", "-w2", "-b", address, *words, "app:app"]
    server = spawn(command, "gunicorn.log", {"XDG_STATE_HOME": here()}, start_new_session=True)
    client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    paths = [f"/{n}" for n in range(40)]
    paths[20] = "/kill"
    try:
        until(lambda: "Listening" in text_of("gunicorn.log"), "gunicorn does not listen")
        for path in paths:
            try:
                client.open(f"http://{address}{path}", timeout=60).close()
            except OSError:
                same("/kill", path)
        until(lambda: set(messages()) == set(paths), "lines are missing")
    finally:
        os.killpg(server.pid, signal.SIGKILL)


@scenario("the field that chooses the partition may have capitals")
def _():
    broker = broker_with("other")
    broker.create("logs", 3)
    code = """
        logging.basicConfig(handlers=[rollway.Handler(application="shop", settings={
            "appender.b.type": "broker", "appender.b.brokers": sys.argv[1],
            "appender.b.topic": "logs", "appender.b.partition": "Key:TraceId"})])
        for n in range(60):
            log.warning("line", extra={"TraceId": n})
    """
    until(lambda: run(code, broker.address, quiet=False) and broker.end("logs", 0)
          and broker.end("logs", 1) and broker.end("logs", 2), "a partition has no lines")


@scenario("lines wait for a broker that is down")
def _():
    broker = broker_with("logs")
    broker.stop()
    code = """
        logging.basicConfig(handlers=[rollway.Handler(application="shop", settings={
            "appender.b.type": "broker", "appender.b.brokers": sys.argv[1],
            "appender.b.topic": "logs", "appender.b.compression": "none",
            "appender.b.close.drain": sys.argv[2]})])
        for message in sys.argv[3:]:
            log.warning(message, extra={"n": 1})
    """
    run(code, broker.address, "10ms", "one", "two", quiet=False)
    broker.start()
    until(
        lambda: run(code, broker.address, "2s", quiet=False) and broker.end("logs") >= 2,
        "the next start does not send the lines",
    )
    got = [json.loads(record.value) for record in broker.read("logs")]
    same([("one", 1), ("two", 1)], [(line["message"], line["n"]) for line in got])


@scenario("each of many handlers has its own lines, in forked workers and after dictConfig too")
def _():
    done = run("""
        import multiprocessing
        old = rollway.Handler("old.log", JSON)
        both = config("all.log")
        handlers = both["handlers"]
        handlers["console"] = {"class": "rollway.Handler", "settings": {"level.shop": "error"}}
        for n in range(10):
            handlers[f"i{n}"] = dict(handlers["h"], filename=f"{n}.log", level="ERROR")
        both["root"]["handlers"] = list(handlers)
        logging.config.dictConfig(both)
        log.addHandler(old)
        log.info("accepted")
        multiprocessing.get_context("fork").Process(target=log.error, args=["declined"]).start()
    """, quiet=False)
    same([["accepted", "declined"]] * 2, [messages("all.log"), messages("old.log")])
    same([["declined"]] * 10, [messages(f"{n}.log") for n in range(10)])
    same("level=error logger=shop msg=declined\n", done.stderr.split(" ", 1)[1])


@scenario("the last line before os._exit()", "info", "os._exit(3)", 3)
@scenario("the last line before SIGTERM", "info", "os.kill(os.getpid(), 15)", -15)
@scenario("the last line before a SIGTERM whose action was restored", "info",
          "signal.signal(15, signal.signal(15, print)); signal.raise_signal(15)", -15)
@scenario("the last line before SIGHUP", "info", "os.kill(os.getpid(), 1)", -1)
@scenario("the last line before a SIGHUP whose action was restored", "info",
          "signal.signal(1, signal.signal(1, print)); signal.raise_signal(1)", -1)
@scenario("the last error before kill -9", "error", "os.kill(os.getpid(), 9)", -9)
def last_line(level, end, status):
    done = run(f"""
        signal.signal(signal.SIGHUP, signal.SIG_DFL)  # the tests may run under nohup
        start(poll="1s")
        log.handlers = [rollway.Handler(), rollway.Handler("second.log", JSON)]
        log.{level}("last")
        {end}
    """, status=status, quiet=False)
    same((["last"], ["last"], 1), (messages(), messages("second.log"), done.stderr.count("last")))


@scenario("a program keeps its own handler of SIGTERM")
def _():
    run("""
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(4))
        start()
        signal.raise_signal(signal.SIGTERM)
    """, status=4)


@scenario("SIGHUP ends no program that ignores it", "signal.signal(1, signal.SIG_IGN); start()")
@scenario("SIGHUP ends no program that reloads on it", "start(); start(reload='SIGHUP')")
def _(setup):
    run(f"{setup}; signal.raise_signal(1); log.info('alive')")
    same(["alive"], messages())


@scenario("a slow reader of standard error gets every line", {})
@scenario("the same from the library's threads, at exit()", {"mode": "async"})
def slow_reader(settings):
    app = program(f"""
        log.addHandler(rollway.Handler(settings={settings}))
        for n in range(2000):
            log.warning("item %d %s", n, "x" * 100)
    """)
    env, got = environment({"XDG_STATE_HOME": here()}), b""
    with subprocess.Popen([sys.executable, "-B", app], env=env, stderr=subprocess.PIPE) as child:
        for _ in range(35 if settings else 1):  # longer than two flushes and exit() once waited
            got += child.stderr.read(4096)
            time.sleep(0.2 if settings else 1.5)
        got += child.stderr.read()
    same(2000, got.count(b"item "))


@scenario("a formatter masks a password", "handler.setFormatter(Masking())")
@scenario("a handler's format() masks it", "handler = Own('app.log', JSON)")
@scenario("a filter masks it", "handler.addFilter(masking)")
@scenario("a logger's filter masks it", "log.addFilter(masking)")
def masks(how):
    run(f"""
        def mask(text): return text.replace(sys.argv[1], "***")
        class Masking(logging.Formatter):
            def format(self, record): return mask(super().format(record))
        class Own(rollway.Handler):
            def format(self, record): return mask(super().format(record))
        def masking(record):
            record.msg, record.args = mask(record.getMessage()), None
            record.exc_text = mask(logging.Formatter().formatException(record.exc_info))
            return True
        handler = rollway.Handler("app.log", JSON)
        {how}
        kept = rollway.Handler("kept.log", JSON, keep_fields=True)
        kept.setFormatter(Masking())
        log.handlers = [handler, kept]
        url = "db://shop:" + sys.argv[1]
        log.error("no %s", url, exc_info=OSError(url), extra=dict(urls=[url], order=7))
    """, "opensesame")
    text = text_of("app.log")
    assert "opensesame" not in text and "OSError: db://shop:***" in text, text
    same(("Filter" in how, 7), ("order" in lines()[0], lines("kept.log")[0]["order"]))


@scenario("with a formatter, its text is the line, as with FileHandler")
def _():
    run(r"""
        import json
        class Allowed(logging.Formatter):
            def format(self, record): return json.dumps([record.msg, record.order])
        log.handlers = [rollway.Handler("ours"), rollway.Handler("second"),
                        logging.FileHandler("theirs", encoding="utf-8")]
        for formatter in Allowed(), *map(logging.Formatter, ["%(message)s", "%(order)d"]):
            for handler in log.handlers:
                handler.setFormatter(formatter)
            fields = dict(order=7, card="4111")
            log.warning('sold "%s"\nin Köln', "tea", extra=fields)
            log.error("failed", exc_info=OSError("disk"), stack_info=True, extra=fields)
    """)
    same([text_of("theirs")] * 2, [text_of("ours"), text_of("second")])


@scenario("an appender's own format gets the text as its message, and keep_fields adds fields")
def _():
    run("""
        log.handlers = [rollway.Handler("app.log", JSON), rollway.Handler("kept", keep_fields=True)]
        for handler in log.handlers:
            handler.setFormatter(logging.Formatter("<%(message)s>"))
        log.warning("paid", extra={"card": 4111})
    """)
    same([dict(level="warn", logger="shop", message="<paid>")], lines())
    same("level=warn logger=shop msg=<paid> card=4111\n", text_of("kept").split(" ", 1)[1])


@scenario("a formatter that fails writes nothing, and says so")
def _():
    done = run("""
        start().setFormatter(logging.Formatter("%(order)d"))
        log.warning("paid", extra={"card": 4111})
    """, quiet=False)
    same(([], True), (lines(), "--- Logging error ---" in done.stderr))


@scenario("on a full disk the program continues, and flush, close and its end report the loss")
def _():
    done = run("""
        def tell(function):
            try:
                function()
            except OSError as e:
                print(e)
        handler = start("/dev/full", **{"journal.bytes": "1MiB",
                                        "appender.file.breaker.failures": 1})
        log.info("waits")
        tell(handler.flush)
        for _ in range(300):
            log.info("x" * 20000)
        tell(handler.close)
        log.handlers = logging.root.handlers = []
    """, quiet=False)
    waiting, lost = done.stdout.splitlines()
    assert "appender file cannot write" in waiting and "lines were lost" in lost, done.stdout
    assert "lines were lost" in done.stderr, done.stderr


@scenario("a list in the settings is a list of the library")
def _():
    run("""
        start(**{"appender.file.loggers": ["db", "shop"]})
        for name in "shop", "web", "db":
            logging.getLogger(name).error(name)
    """)
    same(["shop", "db"], messages())


@scenario("rotation without a unit deletes nothing, and says so")
def _():
    done = run("""
        for key, value in ("age", 1), ("age", "6M"), ("total", 500), ("size", 10), ("interval", 1):
            rotate = {"size": "4KiB", "count": 50, key: value}
            start(**{"appender.file.rotate." + k: v for k, v in rotate.items()})
            for n in range(100):
                log.error("item")
    """, quiet=False)
    same(5, done.stderr.count("is ignored"), done.stderr)
    same(500, sum(len(lines(name)) for name in os.listdir() if name.startswith("app.log")))


TOPIC = """
        import multiprocessing
        def central(topic="logs", **more):
            log.addHandler(rollway.Handler(**more, settings={"appender.b.type": "broker",
                "appender.b.brokers": sys.argv[1], "appender.b.topic": topic,
                "appender.b.compression": "none"}))
"""


def broker_with(*topics):
    if not options.program:
        raise Skip("no broker was named")
    # A program's end waits two seconds for spool and broker, less than a busy disk's syncs take.
    os.symlink(in_memory(), here("rollway"))  # in XDG_STATE_HOME
    broker = Broker(data=in_memory())
    for topic in topics:
        broker.create(topic)
    return broker


@scenario("a topic has the lines of spawned workers when the job has ended")
def _():
    broker = broker_with("logs")
    run(TOPIC + """
        def killed():
            central()
            log.warning("killed")
            log.handlers[0].flush()
            os.kill(os.getpid(), 9)
        if __name__ == "__main__":
            central()
            spawn = multiprocessing.get_context("spawn")
            with spawn.Pool(2, central) as pool:
                pool.map(log.warning, range(200))
            spawn.Process(target=killed).start()
    """, broker.address)
    same(201, broker.end("logs"))


@scenario("records name service and host, unless their line does")
def _():
    broker = broker_with("logs", "audit")
    run(TOPIC + """
        start()
        central(application="shop")
        central("audit", filename="audit.log")
        log.info("plain")
        log.info("own", extra={"service": "mail", "host": "db"})
    """, broker.address)
    for topic, service in ("logs", "shop"), ("audit", "app.py"):
        plain, own = broker.rollway("consume", topic, "-e", "-f", "%h\n").splitlines()
        same((f"service_name={service} host={socket.gethostname()}", ""), (plain.strip(), own))
    same(["plain", "own"], messages())


options = parse("program?")
main()
