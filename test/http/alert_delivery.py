"""Alerts through outages, proxies and chats: alert_delivery.py ROLLWAY"""

import time

from kit import main, same, scenario, until, write_file
from kit.alerts import Hook, becomes, group, put, rules
from kit.logs import Web

ALWAYS = {"alert": "Always", "expr": "vector(1)"}


@scenario("a webhook that is down is a problem, but does not hold up a rolling restart")
def _():
    hook = Hook()
    hook.status = 503
    b = Web("rollway.alerts.webhook.urls=" + hook.url)
    put(b, group("g", ALWAYS))
    until(lambda: b.try_rollway("cluster", "health").returncode == 8, "no problem is reported")
    told = b.rollway("cluster", "health", "-e")
    assert "warning: broker 1" in told and "[alerts_undelivered]" in told, told


@scenario("a chat gets words, in which a line is no markup")
def _():
    chat = Hook()
    b = Web("rollway.alerts.webhook.urls=" + chat.url)
    b.send("logs", '{"log":"ERROR <!channel> app=till\\n","stream":"stderr"}')
    put(b, group("g", {"alert": "Errors", "expr": "level:error _time:1h | count by app",
                       "annotations": {"summary": "Look"}}))
    link = chat.hears("firing")["generatorURL"]
    same(['Firing: Errors {"app":"till"}', "Look", "ERROR &lt;!channel&gt; app=till", link],
         chat.posts[0]["body"]["text"].split("\n"))
    put(b, group("g"))
    chat.hears("resolved")
    same('Resolved: Errors {"app":"till"}', chat.posts[-1]["body"]["text"])


@scenario("behind a proxy with a limit, all alerts arrive but the one that is larger")
def _():
    manager, hook = Hook(), Hook()
    manager.bytes_max = hook.bytes_max = 7000
    b = Web("rollway.alerts.alertmanager.urls=" + manager.url,
            "rollway.alerts.webhook.urls=" + hook.url)
    b.send("logs", "\n".join(f"level=error n={n}" for n in range(30)))
    advice = '{{ if eq $labels.n "0" }}{{ repeat 8000 "x" }}{{ end }}' + "y" * 900
    put(b, group("g", ALWAYS, {"alert": "Many", "expr": "level:error _time:1h | count by n",
                               "annotations": {"advice": advice}}))
    for receiver in manager, hook:
        receiver.hears(alertname="Always")
        for n in range(1, 30):
            receiver.hears(n=str(n))
    same({1, 30}, {len(p["body"]["alerts"]) + p["body"]["truncatedAlerts"] for p in hook.posts[:]})


@scenario("a mistyped link is not sent, and a refusal is quoted unless it may echo the post")
def _():
    manager, hook = Hook(), Hook()
    b = Web("rollway.alerts.alertmanager.urls=" + manager.url,
            f"rollway.alerts.webhook.urls={hook.url}/hush",
            "rollway.http.advertised.url=http://logs.example:96 44")
    hook.status, hook.answer = 404, b"Cannot POST /hush"
    put(b, group("g", ALWAYS))
    assert manager.hears()["generatorURL"].startswith(b.url)
    b.says("advertised.url is no valid URL")
    assert "hush" not in becomes(b, "Always", lastError="404")["lastError"]
    hook.answer = b"channel_not_found"
    becomes(b, "Always", lastError="HTTP 404: channel_not_found")
    manager.status, manager.answer = 422, b'{"message":"must be of type uri"}\n'
    becomes(b, "Always", lastError="must be of type uri")


@scenario("a line of an outage fires although it arrives after the broker is back")
def _():
    hook = Hook()
    b = Web("rollway.alerts.webhook.urls=" + hook.url)
    b.send("logs", "INFO started")
    put(b, group("g", {"alert": "Fatal", "expr": "corrupted _time:2s"}))
    for leave, come_back in (b.pause, b.resume), (b.stop, b.start):
        becomes(b, "Fatal", health="ok")
        for name in "one", "two":  # its time is stored between two changes
            put(b, group(name))
        leave()
        at = time.time() + 1
        time.sleep(9)
        come_back()
        rules(b)
        time.sleep(1)
        b.send("logs", '{"time":%f,"msg":"corrupted"}' % at)
        hook.hears("firing", alertname="Fatal")
        hook.hears("resolved", alertname="Fatal")
        hook.posts.clear()


@scenario("a selector that matches no stream gets a warning, until it does")
def _():
    b = Web()
    b.send("logs", '{"time":%d}' % (time.time() - 7200), extra_fields="job=web")
    count = 'count_over_time({job="%s"} |= "x" [1m])'
    text = group("g", *({"alert": job, "expr": count % job} for job in ("web", "wbe")))
    file = write_file("rules.yaml", text)
    done = b.try_rollway("alert", "check", file, "--url", b.url)
    assert '{job="wbe"} matches no stream' in done.stderr and "web" not in done.stderr, done
    same(0, done.returncode)
    b.send("logs", "INFO other")
    put(b, text)
    becomes(b, "wbe", warning="matches no stream")
    b.send("logs", "INFO here", extra_fields="job=wbe")
    until(lambda: "warning" not in rules(b)["wbe"], "the warning stays")
    assert "warning" not in rules(b)["web"]
    b.stop()
    done = b.try_rollway("alert", "check", file, "--url", b.url)
    assert done.returncode == 0 and "selectors are not checked" in done.stderr, done


main()
