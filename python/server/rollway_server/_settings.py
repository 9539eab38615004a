"""The settings of each node. Replication is set up as by `rollway cluster start`."""
from collections.abc import Mapping
from typing import NamedTuple, Union

Settings = Mapping[str, Union[str, int, float, bool]]

REPLICATED = ("default", "offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
MINIMUMS = ("min.insync.replicas", "transaction.state.log.min.isr",
            "share.coordinator.state.topic.min.isr")
MANAGED = {"listeners", "rollway.http.listen", "log.dir", "log.dirs", "node.id", "broker.id"}


class Addresses(NamedTuple):
    clients: str
    http: str
    brokers: str
    controller: str


def _for_replication(node_id: int, nodes: list[Addresses]) -> Settings:
    own, voters = nodes[node_id - 1], nodes[:3 if len(nodes) >= 3 else 1]
    controller = f",CONTROLLER://{own.controller}" if own in voters else ""
    return {
        "process.roles": "broker,controller" if controller else "broker",
        "controller.quorum.voters":
            ",".join(f"{i}@{v.controller}" for i, v in enumerate(voters, 1)),
        "listeners": f"PLAINTEXT://{own.clients},BROKERS://{own.brokers}{controller}",
        "listener.security.protocol.map":
            "PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "BROKERS",
        "controller.listener.names": "CONTROLLER",
        **{f"{key}.replication.factor": min(len(nodes), 3) for key in REPLICATED},
        **{key: 2 if len(nodes) >= 3 else 1 for key in MINIMUMS},
    }


def arguments(node_id: int, nodes: list[Addresses], cluster_id: str, more: Settings) -> list[str]:
    """The command line of a node, without the program and the data directory."""
    if managed := MANAGED & set(more):
        raise ValueError(f"Cluster chooses {', '.join(sorted(managed))}: remove it from settings")
    settings: Settings = {
        "node.id": node_id,
        "cluster.id": cluster_id,
        "listeners": "PLAINTEXT://" + nodes[node_id - 1].clients,
        "rollway.http.listen": nodes[node_id - 1].http,
        "rollway.cores": 2,  # many brokers may run at once
        **(_for_replication(node_id, nodes) if len(nodes) > 1 else {}),
        **more,
    }
    texts = {k: str(v).lower() if isinstance(v, bool) else v for k, v in settings.items()}
    return ["dev", "--json", "--strict", *(f"--set={k}={v}" for k, v in texts.items())]
