// A stream of renewals across a change of leader.

import { assertEquals, assertRejects } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { KvStateMachine } from "@raftkv/core/kv";
import { leaseMethods } from "../../../server/etcd/leases.ts";
import type { Call } from "../../../server/etcd/protocol/service.ts";
import { EtcdStore } from "../../../server/etcd/store.ts";
import { Semaphore } from "../../../server/flow/mod.ts";
import { FakeService } from "../fake_service.ts";

/** Returns the responses to two renewals at a store that leaves so many proposals in doubt. */
function renewWith(doubts: number): Promise<unknown[]> {
  const service = new FakeService();
  service.proposeThen = (_command, _options, { resolve, reject }) => {
    if (doubts-- > 0) reject(new ApiError("leadership_lost"));
    else resolve({ kind: "lease_granted", lease: 1, revision: 0, ttlMs: 5_000 });
  };
  const store = new EtcdStore({
    service,
    machine: new KvStateMachine(),
    largeReads: new Semaphore(1),
  });
  const call = { signal: new AbortController().signal } as Call;
  const requests = ReadableStream.from([{ id: 1 }, { id: 2 }]);
  const responses = leaseMethods(store).leaseKeepAlive(requests, call);
  return Array.fromAsync(responses, ({ ttl }) => ttl);
}

Deno.test("LeaseKeepAlive retries a renewal after leadership_lost, but only a limited number of times", async () => {
  assertEquals(await renewWith(2), [5, 5]);
  await assertRejects(() => renewWith(Infinity), ApiError);
});
