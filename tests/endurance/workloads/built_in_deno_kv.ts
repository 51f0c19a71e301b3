// The workload of Deno KV through Deno's own client, on the same keys.

/// <reference lib="deno.unstable" />

import { AssertionError } from "@std/assert";
import type { DenoKv } from "@raftkv/denokv";
import { noResponseFailure } from "../../../sim/nodes/clients/store_client.ts";
import { BrokenRule } from "../../../sim/nodes/workloads/checkers/failures.ts";
import { runWatchWriteListStep } from "../../../sim/nodes/workloads/deno_kv.ts";
import type { Workload } from "../../../sim/nodes/workloads/workload.ts";

/** The largest value that Deno's client sends. */
const BUILT_IN_VALUE_BYTES_MAX = 65_536;
/** Errors of Deno's client that a fault explains (`docs/guides/deno-kv.md`). */
const BROKEN = /Writes are disabled|Unspecified write error|409|connection|body|stream/i;

/** `Deno.openKv(url)`. */
export const BUILT_IN_DENO_KV: Workload = {
  rule: "watch",
  users: 2,
  pauseMs: 700,
  create: ({ ledger }) => ({
    async step({ draw, options: { connect } }) {
      Deno.env.set("DENO_KV_ACCESS_TOKEN", connect.token!);
      using kv = await Deno.openKv(`${draw.pick(connect.endpoints)}/deno/data`)
        .catch((error) => Promise.reject(noResponseFailure(error)));
      const valueBytesMax = BUILT_IN_VALUE_BYTES_MAX;
      await runWatchWriteListStep(kv as DenoKv, { ledger, draw, valueBytesMax })
        .catch(
          (error) => {
            const isBroken = !(error instanceof AssertionError || error instanceof BrokenRule) &&
              BROKEN.test(error.message);
            throw isBroken ? noResponseFailure(error) : error;
          },
        );
    },
  }),
};
