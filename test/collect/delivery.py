"""A collector's spool, state and login, when brokers are away or refuse: delivery.py ROLLWAY"""

import os
import random
import shutil
import signal
import subprocess

from kit import Broker, free_port, here, main, numbered, same, scenario, until
from kit.collector import Collector, append
from kit.disks import small_disk
from kit.needs import need, need_mount_over, need_root
from kit.permits import PLAIN_MODULE
from kit.power import Power
from kit.process import write_file
from kit.secured import Secured

LOG = "logs/app.log"


def noise(count):
    """Lines of 1,000 bytes that shrink only by half."""
    some = random.Random(count)
    return [f"{i} {some.randbytes(500).hex()}" for i in range(count)]


def with_metrics(broker, *words, start=True):
    port = free_port()
    c = Collector(broker, here("logs"), "--metrics", f"127.0.0.1:{port}", *words, start=start)
    c.http = port
    return c


@scenario("without a broker the spool fills, the reading stops, and the lag is told")
def _():
    broker = Broker(start=False)
    wanted = noise(12000)
    append(LOG, wanted)
    append('logs/odd "name"\n\udcff', b"")
    c = with_metrics(broker, "--spool-size", "4MiB")
    c.says("is full: reading pauses")
    until(lambda: c.metric("rollway_collect_spool_full") == 1, "the gauge does not say so")
    status = c.status()
    assert 0 < status["spool_lines"] < len(wanted), status
    same(status["spool_lines"], c.metric("rollway_collect_spool_lines"))
    assert 0 < c.metric("rollway_collect_behind_bytes") <= status["logs"][0]["behind_bytes"]
    need("promtool")
    subprocess.run(["promtool", "check", "metrics"], input=c.call("/metrics")[1], check=True)
    assert "another collector uses" in c.once(status=6)
    os.remove(here(LOG))
    broker.start()
    until(lambda: c.metric("rollway_collect_stored_lines_total") == len(wanted), c.log)
    same(0, c.metric("rollway_collect_behind_bytes"))
    c.has_stored(wanted)
    broker.says("CreateTopics .* name=logs .*rollway.search=on")


@scenario("a kill at any of its syncs loses and repeats nothing")
def _():
    need("strace")
    broker, wanted = Broker(), []
    c = Collector(broker, here("logs"), start=False)
    for call in ("fdatasync", "fsync", "pwritev,pwrite64"):
        for when in range(1, 7):
            lines = numbered(f"{call} {when} " + "x" * 200, 1500)
            wanted += lines
            append(LOG, lines)
            c.wrap = [
                "strace",
                "-fqqo/dev/null",
                "-etrace=" + call,
                f"-einject={call}:signal=KILL:when={when}",
            ]
            c.may_end, c.words, c.env = (
                True,
                [here("logs"), "--exit"],
                {**c.env, "ASAN_OPTIONS": "detect_leaks=0"},
            )
            c.start()
            assert c.ends() in (0, -signal.SIGKILL), c.log()
    c.state, c.words = "down", [here("logs")]
    c.has_stored(wanted)


@scenario("power cuts of its host lose and repeat nothing")
def _():
    need_mount_over("/proc/sys/kernel/random/boot_id")
    broker, wanted = Broker(), []
    c = Collector(broker, here("logs"), start=False)
    os.mkdir(c.data)
    power = Power([c])
    try:
        for boot in range(4):
            lines = numbered(f"{boot} " + "x" * 200, 20000)
            append(LOG, lines)
            boot_id = write_file(here("boot_id"), f"{boot + 1:032x}\n")
            c.wrap = [
                "unshare",
                "-m",
                "sh",
                "-c",
                'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"',
                boot_id,
            ]
            c.start()
            c.reaches(len(wanted) + 1)
            power.cut()
            wanted += lines
        c.has_stored(wanted)
    finally:
        power.close()


