"""The formatters of other packages, as their manuals set them up. bench/ measures them too."""

from __future__ import annotations

import importlib.util
import logging
from typing import Any

PACKAGES = ("pythonjsonlogger", "structlog", "celery", "uvicorn")
ACCESS = ('%s - "%s %s HTTP/%s" %d', "192.0.2.1:4711", "GET", "/cart", "1.1", 200)
load = importlib.import_module


def json_class() -> Any:
    name = "json" if importlib.util.find_spec("pythonjsonlogger.json") else "jsonlogger"
    return load(f"pythonjsonlogger.{name}").JsonFormatter


def of_structlog(renderer: Any) -> Any:
    structlog = load("structlog")
    stdlib, stamper = structlog.stdlib, structlog.processors.TimeStamper("%Y")
    return stdlib.ProcessorFormatter(
        foreign_pre_chain=[stdlib.add_log_level, stdlib.ExtraAdder(), stamper],
        processors=[stdlib.ProcessorFormatter.remove_processors_meta, renderer],
    )


def formatters() -> dict[str, logging.Formatter]:
    structlog, uvicorn = load("structlog"), load("uvicorn.logging")
    return {
        "python-json-logger": json_class()("%(asctime)s %(levelname)s %(name)s %(message)s"),
        "structlog, JSON": of_structlog(structlog.processors.JSONRenderer()),
        "structlog, console": of_structlog(structlog.dev.ConsoleRenderer(colors=False)),
        "Celery": load("celery.app.log").TaskFormatter(
            "[%(asctime)s: %(levelname)s/%(processName)s] %(task_name)s[%(task_id)s]: %(message)s"
        ),
        "uvicorn": uvicorn.DefaultFormatter("%(levelprefix)s %(message)s"),
        "uvicorn, access": uvicorn.AccessFormatter(
            '%(levelprefix)s %(client_addr)s - "%(request_line)s" %(status_code)s'
        ),
    }
