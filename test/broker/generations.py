"""A cluster's backup only adds: generations.py ROLLWAY"""

import fcntl
import glob
import json
import os
import shutil
import threading

from kit import Broker, here, main, numbered, options, rollway, same, scenario, spawn, try_rollway
from kit import text_of, until, values
from kit.bucket import NAME, Bucket
from kit.logins import PLAIN_MODULE, connect, is_served, scram
from kit.process import write_file
from kit.secured import Secured

SAME_ID = "cluster.id=QmFja3VwcyBvbmx5IGFkZA"


def back_up(b, *more, status=0):
    done = b.try_rollway("cluster", "backup", "backup", *more)
    same(status, done.returncode, done.stderr)
    return done.stderr


def generations(place="backup", *more):
    return json.loads(rollway("backup", "list", "--json", place, *more))


def files():
    paths = glob.glob("backup/**", recursive=True)
    return {path: open(path, "rb").read() for path in paths if os.path.isfile(path)}


def restored(*more, settings=()):
    folder = here("restored%d" % len(glob.glob(here("restored*"))))
    rollway("log", "restore", "backup", folder, *more)
    return Broker(*settings, data=folder)


def in_bucket(bucket):
    """The words that name a backup there."""
    return [f"s3://{NAME}/backup", *(w for one in bucket.settings()[2:] for w in ("--set", one))]


def login_of(user):
    login = f'{PLAIN_MODULE} username="{user}" password="{user}-secret";'
    return write_file(here(user + ".properties"), "security.protocol=SASL_PLAINTEXT\n"
                      f"sasl.mechanism=PLAIN\nsasl.jaas.config={login}\n")


def with_records(*settings):
    b = Broker(*settings)
    b.create("t")
    b.write("t", numbered("former", 50))
    return b


@scenario("a generation shares what is unchanged, and each is restored as it was")
def _():
    b = with_records()
    b.create("keyed", cleanup_policy="compact")
    b.write("keyed", ["first"], key="k")
    back_up(b)
    first, before = files(), b.read("t")
    b.write("t", ["fresh"])
    b.write("keyed", ["later"], key="k")
    b.delete_records("t", 0, 10)
    back_up(b)
    assert first.items() <= files().items(), "a file has changed"
    added = b"".join(data for path, data in files().items() if path not in first)
    same([b"fresh", b"later"], [w for w in (b"former", b"first", b"fresh", b"later") if w in added])
    newest = restored()
    same([b.read(t) for t in ("t", "keyed")], [newest.read(t) for t in ("t", "keyed")])
    old = generations()[0]
    same(before, restored("--generation", old["generation"]).read("t"))
    same(before, restored("--at", old["made_ms"]).read("t"))
    assert "no generation up to" in rollway("log", "restore", "backup", "x", "--at=-1h", status=5)
    rollway("log", "restore", "backup/t-0", "t-0")
    same(values(b.read("t")), rollway("log", "export", "t-0").split())


@scenario("many small pieces are joined, and the rule removes only what no generation needs")
def _():
    b = with_records()
    for i in range(33):
        b.write("t", ["more%d" % i])
        back_up(b, "--keep-last", 2)
    same(2, len(generations()))
    same(33, len(os.listdir("backup/data/t-0")), "the joined piece, and those of the one before")
    same(2, rollway("backup", "verify", "backup").count("intact"))
    back_up(b, "--keep-last", 1)
    same(1, len(os.listdir("backup/data/t-0")))
    same(b.read("t"), restored().read("t"))
    (only,) = generations()
    rollway("backup", "prune", "backup", "--forget", only["generation"], status=1)


