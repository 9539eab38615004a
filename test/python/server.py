"""The wheel of python/server, installed by pip, and examples/testing: server.py ROLLWAY."""

import glob
import os
import shutil
import subprocess
import textwrap

from kit import TOP, Skip, here, main, options, parse, same, scenario, spawn, until
from kit.needs import need
from kit.process import environment, text_of, write_file

PYTHON = "/usr/bin/python3"  # Debian's has pytest and the Kafka client
PYTEST = ["venv/bin/python", "-m", "pytest", "-q"]
IMPORTS = "import os, threading, time, pytest\nfrom rollway_server import Cluster, Error\n"


def run(*command, status=0, cwd=None, **env):
    done = subprocess.run(command, env=environment(env), cwd=cwd, text=True, timeout=600,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    same(status, done.returncode, done.stdout[-4000:])
    return done.stdout


def install():
    pack = "import server_wheel as w, sys; w.from_build(*map(w.Path, sys.argv[1:]))"
    run(PYTHON, "-B", "-c", pack, os.path.dirname(options.program), here(),
        PYTHONPATH=TOP + "/python/server")
    run(PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", "venv")
    pip = glob.glob("/usr/share/python-wheels/pip-*.whl")[0] + "/pip"
    run("venv/bin/python", pip, "install", "--no-index", *glob.glob("*.whl"))


def tests(code):
    return write_file("test_it.py", IMPORTS + textwrap.dedent(code))


@scenario("the fixtures serve a stock client under xdist, and nodes restart with their data")
def _():
    install()
    assert "rollway" in run("venv/bin/rollway", "version")
    shutil.copy(TOP + "/examples/testing/pytest/test_orders.py", ".")
    tests("""
        def test_restarts(rollway_cluster):
            c = rollway_cluster
            c.run("produce", "t", input="kept")
            c.node(2).restart()
            c.wait_until_healthy()
            for node in c.nodes:
                node.kill()
            c.start()
            c.wait_until_healthy()
            assert c.run("consume", "t", "-e") == "kept\\n"

        def test_protobuf(rollway_broker, tmp_path):
            (tmp_path / "a.proto").write_text('syntax = "proto3"; message A { int32 n = 1; }')
            rollway_broker.run("schema", "register", "a-value", tmp_path / "a.proto")
            assert "a-value" in rollway_broker.run("schema", "list")

        @pytest.mark.parametrize("rollway_settings", [{"auto.create.topics.enable": False}])
        def test_settings(rollway_broker):
            with pytest.raises(Error, match="missing"):
                rollway_broker.run("produce", "missing", input="x")

        def test_mistakes():
            with pytest.raises(Error, match="num.partitons"):
                Cluster(3, {"num.partitons": 2})
            with pytest.raises(ValueError, match="listeners"):
                Cluster(1, {"listeners": "PLAINTEXT://127.0.0.1:0"})

        def test_it_outlives_the_starting_thread():
            started = []
            thread = threading.Thread(target=lambda: started.append(Cluster()))
            thread.start()
            thread.join()
            with started[0] as c:
                c.run("topic", "create", "t")
            assert c.node(1).pid is None and not c.directory.exists()
    """)
    assert "7 passed" in run(*PYTEST, "-n", "2", ROLLWAY_NUM_PARTITIONS="ignored")


@scenario("a failed test shows the broker's log")
def _():
    install()
    code = "def test_it(rollway_broker): assert 'orders' in rollway_broker.run('topic', 'list')"
    report = run(*PYTEST, "-n", "1", tests(code), status=1)
    assert "data directory is open" in report.partition("- Rollway log -")[2], report


def is_running(pid):
    try:
        return text_of(f"/proc/{pid}/stat").rpartition(") ")[2][0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


@scenario("nothing is left when pytest is killed, although its forked child lives", "0")
@scenario("nor when the controller of xdist is killed", "1")
def killed(workers):
    install()
    pytest = spawn([*PYTEST, "-n", workers, tests("""
        def test_it(rollway_cluster):
            with open("new", "w") as f:
                print(rollway_cluster.directory, *(n.pid for n in rollway_cluster.nodes), file=f)
            if os.fork() == 0:
                os.rename("new", "started")
                while os.path.exists("started"):
                    time.sleep(0.1)
                os._exit(0)
            time.sleep(600)
    """)], "pytest.log")
    until(lambda: os.path.exists("started"), "the test does not start")
    directory, *pids = text_of("started").split()
    same([True] * 3, [is_running(pid) for pid in pids])
    pytest.kill()
    until(lambda: not any(map(is_running, pids)), "nodes are left")
    until(lambda: not os.path.exists(directory), "the directory is left")
    os.unlink("started")


@scenario("the example for JUnit", "junit", "mvn -q -B dependency:resolve", "mvn -B test",
          "Tests run: 1, Failures: 0")
@scenario("the example for Go", "go", "go mod download", "go test -v -count=1 -vet=all",
          "PASS: TestRoundTrip")
@scenario("the example for Node.js", "node", "npm install --prefer-offline --no-audit", "npm test",
          "pass 1")
def example(name, fetch, test, success):
    need(fetch.split()[0])
    shutil.copytree(f"{TOP}/examples/testing/{name}", name)
    if subprocess.run(fetch.split(), cwd=name, capture_output=True, timeout=600).returncode:
        raise Skip(f"`{fetch}` fails")
    path = os.path.dirname(options.program) + ":" + os.environ["PATH"]
    output = run(*test.split(), cwd=name, PATH=path)
    assert success in output, output


parse("program")
main()