@scenario("a full disk stops the reading until there is room")
def _():
    broker = Broker()
    with small_disk(16) as disk, Collector(broker, here("logs"), start=False) as c:
        c.data = disk + "/state"
        append(LOG, ["first"])
        c.start()
        c.reaches(1)
        subprocess.run(["dd", "if=/dev/zero", f"of={disk}/ballast", "bs=64k"], capture_output=True)
        append(LOG, noise(3000))
        c.says("or its disk, is full")
        os.remove(disk + "/ballast")
        c.has_stored(["first"] + noise(3000))


@scenario("damaged positions are refused, a torn last commit is not, and a lost spool is named")
def _():
    broker = Broker()
    append(LOG, ["one"])
    c = Collector(broker, here("logs"), start=False)
    c.once()
    path = c.data + "/positions"
    shutil.copy(path, here("older"))
    append(path, b"\0\0\1\0torn")
    append(LOG, ["two"])
    c.has_stored(["one", "two"])
    shutil.copy(path, here("intact"))
    shutil.copy(here("older"), path)
    assert "is older than the spool" in c.once(status=1)
    write_file(path, "something else")
    assert "corrupt" in c.once(status=1)
    shutil.copy(here("intact"), path)
    shutil.rmtree(c.data + "/spool")
    append(LOG, ["three"])
    assert "was corrupted or removed" in c.once()
    c.has_stored(["one", "two", "three"])


@scenario("a line that masks can not check stays on this host, is named, and stops no other")
def _():
    broker = Broker()
    broker.create("logs", rollway_mask_fields="password", max_message_bytes=100000)
    others, binary = numbered("a line that is fine ", 200), "\2\3\4 password=hunter2"
    long = "x" * 3_000_000 + " password=hunter2"
    append(LOG, [*others[:100], binary, binary, "password=hunter2", long, *others[100:]])
    c = with_metrics(broker)
    c.says("the broker refuses a line, which is kept in .*/dead: .*masks cannot be checked")
    c.says("app.log has a line that is too long for one record")
    for count in range(0, 31, 5):  # each refusal takes several syncs
        until(lambda: c.metric("rollway_collect_refused_lines_total") > count, c.log)
    until(lambda: "password=***" in c.stored() and c.stored()[-1] == others[-1], c.log)
    c.has_stored([*others[:100], "password=***", *others[100:]])
    same(["logs"], broker.topics())
    same(3, broker.rollway("dlq", "show", "--spool", c.data + "/spool", "--json").count("hunter2"))


@scenario("no rest of a line that was cut passes masks, also after a new start")
def _():
    broker = Broker()
    broker.create("logs", rollway_mask_fields="password")
    c = Collector(broker, here("logs"), start=False)
    out, err = "2026-01-01T00:00:00Z stdout ", "2026-01-01T00:00:00Z stderr "

    def add(name, content):
        append("logs/" + name, content)
        os.utime(here("logs/" + name), (0, 0))

    add("a.log", b"user=a password=")
    add("pod.log", [out + "P password=SECRET" + "1" * 16000])
    c.once(status=7)
    add("a.log", ["SECRET2 x=1", "whole"])
    add("pod.log", [err + "F other", out + "F SECRET3", out + "F next"])
    add("pod.log", [out + "P password=", *[out + "P " + "x" * 16384] * 200, out + "F SECRET4"])
    assert "too long" not in c.once(status=7)
    same([err + "F other", out + "F next", "whole"], sorted(s for s in c.stored() if "=" not in s))
    same(4, c.count())
    kept = broker.rollway("dlq", "show", "--spool", c.data + "/spool", "--json")
    same((4, 200), (kept.count("SECRET"), kept.count("x" * 16384)))


