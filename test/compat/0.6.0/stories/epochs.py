"""epochs.py TOPIC...: prints the records of each topic at $ROLLWAY_BROKERS as OFFSET@EPOCH, a
digest of all their fields, and the end offset of each stored leader epoch."""

import hashlib
import os
import subprocess
import sys

sys.path.append(os.environ["COMPAT"])
import wire  # noqa: E402

client = wire.Client(os.environ["ROLLWAY_BROKERS"])
for topic in sys.argv[1:]:
    text = subprocess.run(
        ["rollway", "consume", topic, "-e", "-f", "%o@%e %d %k %v %h{%k=%v }\n"],
        check=True,
        stdout=subprocess.PIPE,
    ).stdout
    places = [line.split()[0] for line in text.decode().splitlines()]
    epochs = sorted({int(place.split("@")[1]) for place in places})
    print(topic, *places, hashlib.sha256(text).hexdigest()[:16])
    print("ends", *("%d:%d" % (epoch, client.end_of_epoch(topic, 0, epoch)) for epoch in epochs))
