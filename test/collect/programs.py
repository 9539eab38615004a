"""Collecting from Debian's nginx, PostgreSQL, logrotate and journald: programs.py ROLLWAY"""

import glob
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import uuid

from kit import Cluster, here, main, numbered, same, scenario, spawn, until
from kit.collector import Collector
from kit.daemon import Daemon
from kit.logs import Web
from kit.needs import need, need_mount_over, need_root
from kit.ports import free_port
from kit.process import options, scopes, write_file
from kit.run import Skip


def logrotate(pattern, *directives):
    need("logrotate")
    text = "\n".join([pattern + " {", "rotate 9", "compress", *directives, "}\n"])
    os.chmod(write_file(here("logrotate.conf"), text), 0o644)
    subprocess.run(["logrotate", "-f", "-s", here("status"), here("logrotate.conf")], check=True)


@scenario("nginx through logrotate and two stops, into three secured brokers of which one dies")
def _():
    need("nginx")
    options.secured = True
    cluster, port = Cluster(combined=True), free_port()
    cluster.create("logs", [(2, 3, 1)])
    os.mkdir(here("nginx"))
    temporary = "".join(
        f"{kind}_temp_path {here()};"
        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    )
    server = f"server {{ listen 127.0.0.1:{port}; return 204; }}"
    write_file(
        here("nginx.conf"),
        f"""daemon off; master_process off;
        pid {here("nginx.pid")}; events {{}}
        http {{ access_log {here("nginx/access.log")}; {temporary} {server} }}""",
    )
    nginx = Daemon(
        "nginx", "nginx", "-e", here("nginx/error.log"), "-c", here("nginx.conf"), port=port
    )
    c = Collector(cluster, here("nginx/access*.log"))
    for hundred in range(10):
        for i in range(100):
            same(204, nginx.call(f"/order/{hundred * 100 + i}")[0])
        if hundred == 0:  # what is rotated before its first look is history
            c.reaches(100)
        if hundred in (1, 5):
            c.reaches(hundred * 100)
            c.stop() if hundred == 1 else c.kill()
        if hundred in (3, 8):
            c.start()
        if hundred == 4:
            cluster[2].kill()
        logrotate(
            here("nginx/access.log"),
            "create",
            "delaycompress",
            "postrotate",
            f"kill -USR1 {nginx.process.pid}",
            "endscript",
        )
    c.reaches(1000)
    c.stop()
    c.once()
    same(list(range(1000)), sorted(int(re.search(r"/order/(\d+)", line)[1]) for line in c.stored()))


@scenario("PostgreSQL through copytruncate: a statement's lines have its level")
def _():
    need_root()
    programs = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"))
    if not programs:
        raise Skip("postgresql is not installed")
    home, bin = tempfile.mkdtemp(prefix="rollway-test-"), os.path.dirname(programs[-1])
    scopes[-1].callback(shutil.rmtree, home)
    shutil.chown(home, "postgres")
    user = [
        "setpriv",
        "--reuid=postgres",
        "--regid=postgres",
        "--clear-groups",
        "--pdeathsig",
        "KILL",
    ]
    subprocess.run(
        [*user, bin + "/initdb", "-N", "--no-locale", home + "/data"],
        cwd=home,
        check=True,
        capture_output=True,
    )
    log = here("postgresql-main.log")
    server = spawn(
        [
            *user,
            bin + "/postgres",
            "-D",
            home + "/data",
            "-k",
            home,
            "-h",
            "",
            "-F",
            "-c",
            "log_line_prefix=%m [%p] %q%u@%d ",
            "-c",
            "log_timezone=UTC",
        ],
        log,
        cwd=home,
    )

    def fail(table):
        words = [bin + "/psql", "-h", home, "-U", "postgres", "-c", f"select 1\nfrom {table}"]
        return "does not exist" in subprocess.run(words, capture_output=True, text=True).stderr

    broker = Web()
    c = Collector(broker, log, start=False)
    until(lambda: fail("first"), "PostgreSQL does not start")
    for table in ("second", "third"):
        c.once()
        assert fail(table)
        logrotate(log, "copytruncate")
    server.terminate()
    server.wait()
    c.once()
    errors = [re.search(r'"(\w+)"', r["line"]) for r in broker.search("level:error relation")]
    same(["first", "second", "third"], sorted(found[1] for found in errors))
    records = broker.records("logs")
    pairs = [(a, b) for a, b in zip(records, records[1:]) if b["line"].startswith("\tfrom ")]
    same(3, len(pairs))
    for statement, rest in pairs:
        same((statement["time"], statement.get("level")), (rest["time"], rest.get("level")))


class Journal:
    """A journald of our own, which has the scenario's folders as /run and /var/log."""

    def __init__(self):
        need_mount_over("/proc/sys/kernel/random/boot_id")
        need("journalctl", "/lib/systemd/systemd-journald")
        self.folder, self.boots = here("log/journal"), 0
        self.boot()

    def boot(self):
        if self.boots:
            self.process.terminate()
            self.process.wait()
        self.boots += 1
        self.run = here(f"run{self.boots}")
        os.makedirs(self.run)
        os.makedirs(self.folder, exist_ok=True)
        mounts = {
            self.run: "/run",
            here("log"): "/var/log",
            write_file(here("machine"), "ab" * 16 + "\n"): "/etc/machine-id",
            write_file(here("boot"), f"{uuid.uuid4()}\n"): "/proc/sys/kernel/random/boot_id",
        }
        script = "".join(f"mount --bind {ours} {usual}; " for ours, usual in mounts.items())
        script += "exec /lib/systemd/systemd-journald test"
        places = {"RUNTIME_DIRECTORY": "/run/journal", "LOGS_DIRECTORY": "/var/log/journal"}
        self.process = spawn(["unshare", "-m", "sh", "-ec", script], here("journald.log"), places)
        until(lambda: self.shown().count("Journal started") == self.boots, "it does not start")

    def shown(self):
        words = ["journalctl", "-q", "-o", "cat", "-D", self.folder]
        return subprocess.run(words, capture_output=True, text=True).stdout

    def write(self, messages):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as s:
            for message in messages:
                s.sendto(
                    f"MESSAGE={message}\nPRIORITY=3\nSYSLOG_IDENTIFIER=shop\n".encode(),
                    self.run + "/journal/socket",
                )
        return messages


@scenario("the journal is read from its start, and each entry once through kills and reboots")
def _():
    broker, journal = Web(), Journal()
    wanted = journal.write(numbered("before ", 50) + ["long " + "x" * 9000])
    c = Collector(broker, "--journal=" + journal.folder)

    def messages():
        entries = map(json.loads, c.stored() if c.count() else [])
        return [e["MESSAGE"] for e in entries if e.get("SYSLOG_IDENTIFIER") == "shop"]

    for turn in range(3):
        wanted += journal.write(numbered(f"running {turn} ", 50))
        until(lambda: len(messages()) >= len(wanted), c.log)
        wanted += journal.write(numbered(f"killed {turn} ", 50))
        c.kill()
        wanted += journal.write([f"last of boot {turn}"])
        until(lambda: wanted[-1] in journal.shown(), "journald does not store it")
        journal.boot()
        c.start()
    until(lambda: len(messages()) >= len(wanted), c.log)
    c.stop()
    same([], [s for s in (c.once() + c.log()).splitlines() if "created the topic" not in s])
    same(wanted, messages())
    same(len(wanted), len(broker.search("service_name:shop level:error", limit=1000)))
    c.env["PATH"] = here()
    assert "journalctl is not installed" in c.once(status=7)


main()
