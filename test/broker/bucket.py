"""The way to the bucket: `rollway cold check`, credentials, a broker's settings, backups."""

import glob
import http.server
import itertools
import json
import threading
import time

from kit import Broker, here, main, numbered, rollway, same, scenario, try_rollway
from kit.bucket import KEY, NAME, SECRET, Bucket, refusal
from kit.certificates import Certificate
from kit.process import write_file

# Whatever this machine has of them must not count.
NO_KEYS = {
    "AWS_" + name: "" for name in
    "ACCESS_KEY_ID SESSION_TOKEN SHARED_CREDENTIALS_FILE PROFILE EC2_METADATA_DISABLED "
    "WEB_IDENTITY_TOKEN_FILE CONTAINER_CREDENTIALS_RELATIVE_URI "
    "CONTAINER_CREDENTIALS_FULL_URI".split()
}


def check(bucket, *more, keys=True, status=0, env=None, words=()):
    settings = bucket.settings(keys) + ["rollway.cold." + one for one in more]
    sets = [word for one in settings for word in ("--set", one)]
    told = rollway("cold", "check", *sets, *words, status=status, env={**NO_KEYS, **(env or {})})
    assert SECRET not in told, told
    return told


def says(told, *phrases):
    assert all(one in told for one in phrases), told


def at_first(*faults):
    """Each request meets these in turn, and then succeeds."""
    turns = itertools.cycle([*faults, None])
    return lambda _: next(turns)


@scenario("a good bucket passes in six requests, whatever its prefix, and is left empty")
def _():
    bucket = Bucket()
    told = json.loads(check(bucket, "prefix=/a b+c=d&é/%2f", words=["--json"]))
    same((True, "a b+c=d&é/%2f/"), (told["ok"], told["prefix"]))
    same(["PUT", "GET", "GET", "LIST", "DELETE", "GET"], [r.kind for r in bucket.requests])
    assert all(r.key.startswith(told["prefix"]) for r in bucket.requests), bucket.requests
    same({}, bucket.objects)


@scenario("an S3 Express bucket is recognized by its name, or by its answer to a listing")
def _():
    bucket = Bucket()
    says(check(bucket, "bucket=logs--use1-az4--x-s3", status=1), "S3 Express", "general purpose")
    same([], bucket.requests)
    text = "<Message>A prefix must end in a delimiter.</Message>"
    with bucket.spoiled({"LIST": refusal(400, "InvalidRequest", text)}.get):
        says(check(bucket, status=1), "cannot list objects", "S3 Express", "general purpose")
    same({}, bucket.objects)


@scenario("what may pass is tried again")
def _():
    bucket = Bucket()
    for fault in refusal(503, "SlowDown"), "lost":
        with bucket.spoiled(at_first(fault)):
            check(bucket)
    once = {"PUT": refusal(200, "InternalError"), "GET": "cut", "LIST": "flip"}
    with bucket.spoiled(lambda kind: once.pop(kind, None)):
        check(bucket, "prefix=" + "p" * 7)
    same({}, bucket.objects)


@scenario("what is wrong with a bucket is told in words")
def _():
    bucket = Bucket()
    says(check(bucket, "secret.access.key=other", status=4), "secret access key is wrong")
    says(check(bucket, "access.key.id=other", status=4), "does not know the access key id")
    says(check(bucket, "bucket=other", status=1), "cannot write", "bucket does not exist")
    says(check(bucket, "region=eu-west-1", status=1), "it names the region us-east-1")
    for kind, fault, status, words in (
        ("LIST", refusal(403, "AccessDenied"), 4, "s3:ListBucket"),
        ("DELETE", refusal(403, "AccessDenied"), 4, "may be left in the bucket"),
        ("PUT", refusal(403, "RequestTimeTooSkewed"), 4, "clocks"),
        ("GET", (404, {}, b"<html>nothing</html>"), 1, "no answer of an S3 store"),
        ("GET", "flip", 1, "different bytes"),
        ("DELETE", (204, {}, b""), 1, "can still be read"),
    ):
        with bucket.spoiled(lambda asked: fault if asked == kind else None):
            says(check(bucket, status=status), words)
    with bucket.spoiled("whole"):
        says(check(bucket, status=1, words=["--timeout", "5s"]), "cannot read a part", "Range")
    with bucket.spoiled("hang"):
        says(check(bucket, status=3, words=["--timeout", "200ms"]), "has not answered within 200ms")


@scenario("https trusts the authority that is named, and no stranger")
def _():
    authority = Certificate(here(), "authority")
    bucket = Bucket(authority.issue("store"))
    check(bucket, "ssl.ca.location=" + authority.crt)
    says(check(bucket, status=1), "rollway.cold.ssl.ca.location")
    says(check(bucket, "ssl.ca.location=" + here("none"), status=2), "cannot read")


@scenario("keys come from the environment or a file, with a session token, and a file is read anew")
def _():
    bucket, path = Bucket(), here("credentials")
    bucket.keys = {"a": ("one", "token/1+="), "b": ("two", None)}
    says(check(bucket, keys=False, status=2), "no credentials")
    env = {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "one"}
    says(check(bucket, keys=False, env=env, status=4), "session token")
    check(bucket, keys=False, env={**env, "AWS_SESSION_TOKEN": "token/1+="})
    says(check(bucket, "credentials.file=" + path, keys=False, status=4), path)
    write_file(path, "[default]\naws_access_key_id = b\naws_secret_access_key = two\n")

    def rotate(kind):
        if kind == "LIST":
            bucket.keys = {"c": ("three", "t")}
            write_file(path, '{"AccessKeyId":"c","SecretAccessKey":"three","SessionToken":"t"}')

    with bucket.spoiled(rotate):
        check(bucket, "credentials.file=" + path, keys=False)


