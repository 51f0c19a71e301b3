// Today's clients at nodes of the last release whose sockets do not carry Deno KV.

/// <reference lib="deno.unstable" />

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { denoSocketOpener } from "@raftkv/client/runtime/internal";
import { openKv } from "@raftkv/denokv";
import { CASES } from "../client/contract/cases.ts";
import { CLIENT_CASES } from "../client/contract/client_cases.ts";
import { compareDatabases } from "../server/kv_connect/differential.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { needs } from "../support/needs.ts";
import { EIGHTH_RELEASE, historyOf, withRelease } from "./release.ts";

Deno.test(
  `[system] today's client passes the contract suite and Deno KV checks against nodes of ${EIGHTH_RELEASE}`,
  needs(historyOf(EIGHTH_RELEASE)),
  (t) =>
    withRelease(EIGHTH_RELEASE, async ({ main }) => {
      await using cluster = await Cluster.startSteady([], { main });
      const options = { endpoints: cluster.urls, timeoutMs: 60_000 };
      await using kv = connect(options);
      for (const [at, { name, run }] of [...CASES, ...CLIENT_CASES].entries()) {
        await t.step(name, () => run({ kv, root: kv, prefix: `case/${at}/` }));
      }
      using reference = await Deno.openKv(":memory:");
      const webSocket = denoSocketOpener(undefined, () => ({}));
      await using subject = await openKv({ ...options, webSocket });
      await compareDatabases({ reference, subject }, { seed: 3, steps: 200 });
      await subject.enqueue("job");
      assertEquals(await new Promise((resolve) => subject.listenQueue(resolve)), "job");
    }),
);
