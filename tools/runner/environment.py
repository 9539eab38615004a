"""The environment of all jobs, in which nothing leads to the user's brokers, settings or data."""
import contextlib
import os
import tempfile

# All other variables that begin with ROLLWAY or KAFKA would configure a broker or a command.
FOR_TESTS = {"ROLLWAY_" + name for name in """
    BUILDAH INTEROP_CACHE INTEROP_LENIENT JOBS KAFKA_JARS KEEP_FAILED NGINX_TESTS OLD PATIENCE PEERS
    PORTS PROGRAMS_CACHE ROUNDS SEED TIDY_NODES WERROR""".split()}


def isolate(stack: contextlib.ExitStack) -> None:
    for name in list(os.environ):
        if name.startswith(("ROLLWAY", "KAFKA")) and name not in FOR_TESTS:
            del os.environ[name]
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="rollway-run-"))
    os.chmod(folder, 0o755)  # some tests become another user
    # Rings, spools and notes of progress lie there, unless a test names another place.
    os.environ["XDG_STATE_HOME"] = folder + "/state"
    os.mkdir(folder + "/state")
    # Many container images set it. Each of thousands of Python processes would compile its modules.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    # Debian keeps logrotate, nginx and ip out of the path of ordinary users.
    os.environ["PATH"] += ":/usr/sbin:/sbin"
