#!/usr/bin/python3
"""Logins, rights and quotas over HTTP/2. test/rights/methods.py tries the rights of each method."""

from kit import main, same, scenario
from kit.calls import Calls, fails, records_of
from kit.permits import remove_acl, set_quota
from kit.provider import Provider
from kit.secured import Secured, basic


def as_user(b, user, password=None, **how):
    return Calls(
        b.http, metadata=[("authorization", basic(user, password)["Authorization"])], **how
    )


@scenario("each call has its own user, and a stream ends when it loses its right")
def _():
    with Secured(users=["ann"]) as b, b.client() as kafka:
        admin, ann = as_user(b, "admin"), as_user(b, "ann")
        fails("UNAUTHENTICATED", "log in", Calls(b.http).ListTopics)
        fails("UNAUTHENTICATED", "wrong", as_user(b, "ann", "guess").ListTopics)
        same(1, Calls(b.http).Check().status)
        ann.channel = admin.channel
        for topic in ("open", "secret"):
            admin.write(topic, b"line")
            admin.ResetOffsets(group="g", topic=topic, to={"last": 1})
        b.allow(
            "allow ann read topic open", "allow ann describe group g", "allow ann write topic new"
        )
        same("admin", admin.GetCluster().user)
        same(["open"], [t.name for t in ann.ListTopics().topics])
        same(["open"], [o.topic for o in ann.GetGroup(group="g").offsets])
        same([], list(ann.GetTopic(topic="open").settings))
        for topic in ("secret", "missing"):
            fails("PERMISSION_DENIED", "user ann lacks the right read", ann.Read, topic=topic)
        fails("PERMISSION_DENIED", "right create", ann.Produce, topic="new")
        admin.CreateTopic(topic="new")
        writer = ann.ProduceStream(topic="new")
        writer.send(topic="secret", records=[{}])
        fails("PERMISSION_DENIED", "right write on topic secret", lambda: writer)
        reader = ann.Consume(topic="open")
        records_of(reader, 1)
        remove_acl(kafka, "allow ann read topic open")
        fails("PERMISSION_DENIED", "right read", lambda: reader)


@scenario("the ACLs of a token's groups apply")
def _():
    provider = Provider()
    tokens = ["=".join(pair) for pair in provider.settings().items()]
    with Secured("sasl.enabled.mechanisms=PLAIN,OAUTHBEARER", *tokens) as b:
        for topic in ("open", "secret"):
            as_user(b, "admin").write(topic, b"line")
        b.allow("allow Group:devs read topic *", "deny Group:temps read topic secret")
        token = provider.token("ann", groups=["devs", "temps"])
        ann = Calls(b.http, metadata=[("authorization", "Bearer " + token)])
        records_of(ann.Consume(topic="open"), 1)
        fails("PERMISSION_DENIED", "right read", ann.Read, topic="secret")


@scenario("over its quota, a user's calls wait before they move records")
def _():
    with Secured("allow.everyone.if.no.acl.found=true", users=["ann"]) as b, b.client() as kafka:
        set_quota(kafka, {"user": "ann"}, producer_byte_rate=10, consumer_byte_rate=10)
        ann, hasty = as_user(b, "ann"), as_user(b, "ann", timeout=0.3)
        ann.write("t", bytes(50000))
        same(1, len(ann.all("t")))
        fails("DEADLINE_EXCEEDED", "", hasty.Produce, topic="t", records=[{}])
        fails("DEADLINE_EXCEEDED", "", hasty.Read, topic="t")
        same(1, len(as_user(b, "admin").all("t")))


main()
