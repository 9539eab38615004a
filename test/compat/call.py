"""call.py PATH [JSON]: prints what the broker at $ROLLWAY_URL answers to a GET, or to a call of
AdminService's method of that name."""

import os
import sys
import urllib.request

path, body = (
    (sys.argv[1], None)
    if len(sys.argv) < 3
    else ("/rollway.v1.AdminService/" + sys.argv[1], sys.argv[2].encode())
)
request = urllib.request.Request(
    os.environ["ROLLWAY_URL"] + path, body, {"Content-Type": "application/json"}
)
print(
    urllib.request.build_opener(urllib.request.ProxyHandler({}))
    .open(request, timeout=60)
    .read()
    .decode()
)
