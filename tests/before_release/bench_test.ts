// The comparison from end to end, with the systems that are installed.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { largeStoreRows } from "../../bench/compare/bulk.ts";
import { ETCD, startEtcd } from "../../bench/compare/etcd_system.ts";
import { startRaftKv } from "../../bench/compare/raftkv_system.ts";
import { commandRows } from "../../bench/compare/commands.ts";
import { etcdApiRows, kubernetesWorks } from "../../bench/compare/etcd_api.ts";
import { idleRows } from "../../bench/compare/idle.ts";
import { KUBERNETES, PLAIN, SETUPS } from "../../bench/compare/setup.ts";
import { clusterRows, memoryRows } from "../../bench/compare/suite.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { run } from "../../tools/run.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs, slow } from "../support/needs.ts";

const SYSTEMS = [
  { name: "RaftKV", start: startRaftKv, programs: ["h2load"], count: 30 },
  { name: "etcd", start: startEtcd, programs: [ETCD, "h2load"], count: 20 },
] as const;

for (const { name, start, programs, count } of SYSTEMS) {
  Deno.test(
    `[system] the benchmark suite produces a positive figure for every workload of ${name}`,
    needs(...programs),
    async () => {
      await using site = new InProcessCluster();
      const scale = {
        rounds: 1,
        seconds: 1,
        kills: 1,
        memory: 2,
        idle: 1,
        imported: 1_000,
        keys: 1_000,
      };
      const field = { starts: [() => start({ ...SETUPS.at(-1)!, site })], scale, onStep: () => {} };
      const parts = [
        clusterRows(field, ["loads", "more", "outages"]),
        idleRows(field),
        memoryRows(field),
        largeStoreRows(field),
      ];
      const measured = [];
      for (const rows of parts) {
        for await (const row of rows) if (name in row.figures) measured.push(row);
      }
      for (const { work, figures } of measured) assert(figures[name]!.median > 0, work);
      assertEquals(measured.length, count);
    },
  );
}

Deno.test(
  "[system] the benchmark suite produces figures for CLI commands and for Kubernetes-style etcd calls",
  needs(ETCD),
  async () => {
    await using site = new InProcessCluster();
    const scale = { rounds: 1, seconds: 1, kills: 1, memory: 0, idle: 1, imported: 1_000, keys: 0 };
    const fieldOf = (setup: typeof PLAIN) => ({
      starts: [startRaftKv, startEtcd].map((start) => () => start({ ...setup, site })),
      scale,
      onStep: () => {},
    });
    const works = kubernetesWorks(site.certificates("client"));
    const calls = await Array.fromAsync(etcdApiRows(fieldOf(KUBERNETES), works));
    const commands = await Array.fromAsync(commandRows(fieldOf(PLAIN)));
    assertEquals([calls.length, commands.length], [3, 3]);
    for (const { work, figures } of calls) assert(figures.etcd!.median > 0, work);
    for (const { work, figures } of [...calls, ...commands]) {
      assert(
        figures.RaftKV!.median > 0,
        work,
      );
    }
  },
);

Deno.test(
  "[system] bench/compare.ts continues after one benchmark table fails, and exits with 1",
  slow,
  async () => {
    using programs = new TemporaryDirectory();
    const failsEveryLoad = '#!/bin/sh\n[ "$1" = --version ]\n';
    Deno.chmodSync(programs.write("h2load", failsEveryLoad), 0o755);
    const { code, stdout, stderr } = await run(
      Deno.execPath(),
      ["run", "-A", "bench/compare.ts", "--short", "--alone"],
      { cwd: CHECKOUT, env: { PATH: `${programs.path}:${Deno.env.get("PATH")}` } },
    );
    assertStringIncludes(stderr, 'Cannot finish the table "With TLS and tokens"');
    assertStringIncludes(stdout, "The command line");
    assertEquals(code, 1);
  },
);
