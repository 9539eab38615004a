"""The log files of logger.txt.

dated.py log DAY MESSAGE [SETTING...]  appends to logs/app.log, which was last written on DAY
dated.py save|restore                  copies the files' extended attributes, which the archive
                                       does not hold, to or from ./attributes
"""

import calendar
import glob
import json
import logging
import os
import sys
import time

import rollway

if sys.argv[1] == "save":
    with open("attributes", "w", encoding="utf-8") as f:
        json.dump(
            {
                path: {
                    key: os.getxattr(path, key).decode()
                    for key in os.listxattr(path)
                    if key.startswith("user.")
                }
                for path in glob.glob("logs/*")
            },
            f,
        )
elif sys.argv[1] == "restore":
    with open("attributes", encoding="utf-8") as f:
        for path, attributes in json.load(f).items():
            for key, value in attributes.items():
                os.setxattr(path, key, value.encode())
else:
    if os.path.exists("logs/app.log"):
        os.utime(
            "logs/app.log",
            (calendar.timegm(time.strptime(sys.argv[2] + " 12", "%Y-%m-%d %H")),) * 2,
        )
    settings = {
        "format": "%m",
        "rotate.interval": "1d",
        "rotate.zone": "local",
        "rotate.name": "date",
        **dict(word.split("=") for word in sys.argv[4:]),
    }
    handler = rollway.Handler(
        "logs/app.log",
        settings={
            "level.rollway": "off",
            "rings.dir": "none",
            **{"appender.file." + k: v for k, v in settings.items()},
        },
    )
    logging.basicConfig(handlers=[handler], level=logging.INFO, format="%(message)s")
    logging.info(sys.argv[3])
    time.sleep(0.5)
    handler.close()
