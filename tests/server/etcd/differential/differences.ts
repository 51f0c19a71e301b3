// The intended differences between the responses of RaftKV and etcd. `docs/guides/etcd.md` lists each of these.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { ALL_KEYS, type Method, prefix, type Request } from "../../../support/etcd/client.ts";
import { type Cases, fill, keys, puts } from "./cases.ts";
import type { Pair } from "./pair.ts";

/** Makes a call that etcd accepts and RaftKV refuses. */
async function refused(pair: Pair, [method, request]: [Method, Request], text: string) {
  const [theirs, own] = await pair.both((client) => client.call(method, request));
  assertEquals(theirs.message, undefined);
  assertStringIncludes(own.message ?? "", text);
}

export const DIFFERENCES: Cases = {
  async "differs: the events of a transaction are in the order of their keys"(pair) {
    await pair.succeed("txn", { success: puts(["b", "a"]) });
    const orders = await pair.both(async (client) => {
      const create_request = { ...ALL_KEYS, start_revision: pair.revision };
      using stream = client.stream("watch", { create_request });
      await stream.next();
      return (await stream.next())?.events?.map(({ kv }) => kv.key);
    });
    assertEquals(orders, [["b", "a"], ["a", "b"]]);
  },

  async "differs: a key has at most 16 KiB"(pair) {
    await pair.succeed("range", { key: "k".repeat(100_000), range_end: "l".repeat(100_000) });
    await refused(pair, ["put", { key: "k".repeat(16_385) }], "longer than 16,384 bytes");
  },

  async "differs: a write returns at most 4 MB"(pair) {
    await fill(pair, 300, { value: "v".repeat(15_000) });
    await refused(pair, ["deleteRange", { ...prefix("key/"), prev_kv: true }], "return 4 MB");
  },

  async "differs: a transaction has at most 1,024 parts in all"(pair) {
    const success = keys(11).map((name) => ({ request_txn: { success: puts(keys(100, name)) } }));
    await refused(pair, ["txn", { success }], "too many operations");
  },

  async "differs: no transaction may put a key and delete it"(pair) {
    const deletion = { request_delete_range: { key: "a", range_end: "\0" } };
    await refused(pair, ["txn", { success: [...puts(["b"]), deletion] }], "duplicate key");
    const nested = [puts(["b"]), [{ request_delete_range: { key: "b" } }]];
    const success = nested.map((operations) => ({ request_txn: { success: operations } }));
    await refused(pair, ["txn", { success }], "duplicate key");
  },
};
