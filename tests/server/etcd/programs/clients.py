"""Uses etcd3 (gRPC) and etcd3gw (JSON gateway) on the port that its argument names."""

import sys

import etcd3
from etcd3gw.client import Etcd3Client

port = int(sys.argv[1])

client = etcd3.client("127.0.0.1", port)
events, cancel = client.watch_prefix("grpc/")
lease = client.lease(600)
client.put("grpc/host", "pg", lease=lease)
print(client.replace("grpc/host", "pg", "pg2"), client.replace("grpc/host", "pg", "pg3"))
client.put("grpc/session", b"\xff", lease=lease)
print([(meta.key, value) for value, meta in client.get_prefix("grpc/", sort_order="descend")])
print(lease.refresh()[0].TTL, lease.keys)
lease.revoke()
print([type(next(events)).__name__ for _ in range(4)])
cancel()
with client.lock("job", ttl=600) as lock:
    print(lock.is_acquired(), len(list(client.members)))

client = Etcd3Client("127.0.0.1", port, api_path="/v3/")
lease = client.lease(600)
print(client.create("json/host", "pg"), client.create("json/host", "other"))
first = int(client.get("json/host", metadata=True)[0][1]["mod_revision"])
events, cancel = client.watch_prefix("json/", start_revision=first)
client.put("json/session", "up", lease=lease)
print([value for value, _ in client.get_prefix("json/")], lease.refresh(), lease.keys())
lease.revoke()
print([next(events).get("type", "PUT") for _ in range(3)])
cancel()
with client.lock("job", ttl=600) as lock:
    print(lock.is_acquired(), len(client.members()))
