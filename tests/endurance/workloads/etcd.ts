// Programs of etcd, over gRPC and the gateway: they compare and put as Kubernetes does, watch, and hold
// leases.

import { assert, assertEquals } from "@std/assert";
import { bytesOf, toBinaryString } from "@raftkv/core/codec";
import {
  type EtcdClient,
  type KeyValue,
  prefix,
  type Reply,
  revisionOf,
} from "../../support/etcd/client.ts";
import { Gateway } from "../../support/etcd/gateway.ts";
import { GrpcClient } from "../../support/etcd/grpc.ts";
import { noResponseFailure } from "../../../sim/nodes/clients/store_client.ts";
import {
  digestOf,
  type ObservedValuesByKey,
  type WriteLedger,
} from "../../../sim/nodes/workloads/checkers/ledger.ts";
import type { RandomDataSource } from "../../../sim/nodes/workloads/draw.ts";
import type { Workload } from "../../../sim/nodes/workloads/workload.ts";
import type { ProcessContext } from "../site/installation.ts";

const FOLDER = "data/etcd/";
/** The first one is longer than the native API allows. */
const KEYS = [FOLDER.padEnd(3_000, "k"), `${FOLDER}1`, `${FOLDER}2`];
const VALUE_BYTES_MAX = 1_500_000;
/** The failures that a fault explains: a reset stream, a timeout, overload, or no node or leader. */
const TRANSIENT = /^(?:1 |4 |8 .*too many requests|13 Received RST_STREAM|14 )/;

/** The native API finds what they write, when the ledger is compared. */
export const ETCD: Workload<ProcessContext> = {
  rule: "serializable",
  users: 2,
  pauseMs: 900,
  create: ({ ledger, installation: { ca } }) => ({
    async step({ draw, options: { connect: { endpoints, token = "" } } }) {
      const Client = draw.chance(0.7) ? GrpcClient : Gateway;
      using client = new Client(draw.pick(endpoints), { token, tls: { ca } });
      await (draw.chance(0.8) ? update(client, { ledger, draw }) : holdLease(client, draw));
    },
  }),
};

/** Lists the folder, replaces a key if it is unchanged, and waits for that in a watch. */
async function update(
  client: EtcdClient,
  { ledger, draw }: { ledger: WriteLedger; draw: RandomDataSource },
) {
  let listed = 0;
  const contents = await ledger.read({ prefix: FOLDER }, async () => {
    const reply = await succeeded(client.call("range", prefix(FOLDER)));
    listed = revisionOf(reply);
    return contentsOf(reply.kvs ?? []);
  });
  const key = draw.pick(KEYS);
  const value = new TextEncoder().encode(draw.text(draw.size(VALUE_BYTES_MAX)));
  const compare = [{ key, target: "MOD", mod_revision: contents.get(key)?.revision ?? 0 }];
  const success = [{ request_put: { key, value: toBinaryString(value) } }];
  const revision = await ledger.write([{ key, value }], async () => {
    const reply = await succeeded(client.call("txn", { compare, success }));
    return reply.succeeded === true ? revisionOf(reply) : null;
  });
  if (revision === null) return;
  const create_request = { key, start_revision: listed + 1, prev_kv: true };
  using watch = client.stream("watch", { create_request });
  for (;;) {
    const { events: [event] = [], compact_revision } = await succeeded(watch.next());
    if (compact_revision !== undefined) return;
    if (event === undefined) continue;
    assertEquals(contentsOf([event.kv]).get(key), { digest: digestOf(value), revision });
    // The previous value is missing if a compaction has just taken it.
    if (event.prev_kv === undefined) return;
    return assertEquals(contentsOf([event.prev_kv]).get(key), contents.get(key));
  }
}

async function holdLease(client: EtcdClient, draw: RandomDataSource): Promise<void> {
  const ID = `${BigInt(draw.between(-(2 ** 31), 2 ** 31 - 1)) * 2n ** 32n + 1n}`;
  const key = `own/etcd/${ID}`;
  await succeeded(client.call("grant", { ID, TTL: 86_400 }));
  await succeeded(client.call("put", { key, lease: ID }));
  assertEquals((await succeeded(client.call("keepAlive", { ID }))).TTL, "86400");
  assertEquals((await succeeded(client.call("timeToLive", { ID, keys: true }))).keys, [key]);
  await succeeded(client.call("revoke", { ID }));
  assertEquals((await succeeded(client.call("range", { key }))).kvs, undefined);
}

/** Returns a response, or throws what the checker of failures knows. */
async function succeeded(call: Promise<Reply | null>): Promise<Reply> {
  const reply = await call.catch((error) => Promise.reject(noResponseFailure(error)));
  if (reply === null) throw noResponseFailure("A stream has ended");
  // The gateway wraps the failure of a stream.
  const { code, message } = typeof reply.error === "object" ? reply.error as Reply : reply;
  if (message === undefined) return reply;
  assert(TRANSIENT.test(`${code} ${message}`), `${code} ${message}`);
  throw noResponseFailure(message);
}

function contentsOf(kvs: readonly KeyValue[]): ObservedValuesByKey {
  return new Map(kvs.map(({ key, value = "", mod_revision }) => [
    key,
    { digest: digestOf(bytesOf(value)), revision: Number(mod_revision) },
  ]));
}
