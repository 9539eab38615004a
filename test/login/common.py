"""What the tests of this folder share."""

import atexit
import os
import shutil
import signal
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "support"), os.path.join(HERE, "..", "interop")]
from broker import Broker  # noqa: E402
from ports import free_port  # noqa: E402

ROLLWAY = os.path.abspath(sys.argv[1])
FOLDER = tempfile.mkdtemp(prefix="rollway-login-")
atexit.register(shutil.rmtree, FOLDER)


def here(name):
    return os.path.join(FOLDER, name)


def secured(protocols, *settings, **how):
    """A broker whose first listener is open; b.ports has those of {name: protocol} besides."""
    ports = {name: free_port() for name in ("OPEN", *protocols)}
    listeners = ",".join("%s://127.0.0.1:%d" % pair for pair in ports.items())
    protocols = ",".join("%s:%s" % pair for pair in {"OPEN": "PLAINTEXT", **protocols}.items())
    named = ("listeners=" + listeners, "listener.security.protocol.map=" + protocols)
    b = Broker(ROLLWAY, *named, "rollway.shards=2", *settings, port=ports["OPEN"], **how)
    b.ports = ports
    b.says("start_ms=")
    return b


def restart(b, *more):
    """Waits for all of its listeners."""
    starts = b.log().count("start_ms=")
    b.restart(signal.SIGTERM, *more)
    b.until(lambda: b.log().count("start_ms=") > starts, "the next start")


def rollway(*words, stdin="", **environment):
    env = {k: v for k, v in os.environ.items() if not k.startswith(("ROLLWAY", "KAFKA"))}
    return subprocess.run(
        [ROLLWAY, *map(str, words)],
        input=stdin,
        capture_output=True,
        text=True,
        timeout=120,
        env={**env, **environment},
    )


def checked(*settings, **environment):
    """What --check-config makes of them."""
    words = [word for s in settings for word in ("--set", s)]
    return rollway("server", "--check-config", *words, **environment)


def mistake(words, *settings, **environment):
    done = checked(*settings, **environment)
    assert done.returncode == 2 and words in done.stderr, (words, done.returncode, done.stderr)
    assert "secret" not in done.stderr, done.stderr


def is_super_user(c):
    answer = c.ask("DescribeLogDirs", 4, topics=[])
    assert answer["error_code"] in (0, 31), answer
    return answer["error_code"] == 0
