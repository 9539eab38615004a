"""A producer whose topic is always at its retention limit."""

from actors.producer import Producer
from ledger import Expiry
from rows import Row

RETENTION_S = 6


def cast(w):
    w.ledger.losses.append(Expiry(row=Row.RETENTION, topic="clicks", seconds=RETENTION_S))
    settings = {"retention.ms": RETENTION_S * 1000, "segment.bytes": 1024}
    return [Producer(w, "clicks", pause=0.4, expires=True, settings=settings)]
