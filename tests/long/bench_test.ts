// The comparison from end to end, with the systems that are installed.

import { assert, assertEquals } from "@std/assert";
import { largeStoreRows } from "../../bench/compare/bulk.ts";
import { ETCD, startEtcd } from "../../bench/compare/etcd_system.ts";
import { startRaftKv } from "../../bench/compare/raftkv_system.ts";
import { startRedis } from "../../bench/compare/redis_system.ts";
import { SETUPS } from "../../bench/compare/setup.ts";
import { clusterRows, memoryRows } from "../../bench/compare/suite.ts";
import { Site } from "../../tools/harness/site.ts";
import { needs } from "../support/needs.ts";

const SYSTEMS = [
  { name: "RaftKV", start: startRaftKv, programs: ["h2load"], count: 28 },
  { name: "etcd", start: startEtcd, programs: [ETCD, "h2load"], count: 18 },
  { name: "Redis", start: startRedis, programs: ["redis-server"], count: 14 },
] as const;

for (const { name, start, programs, count } of SYSTEMS) {
  needs(...programs).test(`The bench measures ${name} from end to end`, async () => {
    await using site = new Site();
    const scale = { rounds: 1, seconds: 1, kills: 1, memory: 2, keys: 1_000 };
    const field = { starts: [() => start({ ...SETUPS.at(-1)!, site })], scale, onStep: () => {} };
    const parts = [
      clusterRows(field, ["loads", "more", "outages"]),
      memoryRows(field),
      largeStoreRows(field),
    ];
    const measured = [];
    for (const rows of parts) {
      for await (const row of rows) if (name in row.figures) measured.push(row);
    }
    for (const { work, figures } of measured) assert(figures[name]!.median > 0, work);
    assertEquals(measured.length, count);
  });
}
