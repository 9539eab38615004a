"""rollway export and apply: apply.py ROLLWAY"""

import json
import os
from pathlib import Path

from kit import Broker, free_port, here, main, options, same, scenario, until
from kit.process import spawn, text_of, write_file
from kit.requests import OF_BROKER, SET
from kit.secured import Secured, basic

TOP = Path(__file__).resolve().parents[2]
FILE = """\
settings:
  log.retention.ms: 5d
limits:
- prefix: shop.*
  bytes: 10GiB
  partitions: 12
- prefix: shop.tmp.*
  bytes: 5GB
topics:
- name: shop.orders
  partitions: 2
  replicas: 1
  settings:
    cleanup.policy: compact,delete
    retention.ms: 3d
    rollway.mask.fields: password,card
- name: shop.visits
  partitions: 1
  replicas: 1
groups:
- name: shop.jobs
  settings:
    share.auto.offset.reset: earliest
quotas:
- user: '*'
  request_percentage: 12.5
- user: shop
  producer_byte_rate: 1000000
acls:
- deny: User:intern
  operations: [read]
  topic: shop.o*
  literal: true
  host: '10.0.0.0/8'
- allow: User:shop
  operations: [read, write, describe]
  topic: shop.*
- allow: User:shop
  operations: [describe]
  cluster: true
alerts:
- namespace: shop
  groups:
  - name: errors
    rules:
    - alert: Errors
      expr: level:error _time:5m | count
"""


class Administered(Secured):
    def __init__(self):
        super().__init__()
        login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        write_file("login", login + "sasl.username=admin\nsasl.password=admin-secret")

    def aim(self):
        return {"ROLLWAY_URL": self.url, "ROLLWAY_BROKERS": self.address,
                "ROLLWAY_COMMAND_CONFIG": here("login")}


def steps(b, text, *words):
    plan = json.loads(b.rollway("apply", "--json", *words, "-", stdin=text))
    return [f"{s['action']} {s['kind']} {s['name']}" for s in plan]


@scenario("a file is applied once, exported as it was written, and has no password")
def _():
    b = Administered()
    secret = ("listener.name.open.ssl.key.password", SET, "hunter2")
    same("NONE", b.alter(OF_BROKER, "1", secret)[0])
    same("NONE", b.alter(OF_BROKER, "", ("rsm.config.secret", SET, "hunter2"))[0])
    b.rollway("apply", "--check", "-", stdin=FILE, status=8)
    same([], b.topics(), "after --check")
    same(14, len(steps(b, FILE)))
    same([], steps(b, FILE, "--check"))
    same(FILE, b.rollway("export"))
    same([], steps(b, "\ufeff" + FILE.replace("\n", "\r\n").replace("3d", "72h")))
    assert "log.retention" not in b.rollway("export", "shop.*", "shop")
    same(200, b.call("/loki/api/v1/rules/shop/errors", None, basic("admin"))[0])


@scenario("only --prune deletes, within its names and the sections of the files")
def _():
    b = Administered()
    steps(b, FILE)
    b.create("shopping")
    less = "topics:\n- {name: shop.orders, partitions: 3, settings: {retention.ms: 3d}}\n"
    same("change topic shop.orders\n    partitions: 2 -> 3\n", b.rollway("apply", "-", stdin=less))
    b.rollway("apply", "--prune", "shop.*", "-", stdin=less, status=2)  # nobody has confirmed
    b.rollway("apply", "--prune", "*", "--yes", "-", stdin=less, status=2)
    assert "shop.visits" in b.topics() and "rollway.mask.fields" in b.configs("shop.orders")
    same(["change topic shop.orders", "delete topic shop.visits"],
         steps(b, less, "--prune", "shop.*", "--yes"))
    assert "shopping" in b.topics() and "rollway.mask.fields" not in b.configs("shop.orders")
    nothing = "{limits: [], groups: [], quotas: [], acls: [], alerts: []}"
    same(9, len(steps(b, nothing, "--prune", "shop.*", "--prune", "shop", "--yes")))
    same("settings:\n  log.retention.ms: 5d\nquotas:\n- user: '*'\n  request_percentage: 12.5\n"
         "acls:\n- allow: User:shop\n  operations: [describe]\n  cluster: true\n",
         b.rollway("export", "--only", "settings,limits,groups,quotas,acls,alerts"))


@scenario("a mistake or a conflict is named and changes nothing; a failed step deletes nothing")
def _():
    b = Broker()
    b.create("a.t", 2)
    good = write_file("good.yaml", "topics: [{name: a.new}]")
    for text, complaint in (
        ("topic: []", "line 1: unknown key 'topic'"),
        ("topics:", "needs a list"),
        ("topics:\n- name: x\n  partitions: many", "line 3: partitions needs a number"),
        ("topics: [{name: x, settings: {retension.ms: 1}}]", "did you mean retention.ms"),
        ("topics: [{name: x, settings: {retention.ms: }}]", "needs a single value"),
        ("topics: [{name: x, settings: {rollway.restore.pending: 1}}]", "managed by Rollway"),
        ("topics: [{name: a.new}]", "also declared in"),
        ("topics: [{name: a.t, partitions: 1}]", "conflict"),
        ("topics: [{name: a.t, replicas: 3}]", "conflict"),
        ("settings: {ssl.key.password: x}", "may be a secret"),
        ("limits: [{prefix: a, bytes: 1}]", "must end with *"),
        ("acls: [{deny: 'Role:ann', operations: [read], group: g}]", "unknown principal type"),
        ("acls: [{allow: ann, operations: [write], group: g}]", "does not apply to a group"),
        ("quotas: [{user: ann}]", "needs a rate"),
        ("alerts: [{namespace: n, groups: [{name: g, rules: [{alert: A}]}]}]", "expr is missing"),
    ):
        told = b.rollway("apply", good, "-", stdin=text, status=1)
        assert complaint in told, (text, told)
    text = "limits: [{prefix: a.*, partitions: 2}]\ntopics: [{name: a.new}]"
    told = b.rollway("apply", "--prune", "a.*", "--yes", "-", stdin=text, status=1)
    assert "POLICY_VIOLATION" in told and "applied 1 of 3" in told, told
    b.configure("a.t", rollway_deletion_protected="true")
    told = b.rollway("apply", "--prune", "a.*", "--yes", good, status=1)
    assert "the plan has a conflict" in told, told
    same(["a.t"], b.topics())


@scenario("the image's start script applies APPLY_FILES before it announces the broker")
def _():
    script = TOP / "deploy/image/rollway-start"
    port = free_port()
    write_file("a.yaml", "topics: [{name: a}]")
    write_file("b.yaml", "topics: [{name: b}]")
    os.mkdir("bin")
    write_file("bin/rollway", f'''#!/bin/bash
        # The script names the image's settings file, which this machine lacks.
        [ "$1" != server ] || set -- server
        exec "{options.program}" "$@"\n''')
    os.chmod("bin/rollway", 0o755)
    spawn(["env", f"PATH={here('bin')}:{os.environ['PATH']}", "APPLY_FILES=*.yaml",
           f"ROLLWAY_LISTENERS=PLAINTEXT://127.0.0.1:{port}", "ROLLWAY_HTTP_LISTEN=off",
           "ROLLWAY_LOG_DIRS=" + here("data"), script], "start.log")
    until(lambda: "Rollway is ready" in text_of("start.log"), lambda: text_of("start.log"))
    assert "applied 2 of 2 steps" in text_of("start.log").partition("Rollway is ready")[0]


main()