@scenario("a cluster that comes up empty replaces nothing, even if clients use it")
def _():
    b = with_records(SAME_ID)
    back_up(b, "--metrics-file", "age.prom")
    first, age = files(), text_of("age.prom")
    assert " %d\n" % (generations()[0]["made_ms"] // 1000) in age, age
    os.remove("age.prom")
    empty = Broker(SAME_ID)
    for _ in "without the topic", "with a namesake":
        said = back_up(empty, "--keep-last", 1, "--metrics-file", "age.prom", status=8)
        assert "was recreated" in said and "t-0" in said and not os.path.exists("age.prom"), said
        same(first, files())
        empty.rollway("produce", "t", stdin="new\n")
    back_up(empty, "--accept-loss")
    for _ in range(2):
        back_up(empty, "--keep-last", 1)
    same(["complete", "after a loss", "complete"], [g["status"] for g in generations()])
    same(b.read("t"), restored("-g", generations()[0]["generation"]).read("t"))


@scenario("a partition that has shrunk keeps its copy, and one that has forked is reported")
def _():
    b = with_records()
    b.stop()
    shutil.copytree(b.data, "earlier")
    b.start()
    b.write("t", ["lost", "too"])
    whole = b.read("t")
    back_up(b)
    b = Broker(data=here("earlier"))
    assert "t-0, which has lost records" in back_up(b, "--keep-last", 1, status=8)
    same(whole, restored().read("t"))
    b.write("t", ["other", "records", "here"])
    assert "another record at offset 51" in back_up(b, status=8)
    back_up(b, "--keep-last", 1)
    same(b.read("t"), restored().read("t"))
    same(whole, restored("-g", generations()[0]["generation"]).read("t"))


@scenario("damage in the backup is named, stops the pruning, and is mended by the next run")
def _():
    b = with_records()
    back_up(b)
    back_up(b)
    (piece,) = glob.glob("backup/data/t-0/*")
    with open(piece, "r+b") as f:
        f.write(b"\1")
    done = try_rollway("backup", "verify", "backup")
    same((8, 2, 1), (done.returncode, done.stdout.count("damaged"), done.stderr.count(piece)))
    assert "is incomplete" in rollway("backup", "prune", "backup", "--keep-last", 1, status=8)
    assert "fetched again" in back_up(b)
    same(3, rollway("backup", "verify", "backup").count("intact"))
    newest = generations()[-1]["generation"]
    write_file(f"backup/generations/{newest}.manifest", "rollway-backup 3\n")
    assert "is corrupt" in back_up(b, "--keep-last", 1, status=8)
    rollway("backup", "prune", "backup", "--forget", newest)
    same(3, len(generations()))
    manifests = sorted(glob.glob("backup/generations/*"))
    shutil.copy(manifests[-1], "backup/generations/29990101T000000.000Z.manifest")
    assert "in the future" in back_up(b, "--keep-within", "30d", status=8)
    same(5, len(generations()))


@scenario("a span that could be misread removes no generation")
def _():
    b = with_records()
    back_up(b)
    (manifest,) = glob.glob("backup/generations/*.manifest")
    os.rename(manifest, "backup/generations/20200101T000000.000Z.manifest")
    assert "write days as 30d" in back_up(b, "--keep-within", "30")
    for span in ("30", "1M", "1m", "1m15d"):
        done = try_rollway("backup", "prune", "backup", "--keep-within", span)
        same((0, 2), (done.returncode, len(generations())), span)
        assert "every generation is kept" in done.stderr, done.stderr
    for span in ("30min", "1h30m", "500ms"):
        same("", try_rollway("backup", "prune", "backup", "--dry", "--keep-within", span).stderr)
    rollway("backup", "prune", "backup", "--keep-within", "30min")
    same(1, len(generations()))


@scenario("a run that is killed, or meets another, spoils nothing")
def _():
    b, bucket = with_records(), Bucket()
    url, *sets = in_bucket(bucket)
    back_up(b)
    with open("backup/.rollway-backup.lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        assert "another backup" in back_up(b, status=6)
        rollway("backup", "prune", "backup", status=6)
    assert "of a cluster" in rollway("log", "backup", b.data, "backup", status=6)
    b.rollway("cluster", "backup", url, *sets, env={"TMPDIR": b.dir})
    before, run = dict(bucket.objects), []
    b.write("t", ["new"])

    def kill_behind_a_piece(_):
        if any("/t-0/" in key for key in bucket.objects.keys() - before.keys()):
            run[0].kill()
            return "away"

    with bucket.spoiled(kill_behind_a_piece):
        words = [options.program, "cluster", "backup", "-b", b.address, url, *sets]
        run.append(spawn(words, "killed.out", env={"TMPDIR": b.dir}))
        until(lambda: run[0].poll() is not None, "the backup does not end")
    same(1, len(generations(url, *sets)))
    for key in bucket.objects:
        bucket.written[key] -= 302  # its lock has run out
    rollway("backup", "prune", url, *sets)
    same(before, bucket.objects)


@scenario("a restored node has the retention that the old one's file gave its topics")
def _():
    b = with_records("log.retention.hours=8760")
    back_up(b)
    same(str(8760 * 3600000), restored().configs("t")["retention.ms"])


@scenario("users are stored only encrypted, and only for who may alter the cluster")
def _():
    b = Secured(anonymous_admin=True, users=["viewer"])
    b.rollway("user", "set", "ann", stdin="ann's own\n")
    b.rollway("acl", "allow", "viewer", "describe", "describe-configs", "--cluster")
    ask = {"resources": [{"resource_type": 100, "resource_name": "", "configuration_keys": None}]}
    (refused,) = b.log_in("viewer").ask("DescribeConfigs", 4, **ask)["results"]
    same((31, []), (refused["error_code"], refused["configs"]))
    viewer = login_of("viewer")
    as_viewer = ("cluster", "backup", "partial", "-b", b.address, "--command-config", viewer)
    assert "topics that this user may not see" in b.try_rollway(*as_viewer).stderr
    assert "need Alter" in b.rollway(*as_viewer, env={"ROLLWAY_BACKUP_PASSPHRASE": "x"}, status=4)
    back_up(b, "--passphrase-file", write_file(here("phrase"), "open sesame\n"))
    keys = b.ask("DescribeConfigs", 4, **ask)["results"][0]["configs"][0]["value"].encode()
    assert not any(keys in data or b"ann" in data for path, data in files().items()
                   if "scram-users" in path)
    b.stop()
    b.wipe()
    assert "--no-users" in rollway("log", "restore", "backup", b.data, status=2)
    said = rollway("log", "restore", "backup", b.data, status=4,
                   env={"ROLLWAY_BACKUP_PASSPHRASE": "open barley"})
    assert "passphrase is wrong" in said, said
    rollway("log", "restore", "backup", b.data, env={"ROLLWAY_BACKUP_PASSPHRASE": "open sesame"})
    b.start()
    assert is_served(scram(connect(b.port), "ann", "ann's own"))


@scenario("a cluster that clients have filled anew is told from one that was restored")
def _():
    b = with_records(SAME_ID)
    back_up(b)
    refilled, other = Broker(SAME_ID), Broker()
    for new in refilled, other:
        new.create("t")
        new.write("t", numbered("new", 60))
    assert "was recreated" in back_up(refilled, "--keep-last", 1, status=8)
    again = Broker(SAME_ID)
    again.rollway("cluster", "restore", "backup", "-y")
    back_up(again, "--keep-last", 1)
    same(["complete"], [g["status"] for g in generations()])
    back_up(other, "--accept-loss", "--keep-last", 1)
    same(["complete", "after a loss"], [g["status"] for g in generations()])
    same(b.read("t"), restored("-g", generations()[0]["generation"]).read("t"))


@scenario("a new cluster whose records cannot be compared costs no generation")
def _():
    back_up(with_records(SAME_ID))
    new = Broker(SAME_ID)
    new.create("t")
    new.write("t", numbered("new", 60))
    new.delete_records("t", 0, 55)
    assert "only in earlier generations" in back_up(new, "--keep-last", 1)
    same(2, len(generations()))


@scenario("the last copy of what a run could not see stays until another run makes up for it")
def _():
    b = Secured(anonymous_admin=True, users=["viewer"])
    for topic in "t", "secret":
        b.create(topic)
        b.write(topic, ["one"])
    b.rollway("acl", "allow", "viewer", "describe", "describe-configs", "--cluster")
    b.rollway("acl", "allow", "viewer", "read", "describe-configs", "-t", "t")

    def keeps_oldest(*more):
        oldest = generations()[0]
        said = back_up(b, "--keep-last", 1, *more)
        assert "was deleted" not in said, said
        same(oldest in generations(), "last copy" in said, said)
        return oldest in generations()

    back_up(b)
    for _ in range(3):
        assert keeps_oldest("-b", b.address, "--command-config", login_of("viewer"),
                            "--visible-only")
    same(3, len(generations()))
    b.rollway("user", "set", "ann", stdin="ann's own\n")
    key = ("--passphrase-file", write_file(here("phrase"), "open sesame\n"))
    assert not keeps_oldest(*key)
    for _ in range(2):
        assert keeps_oldest("--no-users")
    assert not keeps_oldest(*key)
    same(1, len(generations()))


@scenario("in a bucket, no intact generation goes in favour of a damaged one")
def _():
    b, bucket = with_records(), Bucket()
    place = in_bucket(bucket)
    b.create("keyed", cleanup_policy="compact")

    def run(*more, status=0):
        return b.rollway("cluster", "backup", *place, *more, env={"TMPDIR": b.dir}, status=status)

    def write_and_damage(topic):
        b.write(topic, ["fresh" + topic], key="k")
        run()
        (key,) = [key for key, data in bucket.objects.items() if b"fresh" + topic.encode() in data]
        bucket.objects[key] = bucket.objects[key].replace(b"fresh", b"flesh")
        return key

    run()
    write_and_damage("keyed")
    run("--keep-last", 1, "--verify")
    same(1, rollway("backup", "verify", *place).count("intact"))
    key = write_and_damage("t")
    assert key in run("--keep-last", 1, status=8)
    assert key in rollway("backup", "prune", *place, "--keep-last", 1, status=8)
    rollway("backup", "verify", *place, "-g", generations(*place)[0]["generation"])
    del bucket.objects[key]
    run("--keep-last", 1)
    same(1, rollway("backup", "verify", *place).count("intact"))


@scenario("of three backups that begin at once in a bucket, one is made")
def _():
    b, bucket = with_records(), Bucket()
    words = [options.program, "cluster", "backup", "-b", b.address, *in_bucket(bucket)]
    all_listed, held = threading.Barrier(3), []

    def let_all_see_each_other(kind):
        if kind == "LIST" and len(held) < 3:
            held.append(kind)
            all_listed.wait()
        elif kind == "DELETE":
            until(lambda: len(bucket.since(0, "LIST")) >= 3, "one has not listed the locks")

    with bucket.spoiled(let_all_see_each_other):
        runs = [spawn(words, f"run{i}.out", env={"TMPDIR": b.dir}) for i in range(3)]
        until(lambda: all(run.poll() is not None for run in runs), "a backup does not end")
    same([0, 6, 6], sorted(run.poll() for run in runs))
    same(1, len(generations(*in_bucket(bucket))))


main()