class Instance(http.server.BaseHTTPRequestHandler):
    """A stand-in for the metadata service, on loopback."""

    asked, key = [], KEY

    def do_PUT(self):
        self.reply("X-aws-ec2-metadata-token-ttl-seconds" in self.headers, "pass")

    def do_GET(self):
        keys = {"AccessKeyId": self.key, "SecretAccessKey": SECRET, "Token": "t"}
        text = json.dumps({**keys, "Expiration": "2999-01-01T00:00:00Z"})
        is_allowed = self.headers["X-aws-ec2-metadata-token"] == "pass"
        self.reply(is_allowed, text if self.path.endswith("/role") else "role\n")

    def reply(self, is_allowed, text):
        self.asked.append(self.path)
        self.send_response_only(200 if is_allowed else 401)
        self.end_headers()
        self.wfile.write(text.encode())


@scenario("the metadata service is asked only when a setting says so, and again for refused keys")
def _():
    bucket = Bucket()
    bucket.keys = {KEY: (SECRET, "t")}

    def rotate(kind):
        if kind == "LIST":
            bucket.keys, Instance.key = {"next": (SECRET, "t")}, "next"

    with http.server.HTTPServer(("127.0.0.1", 0), Instance) as service:
        threading.Thread(target=service.serve_forever, args=(0.05,), daemon=True).start()
        at = f"instance.metadata.endpoint=http://127.0.0.1:{service.server_port}"
        on = "instance.metadata.enable=true"
        says(check(bucket, at, keys=False, status=2), "no credentials")
        check(bucket, at, on, keys=False, status=2, env={"AWS_EC2_METADATA_DISABLED": "true"})
        same([], Instance.asked)
        with bucket.spoiled(rotate):
            check(bucket, at, on, keys=False)
        same(6, len(Instance.asked))
        service.shutdown()


@scenario("a broker hides the keys, and loads libcurl only for a bucket")
def _():
    bucket = Bucket()
    for settings, is_loaded in (bucket.settings()[:1], False), (bucket.settings(), True):
        with Broker(*settings) as b, open(f"/proc/{b.process.pid}/maps") as maps:
            same(is_loaded, "libcurl" in maps.read())
            told = b.try_start("--check-config").stdout + b.log() + str(b.describe(4, str(b.id)))
            assert SECRET not in told and KEY not in told, told
    wrong = [*bucket.settings(), "rollway.cold.endpoint=127.0.0.1:1"]
    done = try_rollway("dev", "--check-config", *(w for one in wrong for w in ("--set", one)))
    says(done.stderr, "rollway.cold.endpoint must begin with https://")


@scenario("a cluster is backed up into a bucket, only what is new, and restored from there")
def _():
    bucket, b, url = Bucket(), Broker(), f"s3://{NAME}/backups/a"
    sets = [word for one in bucket.settings()[2:] for word in ("--set", one)]

    def backup(source=b, to=url, **how):
        mark = len(bucket.requests)
        told = source.rollway("cluster", "backup", to, *sets, env={"TMPDIR": b.dir}, **how)
        same([], glob.glob(b.dir + "/rollway-backup*"))
        return told, [r.key for r in bucket.since(mark, "PUT")]

    def meet_a_second(kind):
        if kind == "PUT" and killed not in bucket.objects and not met:
            met.append(None)
            met[0] = b.try_rollway("cluster", "backup", url, *sets, env={"TMPDIR": b.dir})

    for topic in "same", "grows", "goes":
        b.create(topic)
        b.write(topic, numbered(topic, 100))
    met, killed = [], "backups/a/.rollway-backup.lock.0"
    bucket.objects[killed], bucket.written[killed] = b"", time.time()
    says(backup(status=6)[0], "another backup", killed)
    bucket.written[killed] -= 302
    with bucket.spoiled(meet_a_second):
        backup()
    same((6, []), (met[0].returncode, [key for key in bucket.objects if ".lock." in key]))
    b.write("grows", ["more"])
    b.delete("goes")
    before = dict(bucket.objects)
    with bucket.spoiled(lambda kind: refusal(403, "AccessDenied") if kind == "GET" else None):
        says(backup(status=4)[0], "s3:GetObject")
    says(backup(Broker(), status=6)[0], "another data directory")
    same(before, bucket.objects)
    foreign = "backups/a/data/goes-0/notes.txt"
    bucket.objects[foreign] = b"somebody else's"
    with bucket.spoiled("pages"):
        sent = backup(to=url + "/")[1]
        assert sent[-1].endswith(".manifest") and not any("/same-0/" in key for key in sent), sent
        assert before.items() <= bucket.objects.items(), "a backup has changed an object"
        rollway("backup", "prune", url, "--keep-last", 1, *sets)
    same([foreign], [key for key in bucket.objects if "/goes-0/" in key])
    same(1, rollway("backup", "verify", url, *sets).count("intact"))
    rollway("log", "restore", url + "/same-0", here("same-0"), *sets)
    rollway("log", "restore", url, here("restored"), *sets)
    restored = Broker(data=here("restored"))
    same([b.read(t) for t in ("same", "grows")], [restored.read(t) for t in ("same", "grows")])
    says(rollway("log", "restore", f"s3://{NAME}/none", here("no"), *sets, status=5), "manifest")
    key = next(key for key in bucket.objects if "/same-0/" in key and ".log." in key)
    bucket.objects[key] = bytes(len(bucket.objects[key]))
    says(rollway("log", "restore", url, here("damaged"), *sets, status=1), "same-0")
    says(rollway("backup", "verify", url, *sets, status=8), key)


main()
