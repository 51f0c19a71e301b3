// A stream of renewals across a change of leader.

import { assertEquals, assertRejects } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { leaseMethods } from "../../../server/etcd/leases.ts";
import type { Call } from "../../../server/etcd/protocol/service.ts";
import type { EtcdStore } from "../../../server/etcd/store.ts";

/** Returns the responses to two renewals at a store that leaves so many proposals in doubt. */
function renewWith(doubts: number): Promise<unknown[]> {
  const store = {
    header: () => ({}),
    propose: () =>
      doubts-- > 0
        ? Promise.reject(new ApiError("leadership_lost"))
        : Promise.resolve({ revision: 1, ttlMs: 5_000 }),
  };
  const call = { signal: new AbortController().signal } as Call;
  const requests = ReadableStream.from([{ id: 1 }, { id: 2 }]);
  const responses = leaseMethods(store as unknown as EtcdStore).leaseKeepAlive(requests, call);
  return Array.fromAsync(responses, ({ ttl }) => ttl);
}

Deno.test("a renewal in doubt is proposed again, but not for ever", async () => {
  assertEquals(await renewWith(2), [5, 5]);
  await assertRejects(() => renewWith(Infinity), ApiError);
});
