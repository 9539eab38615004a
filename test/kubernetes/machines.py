"""A Kubernetes without a kubelet. The API server is real; a Pod runs a container as the server has
stored it, with its own network, host name and root, and as the image's user."""

import base64
import json
import os
import signal
import ssl
import subprocess
import urllib.error
import urllib.request
from types import SimpleNamespace
from typing import Any

from kit import options, spawn, text_of, until, write_file
from kit.certificates import openssl
from kit.namespaces import Namespaces

CHART = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../deploy/helm/rollway")
SPACE = "default"
SERVER = "https://127.0.0.1:6443"  # in the scenario's own network
UNCHECKED = ssl._create_unverified_context()  # as the kubelet's probes are
ENTER = """
hostname "$2"
for folder in usr dev proc sys; do mount --rbind /$folder "$1/$folder"; done
mount --bind "$1/shm" "$1/dev/shm"
mount --bind "$3" "$1/opt/rollway"
mount --bind "$4" "$1/etc/hosts"
root=$1
shift 4
exec chroot --userspec=10001:10001 "$root" env -i PATH=/opt:/usr/bin "$@"
"""


def get(url: str, body: Any = None, **headers: str) -> tuple[int, str]:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json", **headers})
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=UNCHECKED)
    )
    try:
        with opener.open(request, timeout=30) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    except OSError as error:
        return 0, str(error)


def helm(*words: str, **values: Any) -> subprocess.CompletedProcess:
    file = write_file("values.json", json.dumps({"image": {"repository": "rollway"}, **values}))
    login = ["--kube-apiserver", SERVER, "--kube-token", "t", "--kube-insecure-skip-tls-verify"]
    command = ["helm", *words, CHART, "-f", file, "-n", SPACE, *login]
    env = {"PATH": os.environ["PATH"], "HOME": os.getcwd()}
    return subprocess.run(command, env=env, capture_output=True, text=True, timeout=200)


class Kubernetes:
    def __init__(self) -> None:
        self.network = Namespaces()
        self.addresses: dict[str, SimpleNamespace] = {}
        self.hosts = os.path.abspath(write_file("hosts", "127.0.0.1 localhost\n"))
        self.processes = [spawn(["etcd", "--unsafe-no-fsync"], "etcd.log")]
        openssl("genrsa", "-out", "accounts.key", 2048)
        flags = {
            "etcd-servers": "http://127.0.0.1:2379",
            "bind-address": "127.0.0.1",
            "advertise-address": "10.0.0.254",
            "cert-dir": "certificates",
            "token-auth-file": write_file("tokens", "t,admin,1,system:masters\n"),
            "service-account-issuer": SERVER,
            "service-account-key-file": "accounts.key",
            "service-account-signing-key-file": "accounts.key",
            "service-cluster-ip-range": "10.96.0.0/24",
            "authorization-mode": "RBAC",
            "disable-admission-plugins": "ServiceAccount",
        }
        command = ["kube-apiserver", *(f"--{key}={value}" for key, value in flags.items())]
        self.processes.append(spawn(command, "apiserver.log"))
        ready = f"{SERVER}/api/v1/namespaces/{SPACE}"
        until(lambda: get(ready, Authorization="Bearer t")[0] == 200, "no API server", 120, every=1)

    def stop(self) -> None:
        for process in self.processes:
            process.kill()

    def api(self, path: str, body: Any = None) -> Any:
        status, text = get(SERVER + path.replace("~", "namespaces/" + SPACE), body,
                           Authorization="Bearer t")
        assert status in (200, 201), text
        return json.loads(text)

    def secret(self, name: str, files: dict[str, str]) -> None:
        self.api("/api/v1/~/secrets", {"metadata": {"name": name}, "stringData": files})

    def install(self, name: str, **values: Any) -> None:
        """Hooks are left out, since nothing here would run them."""
        done = helm("upgrade", "--install", "--no-hooks", name, **values)
        assert done.returncode == 0 and "Warning" not in done.stderr, done.stderr

    def place(self, name: str) -> SimpleNamespace:
        """A network of its own, under this name."""
        if name not in self.addresses:
            self.addresses[name] = place = SimpleNamespace(id=len(self.addresses) + 1)
            self.network.attach(place)
            with open(self.hosts, "a") as hosts:
                hosts.write(f"{place.host} {name} {name.split('.')[0]}\n")
        return self.addresses[name]

    def files(self, volume: Any) -> dict[str, str]:
        if "configMap" in volume:
            return self.api("/api/v1/~/configmaps/" + volume["configMap"]["name"])["data"]
        data = self.api("/api/v1/~/secrets/" + volume["secret"]["secretName"])["data"]
        keys = [item["key"] for item in volume["secret"].get("items", [])] or data
        return {name: base64.b64decode(data[name]).decode() for name in keys}

    def pods(self, release: str) -> list["Pod"]:
        spec = self.api("/apis/apps/v1/~/statefulsets/" + release)["spec"]
        domain = f"{spec['serviceName']}.{SPACE}.svc"
        return [
            Pod(self, f"{release}-{i}.{domain}", spec["template"]["spec"], f"zone-{i % 3}")
            for i in range(spec["replicas"])
        ]


