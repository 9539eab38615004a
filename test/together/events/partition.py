"""A network partition separates one node from the others. Clients still reach all of them."""

import time

WEIGHT = 3


def fits(plan, _round):
    return plan.size > 1


def happen(w, rng):
    with w.node_out(rng) as node:
        w.tell(f"{node} is cut off")
        w.cluster.cut_off(node)
        time.sleep(rng.choice((1, 3, 7)))
        w.tell(f"{node} is connected again")
        w.cluster.mend(late=rng.random() < 0.5)
