"""The cluster as its operator sees it. What changes something waits until it has happened."""

import itertools
import signal
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from . import apache
from .checks import PATIENCE, same, until
from .node import Node
from .process import here, options, spawn, text_of
from .requests import NAMES, Fields, Record, dotted, errors, new_settings, new_topic
from .run import step
from .topics import Topics

# All else is as users get it. A scenario changes a time-out only if that is its subject.
KEYS = {
    # A client that asks early must not make the topic whose replicas a scenario is about to place.
    "auto.create.topics.enable": "false",
    # A hundred partitions on each node would cost more than most scenarios do.
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "group.initial.rebalance.delay.ms": 0,  # or each group waits three seconds
}
SPREAD = ((1, 2, 3), (2, 3, 1), (3, 1, 2))  # three partitions, each broker leads one
NO_CONTROLLER = ("REQUEST_TIMED_OUT", "NOT_CONTROLLER", "NOT_LEADER_OR_FOLLOWER")
NOT_ELECTED = ("PREFERRED_LEADER_NOT_AVAILABLE", "ELIGIBLE_LEADERS_NOT_AVAILABLE")


class Cluster(Topics):
    """Brokers c[1], c[2] and c[3], and c.controller, which is node 100 or, with `combined`, part of
    broker 1 (unless it is Kafka's). With voters=3 each broker is a controller too: see
    active_controller(). `size` counts the brokers. Keys are for all nodes, with _ for each dot."""

    def __init__(
        self, start: bool = True, network: Any = None, combined: bool = False, voters: int = 1,
        size: int = 3, **keys: Any,
    ) -> None:
        self.keys, self.network = {**KEYS, **dotted(keys)}, network
        self.brokers: list[Node] = []
        self.nodes: list[Node] = []
        self.away: set[Node] = set()  # nodes that run, but whose word does not count now
        if voters > 1:
            self.controller = [self.add(i + 1, "broker,controller") for i in range(voters)][0]
        elif combined and options.controller == "rollway":
            self.controller = self.add(1, "broker,controller")
        else:
            self.controller = Node(self, 100, "controller", options.controller)
            self.nodes.append(self.controller)
        self.voters = self.nodes[:]  # those of controller.quorum.voters
        for number in range(len(self.brokers) + 1, size + 1):
            self.add(number)
        self.bootstrap = ",".join(n.address for n in self.brokers)
        if start:
            self.start()

    def __getitem__(self, number: int) -> Node:
        return next(n for n in self.brokers if n.id == number)

    def add(self, number: int, roles: str = "broker") -> Node:
        """One more broker, not started yet."""
        node = Node(self, number, roles, options.brokers)
        self.brokers.append(node)
        self.nodes.append(node)
        return node

    def add_controller(self, number: int, program: str) -> Node:
        """One that follows the quorum, not started yet."""
        self.nodes.append(Node(self, number, "controller", program))
        return self.nodes[-1]

    def start(self) -> None:
        step("the cluster starts")
        for node in self.nodes:
            node.start()
        self.formed()

    def kill(self, nodes: Sequence[Node] = ()) -> None:
        """These or all, at one moment: none of them sees another die."""
        up = [node for node in nodes or self.nodes if node.state == "up"]
        for node in up:
            node.process.send_signal(signal.SIGSTOP)
        for node in up:
            node.pause()
        for node in nodes or self.nodes:
            node.kill()

    def running(self) -> list[Node]:
        return [n for n in self.brokers if n.state == "up" and n not in self.away]

    def cut_off(self, node: Node) -> None:
        """From all other nodes; not from clients."""
        self.network.cut(node, [n for n in self.nodes if n is not node])
        self.away.add(node)

    def mend(self, late: bool = False) -> None:
        self.network.mend(late)
        self.away.clear()

    # ---- what the brokers tell ----

    def formed(self) -> None:
        """Waits until each running broker names just the running brokers."""
        wanted, told = {n.id: n.address for n in self.running()}, {}

        def agree() -> bool:
            for node in self.running():
                view = node.view()
                same(node.cluster_id, view.cluster_id, f"the cluster of {node}")
                told[node] = view.brokers
            return all(brokers == wanted for brokers in told.values())

        until(agree, lambda: f"the brokers are {wanted}, but told is {told}", 2 * PATIENCE)

    def quorum(self) -> Fields:
        """DescribeQuorum's row for the metadata log."""
        topics = [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]
        return self.admin("DescribeQuorum", 0, topics=topics)["topics"][0]["partitions"][0]

    def voter_ids(self) -> list[int]:
        return sorted(v["replica_id"] for v in self.quorum()["current_voters"])

    def active_controller(self) -> Node:
        """The node that leads the quorum, once that is one that runs and is not away."""

        def leader() -> Any:
            told = self.quorum()
            there = [n for n in self.nodes if n.state == "up" and n not in self.away]
            found = [n for n in there if n.id == told["leader_id"] and told["high_watermark"] > 0]
            return found and found[0]

        return until(leader, "no node that runs leads the quorum")

    # ---- changes ----

    def admin(
        self, api: str, version: int, fine: Iterable[str] = (), again: Iterable[str] = (),
        **fields: Any,
    ) -> Fields:
        """A request for the controller, repeated while there is none, as clients do. fine: errors
        that are an answer; again: those that only tell that an earlier try has come through."""
        tries, last = itertools.count(), {}

        def done() -> Any:
            turn, nodes = next(tries), self.running()
            last.update(nodes[turn % len(nodes)].ask(api, version, **fields))
            bad = set(errors(last)) - set(fine) - set(again if turn else ())
            assert bad <= set(NO_CONTROLLER), f"{api} is answered with {bad}: {last}"
            return not bad and last

        return until(done, lambda: f"{api} is answered with {last}")

    def create(self, topic: str, replicas: Sequence[Any] = ((1, 2, 3),), **keys: Any) -> None:
        """replicas: of each partition, the leader first. min.insync.replicas is 2 unless told."""
        fields = new_topic(topic, replicas, **{"min_insync_replicas": 2, **keys})
        self.admin("CreateTopics", 4, again=["TOPIC_ALREADY_EXISTS"], **fields)
        same([list(r) for r in replicas], [p.replicas for p in self.settled(topic)], "replicas")
        up = {n.id for n in self.running()}
        self.lead(topic, {i: r[0] for i, r in enumerate(replicas) if r[0] in up})
        for i in range(len(replicas)):
            self.end(topic, i)

    def delete(self, topic: str, now: bool = False) -> None:
        gone = ["UNKNOWN_TOPIC_OR_PARTITION"]
        fields: dict[str, Any] = {"topic_names": [topic], "timeout_ms": 15000, "erasure": now}
        self.admin("DeleteTopics", 4, again=gone, **fields)
        until(lambda: not self.partitions(topic), f"{topic} is deleted, but still named")

    def configure(self, topic: str, **keys: Any) -> None:
        self.admin("IncrementalAlterConfigs", 0, **new_settings(topic, **keys))
        wanted = {(k, str(v)) for k, v in dotted(keys).items()}
        until(
            lambda: all(wanted <= n.configs(topic).items() for n in self.running()),
            f"not every broker tells {wanted} of {topic}",
        )

    def reassign(self, topic: str, replicas: Mapping[int, Any]) -> None:
        """replicas: {partition: brokers}. Does not wait."""
        rows = [{"partition_index": i, "replicas": r} for i, r in replicas.items()]
        self.admin("AlterPartitionReassignments", 0, topics=[{"name": topic, "partitions": rows}])

    def moving(self) -> set[str]:
        """The topics with a reassignment under way."""
        return {t["name"] for t in self.admin("ListPartitionReassignments", 0)["topics"]}

    def elect(self, topic: str, partitions: Iterable[int], unclean: bool = False) -> dict[int, str]:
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

    def lead(self, topic: str, leaders: Mapping[int, int]) -> None:
        """Puts these brokers ({partition: id}) first among the replicas and has them elected."""
        now = self.settled(topic)
        change = {i: n for i, n in leaders.items() if now[i].leader != n}

        def have_been_elected() -> bool:
            """The controller undoes an election if it only then hears of a link that was broken."""
            refused = set(self.elect(topic, change).values()) & set(NOT_ELECTED)
            told = [] if refused else self.settled(topic)
            return bool(told) and all(told[i].leader == n for i, n in change.items())

        if change:
            order = {i: sorted(now[i].replicas, key=lambda r: r != n) for i, n in change.items()}
            self.reassign(topic, order)
            until(have_been_elected, f"{change} of {topic} are in sync, but are not elected")

    def equal_replicas(self, topic: str) -> dict[int, list[Record]]:
        """Every running replica, made the leader, shows the same: {partition: [Record]}"""
        step(f"each replica of {topic} leads in turn and is read")
        order = [sorted(p.isr, key=lambda r: r != p.leader) for p in self.settled(topic)]
        logs: dict[int, list[Record]] = {}
        for turn in range(max(map(len, order))):
            leaders = {i: r[turn] for i, r in enumerate(order) if turn < len(r)}
            self.lead(topic, leaders)
            for i, n in leaders.items():
                got = self.read(topic, i)
                same(logs.setdefault(i, got), got, f"{topic}-{i} at node {n}, after {order[i][0]}")
        return logs

    # ---- programs ----

    def rollway(self, *words: object, **how: Any) -> Any:
        """One of our commands, aimed at the first broker that runs."""
        return self.running()[0].rollway(*words, **how)

    def tool(self, name: str, *words: object) -> str:
        """One of Kafka's tools; it has to succeed. Returns its output."""
        output = here("%s-%d.out" % (name, time.monotonic_ns()))
        servers = ",".join(n.address for n in self.running())
        process = spawn(apache.tool(name) + ["--bootstrap-server", servers, *words], output)
        until(lambda: process.poll() is not None, f"{name} does not end", 2 * PATIENCE)
        assert process.returncode == 0, f"{name} {words}: {text_of(output)[:600]}"
        return text_of(output)
