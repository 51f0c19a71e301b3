# A client over HTTP that fails over between the nodes. A write that it retries takes effect once.
#
#     python3 examples/http_client.py

import json
import time
import uuid
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

NODES = ["http://localhost:8001", "http://localhost:8002", "http://localhost:8003"]


def send(method, path, body=None, seconds=10):
    """Send a request to each node in turn until one responds."""
    headers = {}
    if method != "GET":
        headers["Idempotency-Key"] = str(uuid.uuid4())  # the same for all attempts
    data = None if body is None else json.dumps(body).encode()
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for node in NODES:
            try:
                request = Request(node + path, data, headers, method=method)
                with urlopen(request, timeout=2) as response:
                    return json.load(response)
            except HTTPError as failure:
                error = json.load(failure)["error"]
                if not error["retryable"]:
                    raise RuntimeError(f"{error['code']}: {error['message']}") from None
            except OSError:
                pass  # the node is down: ask the next one
        time.sleep(0.1)
    raise TimeoutError("no response in time: a write may have taken effect")


send("PUT", "/kv/" + quote("db.host"), {"value": "postgres.internal"})
print(send("GET", "/kv/" + quote("db.host"))["value"])
print(send("POST", "/v1/increment", {"key": "visits"})["value"])
