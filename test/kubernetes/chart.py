#!/usr/bin/python3
"""The Helm chart, from its values to nodes that serve. script/test try-chart runs this."""

import base64
import json
import os
import subprocess

import yaml
from machines import SPACE, Kubernetes, Pod, get, helm

from kit import apache, main, same, scenario, spawn, stays, step, text_of, until, write_file
from kit.bucket import KEY, NAME, SECRET, Bucket
from kit.certificates import openssl
from kit.collector import append
from kit.needs import need, need_root

CONSOLE = "/rollway.v1.AdminService/"
SECURED = {
    "tls": {"secret": "tls"},
    "auth": {"secret": "users", "allow": {"shop": [["producer", "--topic", "shop.*"]]}},
    "external": {"type": "NodePort"},
    "racksFromZones": True,
    "serviceMonitor": {"enabled": True},
}
OPEN = {"enabled": False}
SMALL = {"rollway.shards": 1, "log.retention.ms": 604800000}


def rendered_by_name(name, **values):
    done = helm("template", name, **values)
    same(0, done.returncode, done.stderr)
    return {(one["kind"], one["metadata"]["name"]): one
            for one in yaml.safe_load_all(done.stdout) if one}


def rendered(name, **values):
    return {kind: one for (kind, _), one in rendered_by_name(name, **values).items()}


def begin():
    need("helm", "kube-apiserver", "etcd", "curl", "socat")
    need_root()
    return Kubernetes()


def start(pods):
    for pod in pods:
        pod.start()
    for pod in pods:
        pod.gets_ready()


def through_port_forward(pod, call, body):
    command = ["curl", "-sS", "--noproxy", "*", "--fail-with-body", "--json", json.dumps(body)]
    command += ["-H", "Origin: http://localhost:9644"]
    command = [*pod.place.wrap, *command, "http://localhost:9644" + CONSOLE + call]
    done = subprocess.run(command, capture_output=True, text=True)
    same(0, done.returncode, done.stdout + done.stderr)


@scenario("values: each rendering is the same, releases differ, and mistakes are refused")
def _():
    need("helm")
    one = rendered("a", **SECURED)
    same(one, rendered("a", **SECURED), "a second rendering")
    same(helm("template", "a").stdout, helm("template", "a").stdout, "with generated passwords")
    claims = [rendered(n)["StatefulSet"]["spec"]["volumeClaimTemplates"][0] for n in "ab"]
    assert len({c["metadata"]["annotations"]["rollway/cluster-id"] for c in claims}) == 2
    for words, values in {
        "voters=1": {"replicas": 1},
        "replica": {"replica": 4},
        "external.insecure": {"external": {"type": "NodePort"}},
        "external.host": {"external": {"type": "LoadBalancer", "insecure": True}},
        "set clusterId": {"kafkaControllers": {"servers": ["c:9094"]}},
        "generated password": {"kafkaControllers": {"servers": ["c:9094"]}, "clusterId": "A" * 22},
        "needs auth.enabled": {"auth": {**OPEN, "allow": {"a": [["all"]]}}},
        "name and endpoint": {"bucket": {"name": "logs"}},
        "either claim or url": {"backup": {"schedule": "@daily"}},
        "needs bucket.endpoint": {"backup": {"schedule": "@daily", "url": "s3://b/p"}},
        "need a passphrase": {"backup": {"schedule": "@daily", "claim": "c"}},
        "set by the chart": {"config": {"node.id": 1}},
    }.items():
        done = helm("template", "a", **values)
        assert done.returncode and words in done.stderr, (values, done.stderr)


def make_credentials(k, release, status=0):
    """Runs the hook with the permissions of its own account."""
    name = release + "-credentials"
    parts = rendered_by_name(release)
    if not os.path.exists(name):
        k.api("/api/v1/~/serviceaccounts", parts["ServiceAccount", name])
        for kind in ("Role", "RoleBinding"):
            k.api(f"/apis/rbac.authorization.k8s.io/v1/~/{kind.lower()}s", parts[kind, name])
        k.api("/apis/batch/v1/~/jobs", parts["Job", name])
    job = Pod(k, name, k.api("/apis/batch/v1/~/jobs/" + name)["spec"]["template"]["spec"])
    token = k.api(f"/api/v1/~/serviceaccounts/{name}/token", {"spec": {}})["status"]["token"]
    os.makedirs(account := name + "/var/run/secrets/kubernetes.io/serviceaccount", exist_ok=True)
    write_file(account + "/token", token)
    write_file(account + "/ca.crt", text_of("certificates/apiserver.crt"))
    server = ("KUBERNETES_SERVICE_HOST=10.0.0.254", "KUBERNETES_SERVICE_PORT=443")
    job.run(*server, *job.container["command"], status=status)


