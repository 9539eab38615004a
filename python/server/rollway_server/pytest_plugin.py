"""Fixtures for pytest, which finds this module by the package's entry point."""
from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from ._cluster import Cluster, open_clusters
from ._settings import Settings


@pytest.fixture
def rollway_settings() -> Settings:
    """Broker settings of rollway_broker and rollway_cluster. Override it to change them."""
    return {}


@pytest.fixture
def rollway_broker(rollway_settings: Settings) -> Iterator[Cluster]:
    """A new, empty broker for this test."""
    with Cluster(1, rollway_settings) as cluster:
        yield cluster


@pytest.fixture
def rollway_cluster(rollway_settings: Settings) -> Iterator[Cluster]:
    """A new, empty cluster of three nodes for this test."""
    with Cluster(3, rollway_settings) as cluster:
        yield cluster


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport() -> Generator[None, Any, None]:
    """Adds the logs of all open clusters to a failure, whichever fixture has started them."""
    report = (yield).get_result()
    if report.failed:
        report.sections += [("Rollway log", cluster.logs()) for cluster in open_clusters]
