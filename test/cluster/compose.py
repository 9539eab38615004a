#!/usr/bin/python3
"""compose.yaml, run as processes. Each port of each container is a free one on loopback here,
so an address that names the wrong host or port leads nowhere."""

import collections
import json
import os
import re
import shutil
import subprocess
import urllib.parse
import urllib.request

import yaml

from kit import Skip, free_port, main, options, same, scenario, spawn, text_of, until, write_file

TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
ADDRESS = re.compile(r"(?<![\w.-])([a-z][\w.-]*|127\.0\.0\.1|):(\d{4,5})\b")


def load(path):
    return list(yaml.safe_load_all(text_of(os.path.join(TOP, path))))


class Network:
    def __init__(self, hosts):
        self.hosts, self.ports, self.published = hosts, collections.defaultdict(free_port), {}

    def address(self, host, port):
        if host in ("127.0.0.1", "localhost"):
            host, port = self.published[int(port)]
        assert host in self.hosts, "there is no host " + host
        return "127.0.0.1:%d" % self.ports[host, int(port)]

    def seen_from(self, host, text):
        return ADDRESS.sub(lambda m: self.address(m[1] or host, m[2]), text)

    def get(self, host, port, path, **query):
        url = "http://%s%s?%s" % (self.address(host, port), path, urllib.parse.urlencode(query))
        headers = {"Host": "%s:%s" % (host, port)}
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=60) as r:
            return r.read().decode()

    def start(self, host, environment, command):
        os.makedirs(host, exist_ok=True)
        words = ["%s=%s" % (k, self.seen_from(host, v)) for k, v in environment.items()]
        path = os.path.dirname(os.path.abspath(options.program)) + ":" + os.environ["PATH"]
        return spawn(["env", "PATH=" + path, *words, *command], host + "/log")

    def start_node(self, host, environment, settings):
        """With the image's volume, and by the command in which its rollway-start ends."""
        image = text_of(TOP + "/Dockerfile")
        command, file = ["rollway", "server", "--config"], "/etc/rollway/server.properties"
        volume = re.search("VOLUME (.*)", image)[1]
        assert "log.dirs=%s\n" % volume in text_of(settings[file])
        text = self.seen_from(host, text_of(settings[file])).replace(volume, host + "/data")
        command += [write_file(host + ".conf", text), "--strict"]
        return self.start(host, environment, command)


def rollway(brokers, *words, stdin=""):
    command = [options.program, *words, "-b", brokers, "--timeout", "2m"]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=300)
    same(0, done.returncode, done.stdout + done.stderr)
    return done.stdout


def mounts(service):
    pairs = [volume.split(":")[:2] for volume in service["volumes"] if volume.startswith("./")]
    assert all(os.path.exists(os.path.join(TOP, source)) for source, _ in pairs), pairs
    return {target: os.path.join(TOP, source) for source, target in pairs}


def is_healthy(net, host):
    port = net.address(host, 9644).split(":")[1]
    check = [TOP + "/deploy/image/rollway-ready", port]
    return subprocess.run(check, capture_output=True).returncode == 0


def start_prometheus(net, service):
    os.mkdir("prometheus")
    for target, source in mounts(service).items():
        text = text_of(source)
        if target.endswith("/prometheus.yml"):
            text = net.seen_from("prometheus", text)
        write_file("prometheus/" + os.path.basename(target), text)
    words = [re.sub("=(/etc)?/prometheus", "=prometheus", word) for word in service["command"]]
    listen = "--web.listen-address=" + net.address("prometheus", 9090)
    net.start("prometheus", {}, ["prometheus", *words, listen])


def check_grafana(net, service):
    files = mounts(service)
    provided = {}
    for target in files:
        if "/provisioning/" in target:
            provided.update(yaml.safe_load(text_of(files[target])))
    environment = service["environment"]
    folder, home = os.path.split(environment["GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH"])
    same(folder, provided["providers"][0]["options"]["path"], "the folder of dashboards")
    assert home in os.listdir(files[folder])
    urls = {s["type"]: urllib.parse.urlsplit(s["url"]) for s in provided["datasources"]}

    def ask(kind, path, **query):
        try:
            return json.loads(net.get(urls[kind].hostname, urls[kind].port, path, **query))["data"]
        except OSError:
            return {"result": []}

    def metric(query):
        return [r["value"][1] for r in ask("prometheus", "/api/v1/query", query=query)["result"]]

    lines = '{service_name="shop"} | logfmt | status=200'
    until(lambda: ask("loki", "/loki/api/v1/query_range", query=lines)["result"], "no lines")
    until(lambda: metric("sum(up)") == ["3"], "Prometheus does not scrape three nodes")
    assert ask("prometheus", "/api/v1/rules")["groups"], "no alerts"


@scenario("Compose: three nodes, the shop and Prometheus; clients on the host outlive a node")
def _():
    if not shutil.which("prometheus"):
        raise Skip("prometheus is missing")
    text = re.sub(r"\$\{\w+:-\}", '""', text_of(TOP + "/compose.yaml"))
    services = yaml.safe_load(text)["services"]
    net = Network(services)
    for name, service in services.items():
        for address, outer, inner in (port.split(":") for port in service.get("ports", [])):
            same("127.0.0.1", address, "where %s is published" % name)
            assert net.published.setdefault(int(outer), (name, inner))[0] == name, outer
    start_prometheus(net, services["prometheus"])
    shop = services["shop"]
    nodes = {
        name: net.start_node(name, services[name]["environment"], mounts(services[name]))
        for name in shop["depends_on"]
    }
    until(lambda: all(is_healthy(net, name) for name in nodes), "the health checks fail")
    shell, script = shop["entrypoint"]
    shop = net.start("shop", shop["environment"], [shell, mounts(shop)[script]])
    check_grafana(net, services["grafana"])
    assert shop.poll() is None, text_of("shop/log")
    host = net.address("127.0.0.1", 9092)
    rollway(host, "produce", "t", stdin="before\n")
    rollway(host, "cluster", "health", "-e")
    nodes["rollway-1"].kill()
    rollway(host, "produce", "t", stdin="after\n")
    read = rollway(host, "consume", "t", "-o", "start", "-e")
    same({"before", "after"}, set(read.split()), "records")


main()
