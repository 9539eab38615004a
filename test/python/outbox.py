"""The guide's outbox as it is printed: gunicorn, a shared log, log ship and a broker."""

from __future__ import annotations

import http.client
import itertools
import os
import random
import re
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from kit import PATIENCE, TOP, Broker, free_port, main, options, same, scenario, spawn, text_of
from kit import until, values
from rollway import Log


def post(port: int, order: str) -> int | None:
    """The offset, or None if the worker was killed before it answered."""
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
        try:
            connection.request("POST", "/", order)
            response = connection.getresponse()
            answer = response.read()
        except (ConnectionError, http.client.HTTPException):
            return None
    return int(answer) if response.status == 201 and answer else None


@scenario("each order reaches the topic once while workers, the shipper and the broker are killed")
@scenario("also if gunicorn opens the log before it forks", "--preload")
def outbox(*more: str) -> None:
    page = Path(TOP, "docs/embedded/guide.md").read_text(encoding="utf-8")
    (app,) = re.findall(r"```python\n(# app.py\n.*?)```", page, re.S)
    serve, ship = (re.findall(rf"^    {name} (.*)$", page, re.M)[0].split()
                   for name in ("gunicorn", "rollway"))
    broker, port = Broker(), free_port()
    Path(home := f"app{len(more)}").mkdir()
    Path(home, "app.py").write_text(app, encoding="utf-8")
    shipping = ["env", "-C", home, options.program, "-b", broker.bootstrap, *ship]
    shipper, chance, numbers = spawn(shipping, f"{home}.ship"), random.Random(1), itertools.count()
    until(lambda: "waiting" in text_of(f"{home}.ship"), "the shipper does not wait for the log")
    gunicorn = spawn([sys.executable, "-B", "-m", "gunicorn", "--chdir", home, *more,
                      f"--bind=127.0.0.1:{port}", *serve], f"{home}.out")
    until(lambda: post(port, "first") is not None, "gunicorn does not answer")
    answered = {}
    with ThreadPoolExecutor(6) as clients:
        for victim in ["worker", "shipper", "worker", "broker", "worker"] * 2:
            orders = [f"order {next(numbers)}" for _ in range(60)]
            offsets = [clients.submit(post, port, order) for order in orders]
            chance.choice(offsets[:30]).result()
            if victim == "worker":  # the oldest is likely to be the host
                workers = Path(f"/proc/{gunicorn.pid}/task/{gunicorn.pid}/children").read_text()
                os.kill(int(workers.split()[0]), signal.SIGKILL)
            elif victim == "shipper":
                shipper.kill()
                shipper.wait()
                shipper = spawn(shipping, f"{home}.ship")
            else:
                broker.kill()
                broker.start()
            answered.update({o.result(): order for o, order in zip(offsets, orders)})
    answered.pop(None, None)
    assert len(answered) > 500, len(answered)
    with Log(Path(home, "outbox"), read_only=True) as log:
        end = log.end_offset
        until(lambda: log.committed("ship-orders") == end, "the log is not shipped")
    shipped = values(broker.read("orders"))
    same(end, len(shipped))
    same(answered, {offset: shipped[offset] for offset in answered})
    with Log(Path(home, "outbox"), read_only=True) as log:
        until(lambda: not list(log.read()), "the shipped orders are not deleted")
    gunicorn.terminate()
    same(0, gunicorn.wait(PATIENCE))


main()
