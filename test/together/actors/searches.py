"""Searches, each of which has all that is due or fails. They tell the ledger what has arrived."""

import contextlib
import json
from http.client import HTTPException

from actor import LOGIN, Actor
from kit import until
from ledger import Span, Stored
from world import id_in


class Searcher(Actor):
    def live(self):
        while self.goes_on(0.4):
            topics = self.w.names(has_lines=True)
            with contextlib.suppress(OSError, HTTPException):
                self.search(self.rng.choice(topics))

    def ask(self, topic, query):
        """No rows: the broker has reported an error."""
        status, body = self.any_node().call("/api/v1/search", None, LOGIN, query=query, topic=topic,
                                            limit=100000)
        rows = json.loads(b"[%s]" % b",".join(body.splitlines())) if status == 200 else []
        return rows if rows and rows[-1]["type"] == "end" else []

    def search(self, topic):
        w = self.w
        with Span() as moment:
            rows = self.ask(topic, "*")
        if not rows:
            return
        found = [Stored(0, r["offset"], None, id_in(r["line"]), None) for r in rows if "line" in r]
        w.ledger.witness(topic, found)
        self.progress += 1
        if not any(span.meets(moment) for span in w.topics[topic].absences + w.disasters):
            ids = {record.id for record in found}
            w.find(3, f"a search of {topic} leaves lines out", [
                f"{entry.id}; it ends with {rows[-1]}" for entry in w.ledger.records[topic]
                if entry.id not in ids and w.ledger.is_due(entry, moment)])

    def check(self, logs):
        for topic in self.w.names(has_lines=True):
            read = sum('"info"' in record.value for record in logs[topic])
            rows = until(lambda: self.ask(topic, "level:info | count"), f"{topic} is not searched")
            counted = sum(row.get("count", 0) for row in rows)
            if counted != read:
                self.w.find(3, f"a search of {topic}", [f"counts {counted}, a consumer {read}"])


def cast(w):
    return [Searcher(w, "searches")]
