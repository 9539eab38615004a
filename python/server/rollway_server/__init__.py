"""Runs Rollway brokers for tests.

    with rollway_server.Cluster() as broker:
        print(broker.bootstrap_servers, broker.schema_registry_url)
"""
from ._cluster import Cluster
from ._node import Node
from ._program import Error

__all__ = ["Cluster", "Error", "Node"]
