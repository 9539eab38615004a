"""The cluster as its operator sees it. What changes something waits until it has happened."""

import itertools
import time

from txn_requests import NAMES

from . import apache
from .node import CLUSTER_ID, EARLIEST, LATEST, Node
from .run import PATIENCE, options, same, spawn, step, text_of, until

# Dead nodes are noticed soon, leaders stay where a scenario has put them, internal topics are
# small.
KEYS = {
    "broker.heartbeat.interval.ms": 200,
    "broker.session.timeout.ms": 3000,
    "auto.leader.rebalance.enable": "false",
    "auto.create.topics.enable": "false",
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "group.initial.rebalance.delay.ms": 0,
}
SPREAD = ((1, 2, 3), (2, 3, 1), (3, 1, 2))  # three partitions, each broker leads one
NO_LEADER = ("UNKNOWN_TOPIC_OR_PARTITION", "LEADER_NOT_AVAILABLE", "NOT_LEADER_OR_FOLLOWER")
NEW_LEADER = ("FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH", "OFFSET_NOT_AVAILABLE")
NO_CONTROLLER = ("REQUEST_TIMED_OUT", "NOT_CONTROLLER", "NOT_LEADER_OR_FOLLOWER")
NOT_ELECTED = ("PREFERRED_LEADER_NOT_AVAILABLE", "ELIGIBLE_LEADERS_NOT_AVAILABLE")


def dotted(keys):
    return {k.replace("_", "."): v for k, v in keys.items()}


def numbered(prefix, count, first=0):
    return ["%s-%d" % (prefix, i) for i in range(first, first + count)]


def values(records):
    return [r.value for r in records]


def errors(answer):
    """The names of all errors in an answer, at whatever depth."""
    if isinstance(answer, list):
        return [name for row in answer for name in errors(row)]
    if not isinstance(answer, dict):
        return []
    own = [NAMES[answer["error_code"]]] if answer.get("error_code") else []
    return own + errors(list(answer.values()))


def new_topic(name, replicas=(), partitions=-1, factor=-1, **keys):
    """The fields of a CreateTopics request."""
    topic = {
        "name": name,
        "num_partitions": partitions,
        "replication_factor": factor,
        "assignments": [{"partition_index": i, "broker_ids": r} for i, r in enumerate(replicas)],
        "configs": [{"name": k, "value": str(v)} for k, v in dotted(keys).items()],
    }
    return {"topics": [topic], "timeout_ms": 15000}


def new_settings(topic, **keys):
    """The fields of an IncrementalAlterConfigs request."""
    configs = [{"name": k, "value": str(v)} for k, v in dotted(keys).items()]
    return {"resources": [{"resource_type": 2, "resource_name": topic, "configs": configs}]}


