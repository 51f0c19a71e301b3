// The programs of bench/ load, and the loads of applications reach real nodes.

import { assert, assertEquals } from "@std/assert";
import { applicationRows, SHAPES } from "../../bench/compare/applications.ts";
import { ETCD, startEtcd } from "../../bench/compare/etcd_system.ts";
import { startRaftKv } from "../../bench/compare/raftkv_system.ts";
import { APPLICATIONS } from "../../bench/compare/setup.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { run } from "../../tools/run.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { BEFORE_RELEASE, needs, slow } from "../support/needs.ts";

const FOLDER = `${CHECKOUT}/bench`;

Deno.test(
  "[system] every benchmark program runs with --help and prints its usage",
  slow,
  async () => {
    const names = [...Deno.readDirSync(FOLDER)].map(({ name }) => name).filter((name) =>
      name.endsWith(".ts")
    );
    const sources = names.map((name) => Deno.readTextFileSync(`${FOLDER}/${name}`)).join();
    const programs = names.filter((name) => !sources.includes(`"./${name}"`));
    assert(programs.includes("compare.ts"));
    for (const name of programs) {
      const { code, stdout, stderr } = await run(Deno.execPath(), ["run", "-qA", name, "--help"], {
        cwd: FOLDER,
      });
      assertEquals([name, code, stderr], [name, 0, ""]);
      assert(stdout.includes("deno"), `The help of ${name} has no command`);
    }
  },
);

Deno.test(
  "[system] the application benchmark's document workloads get results from RaftKV over both protocols and from etcd",
  needs(ETCD, BEFORE_RELEASE),
  async () => {
    await using site = new InProcessCluster();
    const shapes = SHAPES.slice(-2).map((shape) => ({ ...shape, warmUpRequests: 1 }));
    const rows = await Array.fromAsync(applicationRows({
      starts: [startRaftKv, startEtcd].map((start) => () => start({ ...APPLICATIONS, site })),
      scale: { rounds: 1, seconds: 0.1, kills: 0, memory: 0, idle: 0, imported: 0, keys: 0 },
      onStep: () => {},
    }, { tls: { ca: site.read("ca.crt") }, shapes }));
    assertEquals(rows.length, 9);
    for (const { work, figures } of rows) {
      assert(figures.RaftKV!.median > 0 && figures.etcd!.median > 0, work);
    }
  },
);
