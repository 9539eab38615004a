#!/usr/bin/env python3
"""The groups of a token, and the last administrator: groups.py ROLLWAY"""

import json

from kit import errors, here, main, same, scenario
from kit.alerts import Hook, becomes, group, put
from kit.certificates import write
from kit.logins import SCRAM_MODULE, bearer, connect, is_served
from kit.permits import TOPIC
from kit.provider import Provider
from kit.secured import Secured, basic
from kit.web import refused

ADMIN = "/rollway.v1.AdminService/"
DOORS = [f"rollway.http.{door}=on" for door in ("rpc", "search", "ingest", "schemas")]


def started(*settings):
    provider = Provider()
    own = ["=".join(pair) for pair in provider.settings().items()]
    b = Secured("sasl.enabled.mechanisms=PLAIN,OAUTHBEARER", *DOORS, *own, *settings,
                anonymous_admin=True)
    for topic in ("shop", "wages"):
        b.send(topic, "error in " + topic, basic("admin"))
    b.rollway("acl", "allow", "Group:devs", "read", "write", "--topic", "*")
    b.rollway("acl", "deny", "Group:temps", "all", "--topic", "wages")
    return provider, b


def header(token):
    return {"Authorization": "Bearer " + token}


def visible(b, token):
    with bearer(connect(b.port), token) as c:
        return sorted(t["name"] for t in c.ask("Metadata", 12, topics=None)["topics"])


@scenario("a group's allow and deny apply over Kafka's protocol, to search, ingestion and JSON")
def _():
    provider, b = started()
    # One user throughout: what was allowed with some groups must not be remembered for others.
    for groups, topics in ((["devs"], ["shop", "wages"]), (["temps", "devs"], ["shop"]),
                           ("devs", ["shop", "wages"]), (["dev", "Devs"], []), (None, [])):
        token = provider.token("ann", groups=groups)
        same(topics, visible(b, token), groups)
        for topic in ("shop", "wages"):
            with bearer(connect(b.port), token) as c:
                told = c.ask("Fetch", 11, topics=[{"topic": topic, "partitions": [{}]}])
            same([] if topic in topics else [TOPIC], errors(told), groups)
            statuses = (
                b.call("/api/v1/search", None, header(token), query="error", topic=topic)[0],
                b.call("/api/v1/ingest", "a line", header(token), topic=topic)[0],
                b.call(ADMIN + "GetTopic", {"topic": topic}, header(token))[0],
            )
            same((200, 204, 200) if topic in topics else (403, 403, 403), statuses, groups)


@scenario("groups that a token does not list in full get every deny and no allow")
def _():
    provider, b = started()
    b.rollway("acl", "allow", "bob", "read", "--topic", "*")
    same(["shop", "wages"], visible(b, provider.token("bob", groups=[])))
    for claims in ({"groups": ["devs", 7]}, {"groups": {"devs": 1}}, {"groups": ["devs", "a\nb"]},
                   {"groups": ["devs", *map(str, range(1000))]}, {"hasgroups": True},
                   {"_claim_names": {"groups": "src1"}}):
        same(["shop"], visible(b, provider.token("bob", **claims)), str(claims)[:40])
        same([], visible(b, provider.token("ann", **claims)), str(claims)[:40])
    most = ["devs", "temps", *map(str, range(998))]
    same(["shop"], visible(b, provider.token("ann", groups=most)))


@scenario("a nested claim, a group in super.users, and a connection whose groups change")
def _():
    provider, b = started("rollway.sasl.oauthbearer.groups.claim.name=realm.roles",
                          "super.users=User:admin;User:ANONYMOUS;Group:ops")

    def token(*roles):
        return provider.token("ann", realm={"roles": roles}, groups=["ops"])

    same(["shop", "wages"], visible(b, token("temps", "ops")))
    same([], visible(b, token()))
    with bearer(connect(b.port), token("devs", "x")) as c:
        assert is_served(bearer(c, token("x", "devs", "x")))
        try:
            bearer(c, token("devs", "temps"))
        except ConnectionError:
            pass
        assert not is_served(c)


@scenario("alert rules keep their author's groups, also after a restart")
def _():
    provider, b = started("rollway.alerts.webhook.urls=" + Hook().url)
    b.rollway("acl", "allow", "Group:devs", "write", "--topic", "__rollway_alerts")
    ann = header(provider.token("ann", groups=["devs", "temps"]))
    put(b, group("g", {"alert": "Errors", "expr": "error _time:1h"}), headers=ann)
    becomes(b, "Errors", ann, state="firing")
    b.restart()
    alerts = json.dumps(becomes(b, "Errors", ann, state="firing", health="ok")["alerts"])
    assert "in shop" in alerts and "wages" not in alerts, alerts


@scenario("the commands and the API store Group:, and reject other types")
def _():
    _, b = started()
    stored = {acl["principal"] for acl in json.loads(b.rollway("acl", "list", "--json"))}
    same({"Group:devs", "Group:temps"}, stored)
    for principal in ("Role:devs", "group:devs", "Group:"):
        done = b.try_rollway("acl", "deny", principal, "read", "--topic", "t")
        assert done.returncode == 2 and principal in done.stderr, done
        acl = dict(principal=principal, operation="read", resourceType="topic", resource="t")
        refused(400, "principal", b.call(ADMIN + "CreateAcl", {"acl": acl}, basic("admin")))
    b.rollway("acl", "allow", "CN=a:b", "read", "--topic", "t")
    assert "User:CN=a:b" in b.rollway("acl", "list", "--topic", "t")
    b.rollway("acl", "check", "Group:devs", "read", "--topic", "wages")
    done = b.try_rollway("acl", "check", "ann", "read", "--topic", "wages", "--member-of", "devs",
                         "--member-of", "temps")
    assert done.returncode == 1 and "deny Group:temps all on topic wages" in done.stdout, done
    b.rollway("acl", "remove", "Group:devs", "--topic", "*")
    b.rollway("acl", "check", "Group:devs", "read", "--topic", "wages", status=1)


@scenario("the last administrator cannot delete their own account")
def _():
    b = Secured("rollway.http.rpc=on", "super.users=User:root",
                "rollway.initial.users=SCRAM-SHA-512=[name=root,password=root-secret]")
    file = write(here("root"), f"""bootstrap.servers={b.address}
security.protocol=SASL_PLAINTEXT
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config={SCRAM_MODULE} username="root" password="root-secret";""")
    root = {"ROLLWAY_COMMAND_CONFIG": file, "ROLLWAY_BROKERS": b.address}
    b.rollway("user", "set", "ann", stdin="hers\n", env=root)
    done = b.try_rollway("user", "delete", "root", env=root)
    assert done.returncode and "last administrator" in done.stderr, done
    deletion = (ADMIN + "DeleteUser", {"user": "root"}, basic("root"))
    refused(400, "last administrator", b.call(*deletion))
    b.rollway("acl", "allow", "ann", "alter", "--cluster", env=root)
    same(200, b.call(*deletion)[0])


main()
