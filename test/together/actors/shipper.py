"""A shipper of lines by HTTP. It repeats a request after 429, 5xx or no answer. Its lines have a
value in each field that a mask has ever named."""

from http.client import HTTPException

from actor import LOGIN, Actor
from lines import MASK, line, topic_of_lines
from rows import Row


class Shipper(Actor):
    def __init__(self, w):
        super().__init__(w, "shipper")
        w.topics["web"] = topic_of_lines(self)

    def live(self):
        while self.goes_on(0.25):
            entries = [self.w.ledger.send("web") for _ in range(3)]
            body = "".join(line(self, entry, **self.fields()) for entry in entries)
            while not self.post(body):
                self.w.ledger.may_repeat(Row.HTTP_REPEAT, "web", ids={e.id for e in entries})
                if not self.goes_on(0.5):
                    return
            for entry in entries:
                entry.acknowledge()
            self.progress += 1

    def masks(self):
        return [entry for entry in self.w.ledger.settings["web"] if entry.key == MASK]

    def fields(self):
        return {name: "open" for mask in self.masks() for name in mask.id.split(",")[1:]}

    def post(self, body):
        try:
            status, text = self.any_node().call("/api/v1/ingest", body, LOGIN, topic="web")
        except (OSError, HTTPException):
            return False
        if status not in (204, 429) and status < 500:
            self.w.find(6, "the shipper is told to drop its lines", [f"{status} {text}"])
        return status == 204

    def check(self, logs):
        mask, last = self.masks()[-1], logs["web"][-1].value
        if self.w.ledger.is_due(mask, None):
            self.w.find(5, "the newest mask does not hold",
                        [last for name in mask.id.split(",") if f'"{name}": "open"' in last])


def cast(w):
    return [Shipper(w)]