class Pod:
    def __init__(self, kubernetes: Kubernetes, address: str, spec: Any, zone: str = ""):
        self.name, self.place = address.split(".")[0], kubernetes.place(address)
        (self.container,) = spec["containers"]
        root = os.path.abspath(self.name)
        volumes = {volume["name"]: volume for volume in spec.get("volumes", [])}
        self._lay_out(root)
        for mount in self.container.get("volumeMounts", []):
            os.makedirs(folder := root + mount["mountPath"], exist_ok=True)
            if mount["name"] not in volumes or {"emptyDir", "hostPath"} & {*volumes[mount["name"]]}:
                os.chown(folder, 10001, 10001)
                continue
            for name, text in kubernetes.files(volumes[mount["name"]]).items():
                write_file(f"{folder}/{name}", text)
        fields = {
            "metadata.name": self.name,
            "metadata.labels['topology.kubernetes.io/zone']": zone,
            "spec.nodeName": "machine-of-" + self.name,
            "status.hostIP": self.place.host,
        }
        variables = [
            f"{v['name']}={v.get('value') or fields[v['valueFrom']['fieldRef']['fieldPath']]}"
            for v in self.container["env"]
        ]
        self.enter = [
            *self.place.wrap, "unshare", "--mount", "--uts", "sh", "-ec", ENTER, "-", root,
            self.name, os.path.abspath(options.program), kubernetes.hosts, *variables,
        ]

    @staticmethod
    def _lay_out(root: str) -> None:
        if os.path.exists(root):
            return
        for folder in ("usr", "dev", "proc", "sys", "opt", "etc", "shm"):
            os.makedirs(f"{root}/{folder}")
        os.chmod(root + "/shm", 0o1777)
        for folder in ("bin", "lib", "lib64"):
            os.symlink("usr/" + folder, f"{root}/{folder}")
        for file in ("opt/rollway", "etc/hosts"):
            write_file(f"{root}/{file}", "")
        write_file(root + "/etc/nsswitch.conf", "hosts: files\n")

    def spawn(self, command: list[str]) -> subprocess.Popen:
        return spawn(self.enter + command, self.name + ".log")

    def start(self) -> None:
        self.process = self.spawn(self.container["command"])

    def run(self, *command: str, stdin: str = "", status: int = 0) -> str:
        done = subprocess.run(
            [*self.enter, *command], input=stdin, capture_output=True, text=True, timeout=200
        )
        assert done.returncode == status, f"{command}: {done.stdout}{done.stderr}"
        return done.stdout

    def passes(self, probe: str) -> bool:
        assert self.process.poll() is None, text_of(self.name + ".log")[-3000:]
        how = self.container[probe]["httpGet"]
        (port,) = [p["containerPort"] for p in self.container["ports"] if p["name"] == how["port"]]
        return get(f"{how['scheme'].lower()}://{self.place.host}:{port}{how['path']}")[0] == 200

    def gets_ready(self) -> None:
        until(lambda: self.passes("readinessProbe"),
              lambda: text_of(self.name + ".log")[-3000:], 90, every=0.5)
        assert self.passes("livenessProbe")

    def before_stop(self) -> subprocess.Popen:
        return self.spawn(self.container["lifecycle"]["preStop"]["exec"]["command"])

    def stop(self) -> None:
        self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(120) == 0, text_of(self.name + ".log")[-3000:]
