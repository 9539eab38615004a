#!/usr/bin/env python3
"""Each client produces and is a member of a group over SASL_SSL, with ACLs in force and sessions so
short that it has to log in again: secured.py ROLLWAY CACHE CLIENT... Prints TAP."""
import argparse
import dataclasses
import os
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from run import play
from broker import Broker
from certificates import Certificate, write
from clients import all_clients
from logins import AUTHORIZER, PLAIN_MODULE, SCRAM_MODULE
from ports import free_port
from scenarios import SCENARIOS

SCRAM = "SCRAM-SHA-512"
# sarama leaves SCRAM to another library.
MECHANISMS = {"sarama": "PLAIN"}
# These never log in again on a connection.
LASTING = ("kafka-python-debian", "aiokafka")


def start(program, folder, root):
    ports = {"BRIEF": free_port(), "LASTING": free_port()}
    users = PLAIN_MODULE + ' user_app="app-secret";'
    settings = [
        "listeners=" + ",".join("%s://127.0.0.1:%d" % pair for pair in ports.items()),
        "listener.security.protocol.map=BRIEF:SASL_SSL,LASTING:SASL_SSL",
        "ssl.keystore.location=" + root.issue("node").pem,
        "sasl.enabled.mechanisms=PLAIN," + SCRAM,
        "listener.name.brief.connections.max.reauth.ms=8000",
        *(f"listener.name.{name}.plain.sasl.jaas.config={users}" for name in ports),
        f"rollway.initial.users={SCRAM}=[name=app,password=app-secret]",
        AUTHORIZER,
        "super.users=User:app",
    ]
    os.environ["LOGIN_CA"] = root.crt
    os.environ["ROLLWAY_COMMAND_CONFIG"] = write(
        folder + "/client.properties",
        f"security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location={root.crt}\n"
        f'sasl.mechanism={SCRAM}\nsasl.jaas.config={SCRAM_MODULE} username="app" '
        'password="app-secret";\n',
    )
    return Broker(program, *settings, port=ports["LASTING"]), ports


def main():
    program, cache, *names = sys.argv[1:]
    known, results = all_clients(cache), {}
    with tempfile.TemporaryDirectory() as folder:
        broker, ports = start(program, folder, Certificate(folder, "root"))
        with broker, ThreadPoolExecutor(4) as pool:
            for name in names:
                mechanism = MECHANISMS.get(name, SCRAM)
                command = ["env", "LOGIN_MECHANISM=" + mechanism, *known[name].command]
                client = dataclasses.replace(known[name], command=command)
                port = ports["LASTING" if name in LASTING else "BRIEF"]
                args = argparse.Namespace(binary=program, broker="127.0.0.1:%d" % port)
                for feature in ("produce", "eager"):
                    title = f"{name}, {mechanism}: {SCENARIOS[feature][0]}"
                    results[title] = pool.submit(play, args, client, SCENARIOS[feature][1])
            for number, (title, result) in enumerate(results.items(), 1):
                failure = result.result()[1]
                print(f"{'not ok' if failure else 'ok'} {number} - {title}")
                for line in failure.splitlines():
                    print("# " + line[:400], flush=True)
            for line in broker.log().splitlines():
                if " WARN " in line:
                    print("# " + line)
    print(f"1..{len(results)}")
    sys.exit(any(result.result()[1] for result in results.values()))


main()
