// The benchmark of the client libraries reaches real nodes, and counts no failed call.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { buildCaller, CallerProcess } from "../../bench/clients/caller_process.ts";
import { clientRows, PARTS } from "../../bench/clients/rounds.ts";
import { ETCD } from "../../bench/compare/etcd_system.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { BEFORE_RELEASE, LINUX, needs } from "../support/needs.ts";

Deno.test(
  "[system] the client benchmark gets results from the RaftKV and etcd libraries for every workload in Deno and Node",
  needs(LINUX, ETCD, "node", BEFORE_RELEASE),
  async () => {
    const run = { rounds: 1, seconds: 0.01, node: "node", onStep: () => {} };
    const rows = [...await clientRows(run), ...await clientRows(run, PARTS.jobs)];
    assertEquals(rows.length, 24);
    for (const { work, figures } of rows) {
      assert(figures.RaftKV!.median > 0 && figures.etcd!.median > 0, work);
    }
  },
);

Deno.test(
  "[system] a client benchmark run fails with the server's error when a call is rejected",
  needs("node"),
  async () => {
    await using site = new InProcessCluster();
    const [directory, caFile] = [site.files.path, site.path("ca.crt")];
    await buildCaller(directory);
    const nodes = [await site.start({ ...site.tls, ...site.closed })];
    await using caller = new CallerProcess({ name: "RaftKV", nodes }, {
      command: ["node"],
      directory,
      caFile,
    });
    await assertRejects(() => caller.run("put,100,2,0.01"), Error, "unauthenticated");
  },
);
