"""Every request that a listener serves, in every version: without a login, without each of its
rights, and with them. What each needs is written here a second time, after Kafka's rules."""

from kit import Connection, errors, main, same, scenario, until
from kit.permits import CLUSTER, GROUP, TOPIC, TXN, log_in
from kit.secured import Secured, without
from tables import NO_LOGIN, request, table, versions

ON = {"T": "topic t", "G": "group g", "X": "txn x", "C": "cluster"}
ERROR = {"T": TOPIC, "G": GROUP, "X": TXN, "C": CLUSTER}


def each(names, rights):
    return dict.fromkeys(names.split(), rights)


# Lists that leave out what is hidden need nothing; acls.py looks into them.
NEEDS = {
    **each("DescribeCluster ListGroups ListTransactions ListDeletedTopics", ""),
    **each("CreateDelegationToken RenewDelegationToken ExpireDelegationToken", ""),
    "DescribeDelegationToken": "",
    **each("Metadata DescribeTopicPartitions ListOffsets OffsetForLeaderEpoch", "describe T"),
    **each("Produce AddPartitionsToTxn", "write X, write T"),
    **each("Fetch DescribeProducers", "read T"),
    **each("FindCoordinator DescribeGroups", "describe G"),
    **each("ConsumerGroupDescribe ShareGroupDescribe", "describe G"),
    **each("JoinGroup SyncGroup Heartbeat LeaveGroup", "read G"),
    **each("ConsumerGroupHeartbeat ShareGroupHeartbeat", "read G, describe T"),
    **each("OffsetCommit ShareFetch ShareAcknowledge AlterShareGroupOffsets", "read G, read T"),
    **each("OffsetFetch DescribeShareGroupOffsets", "describe G, describe T"),
    **each("OffsetDelete DeleteShareGroupOffsets", "delete G, read T"),
    "DeleteGroups": "delete G",
    **each("InitProducerId EndTxn", "write X"),
    "AddOffsetsToTxn": "write X, read G",
    "TxnOffsetCommit": "write X, read G, read T",
    "WriteTxnMarkers": "alter C",
    "AlertRules": "cluster-action C",
    "SchemaRegistry": "",  # those of its route: see test/http/schemas.py
    "DescribeTransactions": "describe X",
    "CreateTopics": "create T",
    **each("DeleteRecords DeleteTopics", "delete T"),
    "UndeleteTopic": "delete T, create T",
    "CreatePartitions": "alter T",
    "DescribeConfigs": "describe-configs T",
    **each("AlterConfigs IncrementalAlterConfigs", "alter-configs T"),
    **each("ListConfigResources DescribeClientQuotas", "describe-configs C"),
    "AlterClientQuotas": "alter-configs C",
    **each("DescribeAcls DescribeUserScramCredentials DescribeLogDirs", "describe C"),
    **each("DescribeQuorum ListPartitionReassignments", "describe C"),
    **each("CreateAcls DeleteAcls AlterUserScramCredentials AlterReplicaLogDirs", "alter C"),
    **each("AlterPartitionReassignments ElectLeaders UpdateFeatures UnregisterBroker", "alter C"),
    **each("AddRaftVoter RemoveRaftVoter", "alter C"),
}
BETWEEN_NODES = "cluster-action C"  # all that clients' listeners do not serve
AT_CONTROLLER = {**NEEDS, "Fetch": BETWEEN_NODES, "DescribeCluster": "describe C"}


def rights_of(needs):
    return tuple(needs.split(", ")) if needs else ()


SETS = {rights_of(needs) for needs in (*AT_CONTROLLER.values(), *NEEDS.values())}
SETS |= {without(s, right) for s in SETS for right in s}
USERS = {rights: "u%d" % i for i, rights in enumerate(sorted(SETS))}


class Door:
    def __init__(self, broker, port):
        self.broker, self.port, self.clients = broker, port, {}

    def ask(self, rights, api, version, fields):
        """None: the connection was closed."""
        if rights not in self.clients:
            self.clients[rights] = log_in(self.port, USERS[rights])
        try:
            return self.clients[rights].ask(api, version, **fields)
        except ConnectionError:
            self.clients.pop(rights).s.close()
            return None

    def refusals(self, rights, api, version, fields):
        """Where an answer has no place for the error, the broker's count tells it."""
        answer = self.ask(rights, api, version, fields)
        if answer is not None and (api, version) not in (("DescribeLogDirs", v) for v in (1, 2)):
            return {e for e in errors(answer) if e in ERROR.values()}
        before = self.broker.metric("rollway_access_denied_total")
        self.ask(rights, api, version, fields)
        return {CLUSTER} if self.broker.metric("rollway_access_denied_total") > before else set()

    def check(self, api, needs, topic_id):
        rights, fields = rights_of(needs), request(api, "t", topic_id)
        with Connection(self.port) as c:
            try:
                answer = c.ask(api, versions(api)[0], **fields)
                raise AssertionError(f"{api} without a login: {answer}")
            except ConnectionError:
                pass
        for version in versions(api):
            for right in rights:
                got = self.refusals(without(rights, right), api, version, fields)
                same({ERROR[right[-1]]}, got, f"{api} {version} without {right}")
        for version in versions(api):
            got = self.refusals(rights, api, version, fields)
            same(set(), got, f"{api} {version} with {needs}")

    def close(self):
        for c in self.clients.values():
            c.s.close()


def on_a_node(check):
    def run():
        with Secured(users=USERS.values(), clustered=True) as b, b.client() as admin:
            b.allow(*(f"allow {u} {r[:-2]} {ON[r[-1]]}" for rs, u in USERS.items() for r in rs))
            check(b, admin.create("t"))

    return run


def check_all(door, topic_id, needs):
    for api in sorted(needs, key=lambda api: api == "DeleteTopics"):
        if api not in NO_LOGIN:
            door.check(api, needs[api], topic_id)
    door.close()


@scenario("the requests of clients, and those between brokers")
@on_a_node
def _(b, topic_id):
    of_clients = table("rw_handlers")
    same([], [api for api in of_clients if api not in (*NEEDS, *NO_LOGIN)], "not in NEEDS")
    needs = dict.fromkeys(table("rw_broker_handlers"), BETWEEN_NODES)
    check_all(Door(b, b.port), topic_id, {**needs, **{api: NEEDS.get(api) for api in of_clients}})


@scenario("the controller's listener")
@on_a_node
def _(b, topic_id):
    needs = {api: AT_CONTROLLER.get(api, BETWEEN_NODES) for api in table("rw_controller_handlers")}
    check_all(Door(b, b.controller_port), topic_id, needs)


@scenario("a hidden topic is answered as a missing one is, and the answer names what was asked")
@on_a_node
def _(b, topic_id):
    door = Door(b, b.port)
    for api, needs in NEEDS.items():
        others = tuple(r for r in rights_of(needs) if r[-1] != "T")
        if others == rights_of(needs):
            continue
        for version in versions(api):

            def told(name, asked=(others, api, version)):
                answer = door.ask(*asked, request(asked[1], name, topic_id))
                return repr(answer).replace(repr(name), "'t'")

            # A coordinator may end its loading between the two.
            until(lambda: told("t") == told("nowhere"), f"{api} {version} tells them apart")
            hidden = told("t")
            names_it = "'t'" in hidden or repr(topic_id) in hidden
            has_no_name = api.endswith(("Heartbeat", "UndeleteTopic"))
            assert names_it or has_no_name, f"{api} {version}: {hidden}"
            assert not ("'t'" in hidden and repr(topic_id) in hidden), f"{api} {version}: {hidden}"
    door.close()


main()
