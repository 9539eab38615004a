"""ACLs in words, and a login, for tests with an authorizer."""

from collections.abc import Iterable
from typing import Any

from .logins import PLAIN_MODULE, plain
from .requests import Connection, Fields, Requests, errors

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
RESOURCES = {"topic": 2, "group": 3, "cluster": 4, "txn": 5}
OPERATIONS = "all read write create delete alter describe cluster-action describe-configs".split()
OPERATIONS += ["alter-configs", "idempotent-write"]
TOPIC, GROUP, CLUSTER, TXN = (
    kind + "_AUTHORIZATION_FAILED" for kind in ("TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID")
)


def plain_users(users: Iterable[str]) -> str:
    """A JAAS line; each one's password is NAME-secret."""
    pairs = " ".join(f'user_{user}="{user}-secret"' for user in users)
    return f"{PLAIN_MODULE} {pairs};"


def log_in(port: int, user: str) -> Connection:
    return plain(Connection(port), user, user + "-secret")


def acl(words: str) -> Fields:
    """ "allow ann read topic shop.* 10.0.0.1", without the last two words for the cluster."""
    permission, user, operation, resource, *rest = words.split()
    name, host = (rest + ["*"])[:2] if rest else ("kafka-cluster", "*")
    is_prefix = len(name) > 1 and name.endswith("*")
    return {
        "resource_type": RESOURCES[resource],
        "resource_name": name[:-1] if is_prefix else name,
        "resource_pattern_type": 4 if is_prefix else 3,
        "principal": user if user.startswith("Group:") else "User:" + user,
        "host": host,
        "operation": 2 + OPERATIONS.index(operation),
        "permission_type": 3 if permission == "allow" else 2,
    }


def add_acls(c: Requests, *lines: str) -> None:
    refused = errors(c.ask("CreateAcls", 3, creations=[acl(line) for line in lines]))
    assert not refused, refused


def remove_acl(c: Requests, line: str) -> None:
    names = {"resource_pattern_type": "pattern_type_filter"}
    for key in ("resource_type", "resource_name", "principal", "host"):
        names[key] = key + "_filter"
    found = c.ask("DeleteAcls", 3, filters=[{names.get(k, k): v for k, v in acl(line).items()}])
    assert len(found["filter_results"][0]["matching_acls"]) == 1, found


def set_quota(c: Requests, entity: dict[str, str | None], **values: Any) -> list[str]:
    """entity: {"user": "ann"}, None for a default. The value None removes. -> the errors"""
    entry = {
        "entity": [{"entity_type": k, "entity_name": v} for k, v in entity.items()],
        "ops": [{"key": k, "value": v or 0, "remove": v is None} for k, v in values.items()],
    }
    return errors(c.ask("AlterClientQuotas", 1, entries=[entry]))
