"""Routes and lines that the tests of routing share."""

import json

ROUTES = "team:shop -> shop", "level:debug -> debug", "level:>=error -> errors"
TOPICS = "logs", "shop", "debug", "errors"


def line(text, level="info", **fields):
    return json.dumps({"level": level, "msg": text, **fields})


def sample(mark=""):
    """By topic, the lines that go there."""
    return {
        "logs": [line("started" + mark), "no fields" + mark],
        "shop": [line("paid" + mark, team="shop"), line("not paid" + mark, "error", team="shop")],
        "debug": [f"level=debug msg=tick{mark}"],
        "errors": [line("failed" + mark, "fatal")],
    }


def all_of(by_topic):
    return [one for lines in by_topic.values() for one in lines]


def body(lines):
    return "".join(one + "\n" for one in lines)


def records(target, topic):
    lines = target.rollway("consume", topic, "-o", "start", "-e", "-f", "json").splitlines()
    return [json.loads(one) for one in lines]


def values(target, topic):
    return [r["value"] for r in records(target, topic)]


def stored(target):
    return {topic: values(target, topic) for topic in TOPICS}


def with_routes(target, **keys):
    """Creates the topics. `keys` has the settings of each."""
    for topic in TOPICS[1:]:
        target.create(topic, **keys.get(topic, {}))
    target.create("logs", rollway_routes="\n".join(ROUTES), **keys.get("logs", {}))
    return target
