// The workload that tests leases (I28). The keys of a lease exist as long as the client believes
// that it holds the lease, and a revocation deletes them all. `workload.ts` explains how workloads
// run.
//
// Each step attaches keys to a new lease, and waits while the client renews it, at times for longer
// than the time to live. The step counts the keys, revokes the lease, and counts again.
//
// A violation:
// 1. A client keeps renewing a lease, and the lease's abort signal has not fired.
// 2. A count finds that keys of the lease are missing.
//
// Exceptions:
// - If all keys are gone and the signal has fired, the step counts as a failed request.

import { assert, assertEquals } from "@std/assert";
import { KvError, put } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { noResponseFailure } from "../clients/store_client.ts";
import type { Workload } from "./workload.ts";

const TTL_SECONDS = 3;

/**
 * The workload that tests that a lease keeps its keys while it is renewed, and deletes them when
 * revoked.
 */
export const LEASES_WORKLOAD: Workload = {
  rule: "lease",
  users: 3,
  pauseMs: 500,
  create: () => ({
    async step(user) {
      const { kv, draw } = user;
      const prefix = `own/leases/${draw.word()}/`;
      const length = draw.size(LIMITS.commitOperationsMax);
      const keyBytes = draw.size(LIMITS.keyBytesMax);
      const keys = Array.from({ length }, (_, index) => `${prefix}${index}`.padEnd(keyBytes, "k"));
      await using lease = await kv.lease({ ttl: TTL_SECONDS });
      await kv.txn().then(...keys.map((key) => put(key, 1, { lease }))).commit().catch((error) => {
        if (!(error instanceof KvError && error.code === "lease_not_found")) throw error;
      });
      await user.sleep(draw.between(0, 1_500 * TTL_SECONDS));
      const count = await kv.count({ prefix });
      // The timer that aborts the signal may be due, but not have run yet. Let it run first.
      await user.sleep(1);
      if (count === 0 && lease.signal.aborted) throw noResponseFailure(lease.signal.reason);
      assert(count === length, `Lease ${lease.id} has ${count} of its ${length} keys`);
      await lease.revoke();
      assertEquals(await kv.count({ prefix }), 0, `Keys outlive lease ${lease.id}`);
    },
  }),
};
