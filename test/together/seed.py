"""One seed from its start to its verdict."""

import base64
import faulthandler
import itertools
import os
import time
import traceback

import checks
import runbook
from kit import here, options, until, write_file
from ledger import NEVER, Span
from plan import EVENTS, modules
from world import SECRET, World


def begin(w):
    w.cluster.start()
    w.await_nodes()
    w.actors = [actor for module in modules("actors").values() for actor in module.cast(w)]
    for name in w.topics:
        runbook.create(w, name)
    for actor in w.actors:
        actor.prepare()
    late = w.plan.random("late").sample(w.actors, 2)  # the first backup knows nothing of them
    for actor in w.actors:
        if actor not in late:
            actor.start()
    time.sleep(2)
    assert runbook.back_up(w, is_slow=False).status == 0, "there is no first backup"
    w.first_topic_ids = {name: base64.urlsafe_b64encode(topic_id).decode().rstrip("=")
                         for name, topic_id in w.cluster[1].view().ids.items()}
    for actor in late:
        actor.start()
    w.program = options.program


def happen(w, number, name):
    rng = w.plan.random(number, name)
    time.sleep(rng.uniform(0, 0.8))
    with Span(began=NEVER) as span:
        w.event.name, w.event.span = name, span
        EVENTS[name].happen(w, rng)
    return span


def overlaps_of_round(w, number, names):
    w.tell(f"round {number + 1}: {', '.join(names)}")
    tasks = {name: w.threads.submit(happen, w, number, name) for name in sorted(names)}
    until(lambda: all([task.done() and task.result() for task in tasks.values()]),
          "the events do not end", 600, every=0.1)
    return [f"{a}+{b}" for a, b in itertools.combinations(tasks, 2)
            if tasks[a].result().meets(tasks[b].result())]


def come_to_rest(w):
    w.tell("the events have ended")
    w.is_over = True
    w.await_nodes()
    before = {actor: actor.progress for actor in w.actors}

    def idle():
        return [actor for actor in w.actors if actor.progress == before[actor]]

    until(lambda: not idle(), lambda: f"{idle()} do not go on", 120)
    w.tell("all actors go on")
    for actor in w.actors:
        actor.is_finishing = True
    for reads in False, True:
        list(w.threads.map(lambda actor: actor.finish(),
                           [actor for actor in w.actors if bool(actor.reads) == reads]))
    if w.standby:
        w.standby.promote()


def judge(w):
    logs = w.read_all(w.topics)
    for topic, stored in logs.items():
        checks.records(w, 1, topic, topic, stored)
        w.find(5, f"{topic} has secrets", [r.value for r in stored if SECRET in r.value])
    for actor in w.actors:
        actor.check(logs)
    checks.settings(w)
    runbook.back_up(w, is_slow=False)
    w.insist("backup", "verify", *w.backup)
    good = [(name, run) for name, run in runbook.generations(w)
            if run.status == 0 and runbook.whole_in(w, run)]
    name, backup = w.plan.random("drill").choice(good[:-1] or good)
    runbook.try_generation(w, name, backup, runbook.whole_in(w, backup), is_slow=False)
    checks.health_turns_green(w)
    w.cluster.kill()
    checks.disks(w)
    checks.secrets(w)


def live(plan):
    w, overlaps = World(plan), []
    try:
        begin(w)
        for number, names in enumerate(plan.rounds):
            overlaps += overlaps_of_round(w, number, names)
        come_to_rest(w)
        judge(w)
    except Exception as error:  # what was found before it often tells why
        w.find(6, "the seed cannot go on", [repr(error)])
        w.story += traceback.format_exc().splitlines()
        with open(here("threads"), "w") as file:
            faulthandler.dump_traceback(file)
    w.cluster.kill()
    write_file(here("story"), "\n".join(w.story) + "\n")
    lines = ["overlapped: " + " ".join(overlaps), "processor: %.1f s" % sum(os.times()[:4])]
    lines += [f"excused: {len(ids)} by '{row.value}'" for row, ids in w.ledger.used.items()]
    if w.findings:
        lines = w.findings + lines + w.story * (not options.verbose)
    print("".join(f"# {line[:700]}\n" for line in lines), end="", flush=True)
    assert not w.findings, w.findings[0]
