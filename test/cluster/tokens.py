#!/usr/bin/python3
"""Nodes that authenticate with tokens, and groups in forwarded requests: tokens.py ROLLWAY"""

from kit import SPREAD, Cluster, errors, free_port, main, options, same, scenario, step, until
from kit.logins import bearer, connect
from kit.node import CLUSTER_ID
from kit.permits import AUTHORIZER, CLUSTER, TOPIC, acl
from kit.provider import Provider
from kit.requests import Connection

LOGIN = 'M required clientId="node" clientSecret="secret";'


def with_tokens(provider):
    keys = {
        **provider.settings(),
        "listener.security.protocol.map":
            "CLIENT:PLAINTEXT,INNER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER",
        "sasl.mechanism.controller.protocol": "OAUTHBEARER",
        "sasl.oauthbearer.token.endpoint.url": provider.url + "/token",
        "listener.name.inner.oauthbearer.sasl.jaas.config": LOGIN,
        "listener.name.controller.oauthbearer.sasl.jaas.config": LOGIN,
    }
    return Cluster(**keys)


@scenario("a leader is replaced while the identity provider is down")
def _():
    provider = Provider()
    c = with_tokens(provider)
    c.create("t")
    c.write("t", ["before"])
    provider.is_down = True
    c[1].kill()
    c.write("t", ["after"])
    assert len(provider.asked) <= 4, "each node needs one token"


@scenario("nodes renew their tokens early, and report a provider that fails")
def _():
    provider = Provider(lifetime=4)
    c = with_tokens(provider)
    c.create("t", SPREAD)
    provider.is_down = True
    c[1].says("token cannot be renewed.*the provider's own words")
    provider.is_down = False
    asked = len(provider.asked)
    until(lambda: len(provider.asked) >= asked + 8, "the tokens are not renewed")
    c.write("t", ["with new tokens"])


@scenario("a user's groups reach the controller, the schema registry's writer and other brokers")
def _():
    provider = Provider()
    c = Cluster(start=False, **provider.settings(), **{
        "authorizer.class.name": AUTHORIZER,
        "super.users": "User:ANONYMOUS",
        "listener.security.protocol.map":
            "CLIENT:PLAINTEXT,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "rollway.http.schemas": "local",
        "rollway.http.search": "local",
        "rollway.search.default": "on",
    })
    for node in c.brokers:
        node.listens["USERS"] = node.advertises["USERS"] = free_port()
    c.start()
    for topic in ("shop.a", "shop.wages"):
        c.create(topic, SPREAD)
        for partition in range(3):
            c.write(topic, ["paid"], partition)
    rights = ("allow Group:devs all topic shop.*", "deny Group:temps all topic shop.wages*",
              "allow Group:devs alter cluster")
    same([], errors(c.admin("CreateAcls", 2, creations=[acl(line) for line in rights])))
    token = provider.token("ann", groups=["devs", "temps"])
    login = {"Authorization": "Bearer " + token}
    for i, node in enumerate(c.brokers):
        step(f"through {node}")
        until(lambda n=node: '"count":3' in n.get("/api/v1/search?query=paid+|+count", **login)[1],
              "the search does not find the lines of one topic")
        names = [f"shop.{i}", f"shop.wages{i}"]
        rows = [{"name": n, "num_partitions": 1, "replication_factor": 1} for n in names]
        with bearer(connect(node.listens["USERS"]), token) as ann:
            told = ann.ask("CreateTopics", 7, topics=rows, timeout_ms=60000)["topics"]
            # Unlike a topic, an ACL goes to the controller in the client's name.
            added = ann.ask("CreateAcls", 2, creations=[acl(f"allow bob read topic shop.{i}")])
        same([CLUSTER] if options.controller == "kafka" else [], errors(added))
        same(dict(zip(names, ([], [TOPIC]))), {t["name"]: errors(t) for t in told})
        schema = {"schema": '"string"'}
        statuses = [node.call(f"/subjects/{n}-value/versions", schema, login)[0] for n in names]
        same([200, 403], statuses)


@scenario("a deny for a group is rejected while a broker would ignore it")
def _():
    c = Cluster(size=1, authorizer_class_name=AUTHORIZER, super_users="User:ANONYMOUS")
    levels = {"metadata.version": 33, "group.version": 1, "share.version": 1,
              "transaction.version": 2, "rollway.version": 2}
    with Connection((c.controller.host, c.controller.listens["CONTROLLER"])) as controller:
        same([], errors(controller.ask(
            "BrokerRegistration", 4, broker_id=9, cluster_id=CLUSTER_ID, incarnation_id=b"i" * 16,
            features=[{"name": name, "max_supported_version": n} for name, n in levels.items()],
            listeners=[{"name": "INNER", "host": "127.0.0.1", "port": free_port()}],
            log_dirs=[b"d" * 16])))

    def create(line):
        return errors(c[1].ask("CreateAcls", 2, creations=[acl(line)]))

    same([], create("allow Group:devs read topic t"))  # after which the broker has caught up
    same(["POLICY_VIOLATION"], create("deny Group:temps read topic t"))
    same([], errors(c[1].ask("UnregisterBroker", 0, broker_id=9)))
    same([], create("deny Group:temps read topic t"))


main()
