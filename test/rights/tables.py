"""All that a node serves, read from the tables in src/, and a request of each kind."""

import functools
import glob
import re

from kit import TOP, batch, text_of
from kit.kwire import APIS

NO_LOGIN = ("ApiVersions", "SaslHandshake", "SaslAuthenticate")
PROBES = "/ /livez /readyz /healthz /ready /insert/loki/ready".split()


@functools.cache
def table(name):
    """The requests in one of the tables of handlers."""
    by_constant = {api.upper(): api for api in APIS}
    for path in glob.glob(TOP + "/src/broker/**/*.c", recursive=True):
        found = re.search(r"rw_handler_row %s\[\] = \{(.*?)\n\};" % name, text_of(path), re.S)
        if found:
            keys = re.findall(r"\{RW_API_(\w+),", found[1])
            return [by_constant[key.replace("_", "")] for key in keys]
    raise AssertionError("there is no table " + name)


def filled(struct, names):
    """A message with one of everything, about topic t, group g and transaction x."""
    out = {}
    for f in struct.fields:
        value = next((v for words, v in names.items() if re.fullmatch(words, f.name)), None)
        if f.struct and f.array and not f.name.startswith("forgotten"):
            out[f.name] = [filled(f.struct, names)]
        elif f.tag is None and not f.struct and f.array and f.type in ("string", "int32"):
            out[f.name] = [0 if f.type == "int32" else value or "-"]
        elif f.tag is None and not f.struct and not f.array and value is not None:
            out[f.name] = value
    return out


def request(api, topic, topic_id):
    names = {
        "group_ids?|groups|groups_names|coordinator_keys|key": "g",
        "(v3_and_below_)?transactional_ids?": "x",
        "name|topic|topic_names?|resource_name|subscribed_topic_names": topic,
        "topic_id": topic_id,
        "resource_type": 2,
        "records": batch(),
        "acks": 1,
        "timeout_ms": 10000,
    }
    fields = filled(APIS[api].messages["request"].top, names)
    if api in ("Metadata", "DeleteTopics"):
        fields["topics"] = [{"name": topic}]
    if api == "Metadata":
        fields["allow_auto_topic_creation"] = False
    return fields


@functools.cache
def versions(api):
    text = text_of(APIS[api].path)
    low, high = re.search(r"^versions (\d+)(?:-(\d+))?", text, re.M).groups()
    told = re.search(r"^advertised \d+-(\d+)", text, re.M)
    return range(int(low), int(told[1] if told else high or low) + 1)


def routes(name_in_path="x"):
    """(file, path) of each row of each table."""
    for name in sorted(glob.glob(TOP + "/src/broker/**/*.c", recursive=True)):
        tables = re.findall(r"struct rw_http_route \w+\[\] = \{(.*?)\};", text_of(name), re.S)
        for path in re.findall(r'[{(](?:ROOT )?"(/[^"]*)"', "".join(tables)):
            yield name.rpartition("src/broker/")[2], re.sub(r"\*+", name_in_path, path)


def served():
    text = text_of(TOP + "/src/broker/rpc/methods.c")
    return {name: service for service, name in re.findall(r"\{METHOD\((\w+), (\w+),", text)}


def registry_routes():
    """(method, path), where S, V, N and G stand for a subject, a version, an id and a GUID."""
    text = text_of(TOP + "/src/registry/call.c")
    return re.findall(r'\{"(GET|PUT|POST|DELETE)", "([^"]+)"', text)


def commands():
    sources = "".join(map(text_of, glob.glob(TOP + "/src/cli/**/*.c", recursive=True)))
    names = dict(re.findall(r'struct rw_command (\w+) = \{\s*\.name = "([^"]+)"', sources))
    listed = re.findall(r"&(rw_cmd_\w+)", text_of(TOP + "/src/cli/command_table.c"))
    return [names[command] for command in listed]


T, G = {"topic": "t"}, {"group": "g"}
RECORDS = {**T, "records": [{"value": "eA=="}]}
OLDEST = {**T, "start": {"offset": 0}}

# The rights, and a request. Lists need none and leave out what is hidden.
METHODS = {
    "Produce": ("write T", RECORDS),
    "ProduceStream": ("write T", RECORDS),
    "Read": ("read T", OLDEST),
    "Consume": ("read T", OLDEST),
    "ConsumeGroup": ("read G, read T", {**G, **OLDEST}),
    "Receive": ("read G, read T", {**G, **T}),
    "Search": ("read T", {"query": "topic:t"}),
    "GetCluster": ("describe C", {}),
    "ListTopics": ("", {}),
    "ListGroups": ("", {}),
    "GetTopic": ("describe T", T),
    "CreateTopic": ("create T", T),
    "AlterTopic": ("alter-configs T, alter T", {**T, "set": {"flush.ms": "1"}, "partitions": 2}),
    "TrimTopic": ("delete T", {**T, "before": {"offset": 0}}),
    "GetGroup": ("describe G", G),
    "ResetOffsets": ("read G, read T", {**G, **T, "to": {"offset": 0}}),
    "GetGroupSettings": ("describe-configs G", G),
    "GetTraffic": ("describe C", {}),
    "ListClients": ("describe C", {}),
    "ListTransactions": ("", {}),
    "ListUsers": ("describe C", {}),
    "SetUser": ("alter C", {"user": "new", "password": "x"}),
    "DeleteUser": ("alter C", {"user": "new"}),
    "ListAcls": ("describe C", {}),
    "CreateAcl": ("alter C", {}),
    "DeleteAcl": ("alter C", {}),
    "ListQuotas": ("describe-configs C", {}),
    "SetQuota": ("alter-configs C", {}),
    "ListLimits": ("describe-configs C", {}),
    "SetLimits": ("alter-configs C", {}),
    "GetQuorum": ("describe C", {}),
    "GetNode": ("describe C", {"node": 1}),
    "GetNodeSettings": ("describe-configs C", {"node": 1}),
    "MayStop": ("describe C", {"node": 1}),
    "SetMaintenance": ("alter-configs C", {"node": 1}),
    "ElectLeaders": ("alter C", {}),
    "MovePartition": ("alter C", {**T, "replicas": [1]}),
    "CancelMove": ("alter C", T),
    "GetTopicHistory": ("describe T", T),
    "GetGroupHistory": ("describe G", G),
    "GetAccess": ("", {}),
    "ListConsoles": ("", {}),
    "DeleteGroup": ("delete G", G),
    "ListDeletedTopics": ("", {}),
    "UndeleteTopic": ("delete T, create T", T),
    "EraseDeletedTopic": ("delete T", T),
    "DeleteTopic": ("delete T", T),
}