@scenario("defaults: passwords are generated once, and never for nodes that run without them")
def _():
    k = begin()
    one = {"config": SMALL, "replicas": 1, "voters": 1}
    spawn(["socat", "TCP-LISTEN:443,bind=10.0.0.254,fork", "TCP:127.0.0.1:6443"], "socat.log")
    k.install("old", auth=OPEN, **one)
    refused = helm("upgrade", "old", **one)
    assert refused.returncode and "auth.enabled=false" in refused.stderr, refused.stderr
    make_credentials(k, "old", status=1)
    k.install("old", auth=OPEN, **{**one, "replicas": 0})
    make_credentials(k, "old")
    k.install("old", **one)

    make_credentials(k, "new")
    passwords = k.files({"secret": {"secretName": "new-credentials"}})
    others = k.files({"secret": {"secretName": "old-credentials"}})
    same(6, len({*passwords.values(), *others.values()}), "different passwords")
    k.install("new", **one)
    make_credentials(k, "new")
    same(passwords, k.files({"secret": {"secretName": "new-credentials"}}), "after an upgrade")
    (pod,) = k.pods("new")
    job = k.api("/apis/batch/v1/~/jobs", rendered_by_name("new", **one)["Job", "new-users"])
    job = Pod(k, "new-users", job["spec"]["template"]["spec"])
    k.stop()

    start([pod])
    job.run(*job.container["command"])
    stranger = ["-u", "ROLLWAY_COMMAND_CONFIG", "rollway", "-b", pod.place.host + ":9092"]
    job.run("env", *stranger, "topic", "list", status=3)
    console = f"http://{pod.place.host}:9644{CONSOLE}CreateTopic"
    login = "Basic " + base64.b64encode(b"admin:" + passwords["admin"].encode()).decode()
    same(401, get(console, {"topic": "t"})[0], "without a login")
    same(200, get(console, {"topic": "t"}, Authorization=login)[0], "as admin")


@scenario("open: a fourth node, the console, and a pod that waits until it may stop")
def _():
    k = begin()
    k.install("logs", config=SMALL, auth=OPEN)
    before = k.api("/apis/apps/v1/~/statefulsets/logs")["spec"]["template"]
    k.install("logs", config=SMALL, auth=OPEN, replicas=4)
    same(before, k.api("/apis/apps/v1/~/statefulsets/logs")["spec"]["template"], "the pods")
    pods = k.pods("logs")
    refused = helm("upgrade", "logs", config=SMALL, auth=OPEN, replicas=5, voters=5)
    assert refused.returncode and "Forbidden" in refused.stderr, refused.stderr
    balancers = {"type": "LoadBalancer", "host": "k{node}.test", "insecure": True}
    k.install("one", config=SMALL, auth=OPEN, replicas=1, voters=1, external=balancers)
    (alone,) = k.pods("one")
    k.stop()

    start(pods)
    assert "brokers 4 " in pods[3].run("rollway", "cluster", "health", "-e")
    through_port_forward(pods[0], "GetCluster", {})
    through_port_forward(pods[0], "CreateTopic", {"topic": "t"})
    same(403, get(f"http://{pods[0].place.host}:9644{CONSOLE}GetCluster", {})[0], "another pod")
    pods[0].run("rollway", "produce", "t", stdin="hello\n")

    step("a pod waits while another is down")
    pods[1].process.kill()
    hook = pods[2].before_stop()
    stays(lambda: hook.poll() is None, "the hook does not wait", 15)
    pods[1].start()
    same(0, hook.wait(120), "the hook")

    step("a rolling update")
    for pod in reversed(pods):
        same(0, pod.before_stop().wait(120), "the hook")
        pod.stop()
        start([pod])
    same("hello\n", pods[3].run("rollway", "consume", "t", "-o", "start", "-e"))

    step("the wait is ended by hand, and the hook tells what it was for")
    pods[1].process.kill()
    hook = pods[2].before_stop()
    stays(lambda: hook.poll() is None, "the hook does not wait", 13)
    pods[2].run("touch", "/dev/shm/stop-now")
    same(1, hook.wait(120), "the hook")
    assert "no: node 2 may not stop" in text_of("logs-2.log")

    step("a cluster of one")
    start([alone])
    alone.run("rollway", "produce", "t", stdin="hello\n")
    hook = alone.before_stop()
    stays(lambda: hook.poll() is None, "clients get no time to reconnect", 8)
    same(0, hook.wait(60), "the hook")


