#!/usr/bin/env python3
"""How the commands get their token: own_tokens.py ROLLWAY"""

from common import Listening
from kit import here, main, same, scenario, try_rollway
from kit.certificates import write
from kit.provider import Provider

provider = Provider()
broker = Listening({"S": "SASL_PLAINTEXT"}, "sasl.enabled.mechanisms=OAUTHBEARER",
                   *("=".join(pair) for pair in provider.settings().items()))


def run(words, *settings, failures=()):
    provider.asked, provider.failures = [], list(failures)
    lines = (
        f"bootstrap.servers=127.0.0.1:{broker.ports['S']}",
        "security.protocol=SASL_PLAINTEXT",
        "sasl.mechanism=OAUTHBEARER",
        f"sasl.oauthbearer.token.endpoint.url={provider.url}/token",
        'sasl.jaas.config=M required clientId="my-id:1" clientSecret="a+b/c";',
        *settings,
    )
    file = write(here("client.properties"), "\n".join(lines))
    return try_rollway(*words.split(), "--command-config", file)


@scenario("all connections of a command share one token")
def _():
    broker.create("t", 3)
    done = run("cluster backup " + here("backup"))
    same((0, ["my-id:1:a+b/c"]), (done.returncode, provider.asked), done.stderr)


@scenario("a busy provider is asked again, with a backoff and for a limited time")
def _():
    same((0, 3), (run("topic list", failures=[429, 503]).returncode, len(provider.asked)))
    done = run("topic list", "sasl.login.retry.backoff.max.ms=8000", failures=[503] * 100)
    assert done.returncode and "503: not_now: the provider's own words" in done.stderr, done
    assert 2 <= len(provider.asked) <= 8, provider.asked


@scenario("wrong credentials are not retried, and the provider's error is shown")
def _():
    done = run("topic list", failures=[401])
    same((4, 1), (done.returncode, len(provider.asked)))
    assert "401: not_now: the provider's own words" in done.stderr, done


@scenario("sasl.oauthbearer.header.urlencode")
def _():
    same(0, run("topic list", "sasl.oauthbearer.header.urlencode=true").returncode)
    same(["my-id%3A1:a%2Bb%2Fc"], provider.asked)
    same(2, run("topic list", "sasl.oauthbearer.header.urlencode=yes").returncode)


main(shared=True)
