"""The clients of the matrix: how to start each adapter, and what the client itself can not do."""
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
JAVA = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
DEBIAN_PYTHON = "/usr/bin/python3"


@dataclass
class Client:
    title: str
    command: list
    missing: str = ""

    def has(self, feature):
        return feature not in self.missing.split()


def all_clients(cache):
    """cache: where script/interop has put the clients."""

    def java(folder):
        return JAVA + ["-cp", f"{cache}/{folder}/libs/*:{cache}/{folder}/classes", "Adapter"]

    def tools(folder):
        return [HERE / "adapter_tools.sh", f"{cache}/{folder}/libs"]

    python = f"{cache}/venv/bin/python"
    confluent, kafka_python = HERE / "adapter_confluent.py", HERE / "adapter_kafka_python.py"
    return {
        "java": Client("Java kafka-clients", java("java")),
        "java-3": Client("Java kafka-clients", java("java-3")),
        "tools": Client("Kafka's command-line tools", tools("java"), "transactions"),
        "tools-3": Client("Kafka's command-line tools", tools("java-3"), "transactions"),
        "confluent": Client("confluent-kafka-python", [python, confluent]),
        "confluent-debian": Client("confluent-kafka-python", [DEBIAN_PYTHON, confluent],
                                   "consumer delete-group"),
        "franz-go": Client("franz-go", [f"{cache}/go/adapter", "franz-go"]),
        "sarama": Client("sarama", [f"{cache}/go/adapter", "sarama"], "consumer"),
        "kafkajs": Client("kafkajs", ["node", f"{cache}/npm/adapter-kafkajs.mjs"],
                          "lz4 zstd cooperative static consumer rediscovery"),
        "platformatic": Client("@platformatic/kafka",
                               ["node", f"{cache}/npm/adapter-platformatic.mjs"],
                               "zstd cooperative revocation new-epoch reconnection"),
        "kafka-python": Client("kafka-python", [python, kafka_python], "consumer reconnection"),
        "kafka-python-debian": Client("kafka-python", [DEBIAN_PYTHON, kafka_python],
                                      "idempotence cooperative static consumer transactions"),
        "aiokafka": Client("aiokafka", [python, HERE / "adapter_aiokafka.py"],
                           "cooperative consumer delete-group"),
        "rust": Client("rust-rdkafka", [f"{cache}/rust/debug/adapter"]),
    }