@scenario("bucket: a node puts records there with the keys of a secret")
def _():
    k = begin()
    store = Bucket()
    ends = ["TCP-LISTEN:9000,bind=10.0.0.254,fork", store.endpoint.replace("http://", "TCP:")]
    keys = f"[default]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n"
    k.secret("keys", {"credentials": keys, "profile": "default"})
    k.secret("phrase", {"passphrase": "open sesame"})
    backup = {"schedule": "@daily", "url": f"s3://{NAME}/backup", "passphraseSecret": "phrase"}
    provided = {
        "config.providers": "dir",
        "config.providers.dir.class":
            "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
        "rollway.cold.credentials.profile": "${dir:/etc/rollway-bucket:profile}",
    }
    k.install("cold", auth=OPEN, replicas=1, voters=1,
              config={**SMALL, **provided, "rollway.cold.lag.ms": 100},
              bucket={"name": NAME, "endpoint": "http://10.0.0.254:9000", "secret": "keys"},
              backup=backup)
    (pod,) = k.pods("cold")
    nightly = k.api("/apis/batch/v1/~/cronjobs/cold-rollway-backup")["spec"]["jobTemplate"]
    job = Pod(k, "cold-backup", nightly["spec"]["template"]["spec"])
    k.stop()
    spawn(["socat", *ends], "socat.log")
    start([pod])
    pod.run("rollway", "cold", "check", "/etc/rollway/server.properties")
    pod.run("rollway", "topic", "create", "t", "-c", "remote.storage.enable=true")
    pod.run("rollway", "produce", "t", stdin="old\n")
    until(lambda: any(key.startswith(SPACE + "/cold/") for key in store.records()), "no object")
    job.run(*job.container["command"])
    assert any(key.startswith("backup/generations/") for key in list(store.objects))


def add_monitors(k):
    """A definition that takes any field: the operator's own is not at hand."""
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    names = {"plural": "servicemonitors", "kind": "ServiceMonitor"}
    spec = {"group": "monitoring.coreos.com", "scope": "Namespaced", "names": names}
    k.api("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        "metadata": {"name": "servicemonitors.monitoring.coreos.com"},
        "spec": {**spec, "versions": [version]},
    })


@scenario("secured: TLS, users, racks, a monitor, and a client from outside")
def _():
    k = begin()
    add_monitors(k)
    names = f"DNS:*.safe-nodes.{SPACE}.svc," + ",".join(f"IP:10.0.0.{i}" for i in (1, 2, 3))
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=safe", "-keyout", "key",
            "-out", "crt", "-addext", "subjectAltName=" + names)
    certificate = text_of("crt")
    k.secret("tls", {"tls.key": text_of("key"), "tls.crt": certificate, "ca.crt": certificate})
    k.secret("users", {"node": "n$o;d=e", "admin": "a secret", "shop": "another\n"})
    k.install("safe", config=SMALL, **SECURED)
    pods = k.pods("safe")
    job = k.api("/apis/batch/v1/~/jobs", rendered("safe", **SECURED)["Job"])
    job = Pod(k, "safe-users", job["spec"]["template"]["spec"])
    ports = [k.api(f"/api/v1/~/services/safe-{i}-external")["spec"]["ports"][0] for i in range(3)]
    k.stop()

    start(pods)
    for _ in range(2):  # as after an upgrade
        job.run(*job.container["command"])
    assert "zone-2" in pods[0].run("rollway", "cluster", "info")
    web = f"https://{pods[0].place.host}:9644"
    login = "Basic " + base64.b64encode(b"admin:a secret").decode()
    same(401, get(web + CONSOLE + "GetCluster", {})[0], "the console without a login")
    same(200, get(web + CONSOLE + "GetCluster", {}, Authorization=login)[0], "the console")
    same(200, get(web + "/metrics?detail=partition")[0], "the metrics")

    step("through the node ports, for which socat stands in")
    for pod, port in zip(pods, ports):
        ends = [f"TCP-LISTEN:{port['nodePort']},fork", f"TCP:127.0.0.1:{port['targetPort']}"]
        spawn([*pod.place.wrap, "socat", *ends], "socat.log")
    pods[0].run("rollway", "topic", "create", "shop.orders")
    write_file(job.name + "/shop", "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n"
               "ssl.ca.location=/etc/rollway-tls/ca.crt\n"
               "sasl.username=shop\nsasl.password=another\n")
    shop = ["--command-config", "/shop", "-b", f"{pods[0].place.host}:{ports[0]['nodePort']}"]
    job.run("rollway", "produce", "shop.orders", *shop, stdin="order\n")
    job.run("rollway", "produce", "wages", *shop, stdin="more\n", status=4)
    same(0, pods[2].before_stop().wait(120), "the hook")


