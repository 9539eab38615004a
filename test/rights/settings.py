"""Settings that reach another resource need a right for that, on every route."""

import base64
import json

from kit import errors, main, new_topic, same, scenario
from kit.permits import CLUSTER, log_in
from kit.requests import DELETE, OF_BROKER, OF_TOPIC, SET
from kit.secured import Secured, basic

KEYS = {
    "rollway.cold.source": "q83vEjRWQHiJq83vEjRWeA",
    "rollway.cold.source.starts": "5",
    "rollway.cold.restored.ends": "5",
    "rollway.cold.take.over": "true",
}


def replace(c, topic, keys):
    rows = [{"name": k, "value": v} for k, v in keys.items()]
    resource = {"resource_type": OF_TOPIC, "resource_name": topic, "configs": rows}
    return errors(c.ask("AlterConfigs", 2, resources=[resource]))


@scenario("the keys of a restore are set and removed only with Alter on the cluster")
def _():
    b = Secured("rollway.http.rpc=on", users=["ann"], clustered=True)
    admin, ann = b.client(), b.log_in("ann")
    own_id = base64.urlsafe_b64encode(admin.create("team.own")).decode().rstrip("=")
    admin.create("team.restored", **KEYS)
    b.allow("allow ann all topic team.*", "allow ann create cluster")
    b.allow("allow ann alter-configs cluster")

    def call(method, **body):
        headers = {**basic("ann"), "Content-Type": "application/json"}
        return b.call("/rollway.v1.AdminService/" + method, json.dumps(body), headers)[0]

    for key, value in KEYS.items():
        for c in ann, log_in(b.controller_port, "ann"):
            got = c.try_create("team.new", **{key: value})
            assert key + " needs the right Alter" in got["error_message"], got
            same(CLUSTER, c.alter(OF_TOPIC, "team.own", (key, SET, value))[0])
            same(CLUSTER, c.alter(OF_TOPIC, "team.restored", (key, DELETE, value))[0])
            same(CLUSTER, c.alter(OF_BROKER, "", (f"{key}@topic:{own_id}", SET, value))[0])
            same([CLUSTER], replace(c, "team.own", {key: value}))
            same([], replace(c, "team.restored", {key: value}))
            kept = admin.describe(OF_TOPIC, "team.restored", list(KEYS))[1]
            same(KEYS, {name: row["value"] for name, row in kept.items()})
        same(403, call("CreateTopic", topic="team.new", settings={key: value}))
        same(403, call("AlterTopic", topic="team.own", set={key: value}))
        same(403, call("AlterTopic", topic="team.restored", unset=[key]))
    both = new_topic("team.new", (), 1, 1, **KEYS)
    both["topics"] += new_topic("team.plain", (), 1, 1)["topics"]
    same([CLUSTER], errors(ann.ask("CreateTopics", 7, **both)), "the other topic is made")
    same([], replace(ann, "team.restored", {**KEYS, "retention.ms": "1000"}))
    same(200, call("AlterTopic", topic="team.restored", set={"retention.ms": "2000"}))
    b.allow("allow ann alter cluster")
    ann.create("team.new", **KEYS)


main()