@scenario("a topic that is gone is not made again, and its lines wait for it")
def _():
    broker = Broker()
    append(LOG, ["one"])
    c = Collector(broker, here("logs"))
    c.says("created the topic logs")
    c.reaches(1)
    broker.rollway("topic", "delete", "logs", "--yes")
    until(lambda: not broker.topics(), "it is not deleted")
    append(LOG, ["password=hunter2"])
    c.says("no longer exists: restore it")
    c.stop()
    assert "topic logs no longer exists" in c.once(status=5)
    c.start()
    until(lambda: "lines wait in the spool: topic logs no longer exists" in c.log(), c.log)
    same([], broker.topics())
    broker.create("logs", rollway_mask_fields="password")
    c.has_stored(["password=***"])


@scenario("lines go on into a topic that is made again with fewer partitions")
def _():
    broker = Broker()
    append(LOG, ["one"])
    for partitions in (2, 3, 5, 7, 11):  # until the host's partition is not the first
        c = Collector(broker, here("logs"), topic=f"of{partitions}", start=False)
        broker.rollway("topic", "create", c.topic, "-p", partitions)
        c.start()
        c.reaches(1)
        if broker.end(c.topic, 0) == 0:
            break
    broker.rollway("topic", "delete", c.topic, "--yes")
    until(lambda: c.topic not in broker.topics(), "it is not deleted")
    broker.create(c.topic)
    append(LOG, ["two"])
    c.has_stored(["two"])


@scenario("hosts that are cloned while a line waits store that once, and each its own lines")
def _():
    broker = Broker()
    append(LOG, ["sent"])
    image = Collector(broker, here("logs"))
    image.reaches(1)
    until(lambda: image.status()["spool_lines"] == 0, image.log)
    broker.stop()
    append(LOG, ["waits"])
    until(lambda: image.status()["spool_lines"] == 1, image.log)
    image.kill()
    clones = {name: Collector(broker, here(name), start=False) for name in ("a", "b")}
    for name, c in clones.items():
        shutil.copytree(image.data, c.data)
        append(name + "/app.log", [name])
        c.start()
        until(lambda: c.status()["spool_lines"] == 2, c.log)
        c.kill()
    broker.start()
    for c in clones.values():
        c.once()
    same(["sent", "waits", "a", "b"], image.stored())


@scenario("a user who may only write logs in, and one who may not is told")
def _():
    broker = Secured(users=["host", "nobody"], anonymous_admin=True)
    broker.create("logs")
    broker.allow("allow host write topic logs")
    append(LOG, ["2026-01-01T00:00:00Z one"])

    def logging_in(user, password):
        lines = [
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            f'sasl.jaas.config={PLAIN_MODULE} username="{user}" password="{password}";',
        ]
        path = write_file(here(password), "\n".join(lines))
        return Collector(broker, here("logs"), "--command-config", path, start=False)

    logging_in("host", "wrong").once(status=4)
    assert "TOPIC_AUTHORIZATION_FAILED" in logging_in("nobody", "nobody-secret").once(status=4)
    c = logging_in("host", "host-secret")
    assert "requires the DescribeConfigs permission" in c.once()
    c.has_stored(["2026-01-01T00:00:00Z one"])


@scenario("a file that it may not read is named once, and read as soon as it may")
def _():
    need_root()
    broker = Broker()
    append("logs/closed/a.log", ["in a folder"])
    append("logs/secret.log", ["secret"])
    append(LOG, ["open"])
    for name in ("logs/closed", "logs/secret.log"):
        os.chown(here(name), 1, 1)
        os.chmod(here(name), 0o700)
    c = with_metrics(broker, start=False)
    rights = "-dac_override,-dac_read_search"
    c.wrap = ["setpriv", "--bounding-set", rights, "--inh-caps", rights]
    c.start()
    c.reaches(1)
    until(lambda: c.metric("rollway_collect_unreadable") == 1, "the gauge does not say so")
    for name in ("logs/closed", "logs/secret.log"):
        os.chmod(here(name), 0o755)
    c.has_stored(["open", "secret", "in a folder"], in_order=False)
    same(2, c.log().count("cannot be read: permission denied"), c.log())


main()