@scenario("values: the collectors' folder and security context can be chosen")
def _():
    need("helm")
    label = {"seLinuxOptions": {"type": "spc_t"}}
    values = {"enabled": True, "stateFolder": "/srv/state", "podSecurityContext": label}
    pod = rendered("a", collect=values)["DaemonSet"]["spec"]["template"]["spec"]
    root = {"runAsUser": 0, "runAsGroup": 0, "seccompProfile": {"type": "RuntimeDefault"}}
    same(root | label, pod["securityContext"])
    same("/srv/state", pod["volumes"][1]["hostPath"]["path"])


@scenario("values: a file to apply reaches a job unchanged, and restarts no node")
def _():
    need("helm")
    text = "topics:\n- {name: a, settings: {retention.ms: 86400000}}  # {{ $x }} <&>\n"
    without, all = rendered_by_name("a"), rendered_by_name("a", apply=text)
    same({"apply.yaml": text}, all.pop(("ConfigMap", "a-apply"))["data"])
    pod = all.pop(("Job", "a-apply"))["spec"]["template"]["spec"]
    same({"name": "apply", "configMap": {"name": "a-apply"}}, pod["volumes"][-1])
    (container,) = pod["containers"]
    same(container["volumeMounts"][-1]["mountPath"] + "/apply.yaml", container["command"][-1])
    same(without, all)


@scenario("collect: a machine's pods are searched, and its collector knows only its own password")
def _():
    k = begin()
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=logs", "-keyout", "key",
            "-out", "crt", "-addext", f"subjectAltName=DNS:*.logs-nodes.{SPACE}.svc")
    certificate = text_of("crt")
    k.secret("tls", {"tls.key": text_of("key"), "tls.crt": certificate, "ca.crt": certificate})
    k.secret("users", {"node": "one", "admin": "two", "collect": "three\n"})
    values = {"tls": {"secret": "tls"}, "auth": {"secret": "users"}, "replicas": 1, "voters": 1,
              "collect": {"enabled": True, "options": ["--label=cluster=prod"]}}
    k.install("logs", config=SMALL, **values)
    (node,) = k.pods("logs")
    job = k.api("/apis/batch/v1/~/jobs", rendered("logs", **values)["Job"])
    job = Pod(k, "logs-users", job["spec"]["template"]["spec"])
    daemons = k.api("/apis/apps/v1/~/daemonsets/logs-collect")
    pod = Pod(k, "collector", daemons["spec"]["template"]["spec"])
    k.stop()

    start([node])
    append("collector/var/log/pods/shop_web_1/app/0.log", ["2026-11-23T06:32:30Z stdout F hello"])
    pod.start()
    until(lambda: "authentication" in text_of("collector.log").lower(), "it is not refused")
    job.run(*job.container["command"])
    metrics = f"http://{pod.place.host}:9645/metrics"
    until(lambda: "stored_lines_total 1" in get(metrics)[1], lambda: text_of("collector.log"))
    record = node.run("rollway", "consume", "logs", "-o", "start", "-e", "--json")
    assert all(word in record for word in ("hello", "machine-of-collector", "prod", "shop")), record
    same(["ca.crt\n", "collect\n"], [pod.run("ls", "/etc/rollway-" + s) for s in ("tls", "users")])
    pod.stop()


@scenario("Kafka's controllers: the nodes are only brokers, and a pod waits until it may stop")
def _():
    cluster_id = "cm9sbHdheS1jbHVzdGVyMQ"
    apache.jars()  # while there is a way out
    k = begin()
    place = k.place("controller")
    servers = [place.host + ":9094"]
    k.install("logs", config=SMALL, auth=OPEN, clusterId=cluster_id,
              kafkaControllers={"servers": servers})
    pods = k.pods("logs")
    k.stop()
    file = write_file("controller.properties", f"""process.roles=controller
        node.id=100\nlisteners=CONTROLLER://{servers[0]}\ncontroller.listener.names=CONTROLLER
        controller.quorum.voters=100@{servers[0]}\nlog.dirs=metadata\nmin.insync.replicas=2""")
    storage = [*apache.java("kafka.tools.StorageTool", "error"), "format", "-t", cluster_id]
    same(0, spawn([*storage, "-c", file, *apache.FEATURES], "controller.log").wait(), "format")
    spawn([*place.wrap, *apache.java("kafka.Kafka", "info"), file], "controller.log")
    start(pods)
    pods[0].run("rollway", "topic", "create", "t", "--replicas", "3")
    pods[0].run("rollway", "cluster", "may-stop", "2", "--wait", "--timeout", "1m")
    pods[0].run("rollway", "cluster", "may-stop", "100", status=8)
    pods[1].process.kill()
    assert "t-0 would" in pods[0].run("rollway", "cluster", "may-stop", "2", status=8)
    hook = pods[2].before_stop()
    pods[1].start()
    same(0, hook.wait(120), "the hook")


main()
