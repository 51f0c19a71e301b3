# Keeps a copy of a prefix over HTTP, and prints it after each change. It needs only Python's
# standard library.
#
#     python3 examples/http_mirror.py
#     raftkv put config/greeting "Good morning"

import itertools
import json
import os
import sys
import time
from http.client import HTTPException
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import Request, urlopen

NODES = ["http://localhost:8001", "http://localhost:8002", "http://localhost:8003"]


def read_lines(url, **query):
    headers = {"Accept": "application/x-ndjson"}
    if token_file := os.environ.get("RAFTKV_TOKEN_FILE"):  # read each time: tokens change
        headers["Authorization"] = "Bearer " + Path(token_file).read_text().strip()
    request = Request(f"{url}?{urlencode(query)}", headers=headers)
    with urlopen(request, timeout=15) as response:  # the time of three bookmarks
        yield from map(json.loads, response)


def states_at(node, prefix):
    *items, end = read_lines(node + "/v1/kv", prefix=prefix)
    if "count" not in end:
        raise ConnectionError("the list is incomplete")
    state = {item["key"]: item["value"] for item in items}
    yield dict(state)
    first = end["revision"] + 1
    for message in read_lines(node + "/v1/watch", prefix=prefix, revision=first, bookmark="5s"):
        if message["type"] in ("compacted", "denied"):
            raise ConnectionError(message["type"])
        if message["type"] == "events":
            for event in message["events"]:
                if event["type"] == "put":
                    state[event["kv"]["key"]] = event["kv"]["value"]
                else:
                    del state[event["key"]]
            yield dict(state)  # only now is the revision complete


def states(prefix):
    """Yield all values of a prefix, at the start and after each change."""
    last = None
    for node in itertools.cycle(NODES):
        try:
            for state in states_at(node, prefix):
                if state != last:
                    yield state
                last = state
        except (OSError, HTTPException, ValueError) as error:
            print(f"Cannot watch at {node}: {error}", file=sys.stderr)
        time.sleep(1)


for config in states("config/"):
    print(config, flush=True)
