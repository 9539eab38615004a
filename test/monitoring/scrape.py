"""`rollway metrics scrape` for a secured broker, with a real Prometheus: scrape.py ROLLWAY"""

import json

from kit import Broker, free_port, here, main, rollway, same, scenario, text_of, until, write_file
from kit.certificates import Certificate, write
from kit.daemon import Daemon
from kit.needs import need


@scenario("Prometheus scrapes a node of `rollway secure` with the printed configuration")
def _():
    need("prometheus")
    ports = ("--port", free_port(), "--http-port", free_port())
    made = json.loads(rollway("secure", "127.0.0.1", "--dir", here("it's #1"), *ports, "--json"))
    admin = {"ROLLWAY_COMMAND_CONFIG": made["command_config"]}
    Broker(command=("server", made["nodes"][0]["config"]), bare=True)
    rollway("user", "set", "prometheus", stdin="p-secret\n", env=admin)
    rollway("acl", "allow", "prometheus", "describe", "--cluster", env=admin)
    own = rollway("metrics", "scrape", env=admin)
    assert 'username: "admin"' in own, own
    assert text_of(made["command_config"]).split('password="')[1].split('"')[0] not in own

    config = rollway("metrics", "scrape", "--user", "prometheus", env=admin)
    write_file(here("rollway-password"), "p-secret\n")
    write_file(here("rollway-alerts.yml"), rollway("metrics", "alerts"))
    file = write_file(here("prometheus.yml"), config.replace("15s", "1s"))
    server = Daemon("prometheus", "prometheus", "--storage.tsdb.path={dir}/data",
                    "--web.listen-address=127.0.0.1:{port}", "--config.file=" + file)
    until(lambda: server.call("/-/ready")[0] == 200, "Prometheus starts")

    def scraped():
        targets = server.json("/api/v1/targets")["data"]["activeTargets"]
        return [(t["health"], t["lastError"]) for t in targets if t["health"] != "unknown"]

    same([("up", "")], until(scraped, "Prometheus scrapes"))


@scenario("a broker without HTTP and a store that Prometheus cannot read are reported")
def _():
    assert "HTTP turned off" in rollway("metrics", "scrape", "-b", Broker().address, status=7)
    root = Certificate(here(), "root")
    b = Broker("rollway.http.ssl=true", "ssl.keystore.location=" + root.issue("node").pem,
               f"listeners=SSL://127.0.0.1:{(port := free_port())}", port=port, http=True)
    b.ready()
    trust = write(here("trust.jks"), root.jks("secret"))
    login = write(here("login"), "security.protocol=SSL\nssl.truststore.location=" + trust)
    assert "PEM" in b.rollway("metrics", "scrape", "--command-config", login, status=7)


main()