class Cluster:
    """Brokers c[1], c[2] and c[3], and c.controller, which is node 100 or, with `combined`, part of
    broker 1 (unless it is Kafka's). With voters=3 each broker is a controller too: see
    active_controller(). Keys are for all nodes, with _ for each dot."""

    def __init__(self, start=True, network=None, combined=False, voters=1, **keys):
        self.keys, self.network = {**KEYS, **dotted(keys)}, network
        self.brokers, self.nodes = [], []
        self.away = set()  # nodes that run, but whose word does not count now
        if voters > 1:
            self.controller = [self.add(i + 1, "broker,controller") for i in range(voters)][0]
        elif combined and options.controller == "rollway":
            self.controller = self.add(1, "broker,controller")
        else:
            self.controller = Node(self, 100, "controller", options.controller)
            self.nodes.append(self.controller)
        self.voters = self.nodes[:]  # those of controller.quorum.voters
        for number in range(len(self.brokers) + 1, 4):
            self.add(number)
        self.bootstrap = ",".join(n.address for n in self.brokers)
        if start:
            self.start()

    def __getitem__(self, number):
        return next(n for n in self.brokers if n.id == number)

    def add(self, number, roles="broker"):
        """One more broker, not started yet."""
        node = Node(self, number, roles, options.brokers)
        self.brokers.append(node)
        self.nodes.append(node)
        return node

    def add_controller(self, number, program):
        """One that follows the quorum, not started yet."""
        self.nodes.append(Node(self, number, "controller", program))
        return self.nodes[-1]

    def start(self):
        step("the cluster starts")
        for node in self.nodes:
            node.start()
        self.formed()

    def running(self):
        return [n for n in self.brokers if n.state == "up" and n not in self.away]

    def cut_off(self, node):
        """From all other nodes; not from clients."""
        self.network.cut(node, [n for n in self.nodes if n is not node])
        self.away.add(node)

    def mend(self, late=False):
        self.network.mend(late)
        self.away.clear()

    # ---- what the brokers tell ----

    def formed(self):
        """Waits until each running broker names just the running brokers."""
        wanted, told = {n.id: n.address for n in self.running()}, {}

        def agree():
            for node in self.running():
                view = node.view()
                same(CLUSTER_ID, view.cluster_id, f"the cluster of {node}")
                told[node] = view.brokers
            return all(brokers == wanted for brokers in told.values())

        until(agree, lambda: f"the brokers are {wanted}, but told is {told}", 2 * PATIENCE)

    def partitions(self, topic):
        """[Partition], of each the newest that a running broker tells; [] when none knows it."""
        told = [n.view().topics.get(topic, []) for n in self.running()]
        rows = itertools.zip_longest(*told)
        return [max(filter(None, row), key=lambda p: p.epoch) for row in rows]

    def settled(self, topic, leaders=None):
        """Waits until all running brokers tell the same: the running replicas are in sync, and one
        of them leads (leaders: which, by partition). Returns [Partition]."""
        told = {}

        def calm():
            up = {n.id for n in self.running()}
            told.update({n: n.view().topics.get(topic) for n in self.running()})
            first, *others = told.values()
            if not first or any(other != first for other in others):
                return None
            for i, p in enumerate(first):
                if p.isr != sorted(up & set(p.replicas)) or p.leader not in p.isr:
                    return None
                if p.leader != (leaders or {}).get(i, p.leader):
                    return None
            return first

        return until(calm, lambda: f"{topic} does not settle (leaders: {leaders}): {told}")

    def quorum(self):
        """DescribeQuorum's row for the metadata log."""
        topics = [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]
        return self.admin("DescribeQuorum", 0, topics=topics)["topics"][0]["partitions"][0]

    def active_controller(self):
        """The node that leads the quorum, once that is one that runs and is not away."""

        def leader():
            told = self.quorum()
            there = [n for n in self.nodes if n.state == "up" and n not in self.away]
            found = [n for n in there if n.id == told["leader_id"] and told["high_watermark"] > 0]
            return found and found[0]

        return until(leader, "no node that runs leads the quorum")

    def coordinator(self, key, transactions=False):
        """The node that all running brokers name for a group, or for a transactional id."""

        def named(node):
            got = node.ask("FindCoordinator", 1, key=key, key_type=int(transactions))
            return None if got["error_code"] else got["node_id"]

        def agreed():
            told = set(map(named, self.running()))
            return next((n for n in self.running() if told == {n.id}), None)

        return until(agreed, f"the brokers do not name one of them as the coordinator of {key}")

    def committed(self, group, topic, partitions):
        """{partition: offset}: the first answer of the coordinator that is no error."""
        topics = [{"name": topic, "partition_indexes": list(partitions)}]
        # Without it, a new coordinator of Kafka may tell an older offset.
        stable = options.brokers == "kafka"

        def told():
            node = self.coordinator(group)
            got = node.ask("OffsetFetch", 7, group_id=group, topics=topics, require_stable=stable)
            return not errors(got) and got["topics"][0]["partitions"]

        rows = until(told, f"the coordinator of {group} does not tell its offsets", every=0.01)
        return {p["partition_index"]: p["committed_offset"] for p in rows}

    # ---- changes ----

    def admin(self, api, version, fine=(), again=(), **fields):
        """A request for the controller, repeated while there is none, as clients do. fine: errors
        that are an answer; again: those that only tell that an earlier try has come through."""
        tries, last = itertools.count(), {}

        def done():
            turn, nodes = next(tries), self.running()
            last.update(nodes[turn % len(nodes)].ask(api, version, **fields))
            bad = set(errors(last)) - set(fine) - set(again if turn else ())
            assert bad <= set(NO_CONTROLLER), f"{api} is answered with {bad}: {last}"
            return not bad and last

        return until(done, lambda: f"{api} is answered with {last}")

    def create(self, topic, replicas=((1, 2, 3),), **keys):
        """replicas: of each partition, the leader first. min.insync.replicas is 2 unless told."""
        fields = new_topic(topic, replicas, **{"min_insync_replicas": 2, **keys})
        self.admin("CreateTopics", 4, again=["TOPIC_ALREADY_EXISTS"], **fields)
        same([list(r) for r in replicas], [p.replicas for p in self.settled(topic)], "replicas")
        up = {n.id for n in self.running()}
        self.lead(topic, {i: r[0] for i, r in enumerate(replicas) if r[0] in up})
        for i in range(len(replicas)):
            self.end(topic, i)

    def delete(self, topic):
        gone = ["UNKNOWN_TOPIC_OR_PARTITION"]
        self.admin("DeleteTopics", 3, again=gone, topic_names=[topic], timeout_ms=15000)
        until(lambda: not self.partitions(topic), f"{topic} is deleted, but still named")

    def configure(self, topic, **keys):
        self.admin("IncrementalAlterConfigs", 0, **new_settings(topic, **keys))
        wanted = {(k, str(v)) for k, v in dotted(keys).items()}
        until(
            lambda: all(wanted <= n.configs(topic).items() for n in self.running()),
            f"not every broker tells {wanted} of {topic}",
        )

    def reassign(self, topic, replicas):
        """replicas: {partition: brokers}. Does not wait."""
        rows = [{"partition_index": i, "replicas": r} for i, r in replicas.items()]
        self.admin("AlterPartitionReassignments", 0, topics=[{"name": topic, "partitions": rows}])

    def moving(self):
        """The topics with a reassignment under way."""
        return {t["name"] for t in self.admin("ListPartitionReassignments", 0)["topics"]}

    def elect(self, topic, partitions, unclean=False):
        """{partition: error}"""
        got = self.admin(
            "ElectLeaders",
            1,
            fine=["ELECTION_NOT_NEEDED", *NOT_ELECTED],
            election_type=int(unclean),
            topic_partitions=[{"topic": topic, "partitions": list(partitions)}],
        )
        rows = got["replica_election_results"][0]["partition_result"]
        return {p["partition_id"]: NAMES[p["error_code"]] for p in rows}

    def lead(self, topic, leaders):
        """Puts these brokers ({partition: id}) first among the replicas and has them elected."""
        now = self.settled(topic)
        change = {i: n for i, n in leaders.items() if now[i].leader != n}
        if change:
            order = {i: sorted(now[i].replicas, key=lambda r: r != n) for i, n in change.items()}
            self.reassign(topic, order)
            until(
                lambda: not set(self.elect(topic, change).values()) & set(NOT_ELECTED),
                f"the replicas {change} of {topic} are in sync, but are not elected",
            )
            self.settled(topic, leaders)

    # ---- records ----

    def at_leader(self, topic, partition, ask, passing=NO_LEADER + NEW_LEADER):
        """ask(node) gives (error, ...): again at the leader of the moment while it is `passing`."""
        last = ["has no leader"]

        def once():
            leaders = [p.leader for p in self.partitions(topic)[partition:][:1]]
            for node in (n for n in self.running() if n.id in leaders):
                got = ask(node)
                last[0] = f"is answered with {got[0]} by {node}"
                assert got[0] in ("NONE", *passing), f"{topic}-{partition} {last[0]}"
                return got[0] == "NONE" and got

        return until(once, lambda: f"{topic}-{partition} {last[0]}")

    def end(self, topic, partition=0, which=LATEST):
        return self.at_leader(topic, partition, lambda n: n.offset(topic, partition, which))[1]

    def start_of(self, topic, partition=0):
        return self.end(topic, partition, EARLIEST)

    def write(self, topic, values, partition=0, key=None):
        """One batch with acks=all: its first offset."""

        def produce(node):
            return node.produce(topic, partition, values, key)

        return self.at_leader(topic, partition, produce, NO_LEADER + ("NOT_ENOUGH_REPLICAS",))[1]

    def read(self, topic, partition=0):
        """[Record]: all that the leader shows."""
        at, end, found = self.start_of(topic, partition), self.end(topic, partition), []

        def more():
            nonlocal at
            _, records, at = self.at_leader(
                topic, partition, lambda n: n.fetch(topic, partition, at)
            )
            found.extend(records)
            return at >= end

        if at < end:
            until(more, lambda: f"{topic}-{partition} ends at {end}, reading at {at}", every=0)
        return found

    def equal_replicas(self, topic):
        """Every running replica, made the leader, shows the same: {partition: [Record]}"""
        step(f"each replica of {topic} leads in turn and is read")
        order = [sorted(p.isr, key=lambda r: r != p.leader) for p in self.settled(topic)]
        logs = {}
        for turn in range(max(map(len, order))):
            leaders = {i: r[turn] for i, r in enumerate(order) if turn < len(r)}
            self.lead(topic, leaders)
            for i, n in leaders.items():
                got = self.read(topic, i)
                same(logs.setdefault(i, got), got, f"{topic}-{i} at node {n}, after {order[i][0]}")
        return logs

    # ---- programs ----

    def rollway(self, *words, stdin=""):
        """One of our commands; it has to succeed. Returns its output."""
        done = self.running()[0].rollway(*words, stdin=stdin)
        assert done.returncode == 0, f"{words}: status {done.returncode}: {done.stderr[-600:]}"
        return done.stdout

    def tool(self, name, *words):
        """One of Kafka's tools; it has to succeed. Returns its output."""
        output = "%s-%d.out" % (name, time.monotonic_ns())
        servers = ",".join(n.address for n in self.running())
        process = spawn(apache.tool(name) + ["--bootstrap-server", servers, *words], output)
        until(lambda: process.poll() is not None, f"{name} does not end", 2 * PATIENCE)
        assert process.returncode == 0, f"{name} {words}: {text_of(output)[:600]}"
        return text_of(output)
