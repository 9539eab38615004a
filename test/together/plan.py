"""What a seed chooses. A plan depends on nothing but its seed and the files in events/."""

import importlib
import itertools
import os
import pkgutil
import random

ROUNDS = 5


def modules(folder):
    found = pkgutil.iter_modules([os.path.join(os.path.dirname(__file__), folder)])
    return {one.name: importlib.import_module(f"{folder}.{one.name}") for one in found}


def pairs_of(names):
    return set(itertools.combinations(sorted(set(names)), 2))


EVENTS = modules("events")


class Plan:
    def __init__(self, seed, rounds=None):
        self.seed = seed
        rng = self.random("plan")
        self.size = rng.choice((1, 1, 3))
        self.has_passphrase = rng.random() < 0.15  # which costs each backup a third of a second
        self.backs_up_to_bucket = rng.random() < 0.2
        self.rounds = rounds or [self.choose(rng, number) for number in range(ROUNDS)]
        self.has_many_cores = seed % 2 == 1
        self.creates_topics = seed % 4 != 0  # as brokers do by default

    def random(self, *purpose):
        return random.Random(repr((self.seed, purpose)))

    def choose(self, rng, number):
        weights = {name: getattr(event, "WEIGHT", 1) for name, event in EVENTS.items()
                   if not hasattr(event, "CHANCE")
                   and (not hasattr(event, "fits") or event.fits(self, number))}
        chosen = []
        for _ in range(rng.choice((2, 3, 3, 3))):
            chosen += rng.choices(list(weights), list(weights.values()))
            del weights[chosen[-1]]
        return chosen + [name for name, event in EVENTS.items() if hasattr(event, "CHANCE")
                         and self.random(name, "joins", number).random() < event.CHANCE]

    def has(self, name):
        return any(name in names for names in self.rounds)

    def pairs(self):
        return set().union(*map(pairs_of, self.rounds))

    def __str__(self):
        rounds = ",".join("+".join(names) for names in self.rounds)
        return f"seed {self.seed}, {'one node' if self.size == 1 else 'three nodes'}: {rounds}"
