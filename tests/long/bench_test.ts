// The comparison from end to end, with the systems that are installed.

import { assert, assertEquals } from "@std/assert";
import { startEtcd } from "../../bench/compare/etcd_system.ts";
import { startRaftKv } from "../../bench/compare/raftkv_system.ts";
import { startRedis } from "../../bench/compare/redis_system.ts";
import { measure } from "../../bench/compare/suite.ts";
import type { Row } from "../../bench/compare/table.ts";
import { needs } from "../support/needs.ts";

const SYSTEMS = [
  { name: "RaftKV", start: startRaftKv, programs: ["wrk"] },
  { name: "etcd", start: startEtcd, programs: ["wrk", "etcd", "h2load"] },
  { name: "Redis", start: startRedis, programs: ["redis-server"] },
] as const;

for (const { name, start, programs } of SYSTEMS) {
  needs(...programs).test(`The bench measures ${name} from end to end`, async () => {
    const scale = { rounds: 1, seconds: 1, kills: 1, memory: 1, keys: 0 };
    const rows: Row[] = [];
    for await (const row of measure({ starts: [start], scale, onStep: () => {} })) rows.push(row);
    const measured = rows.filter(({ figures }) => figures[name] !== undefined);
    for (const { work, figures } of measured) assert(figures[name]!.median > 0, work);
    // All but the watches, and for Redis the leadership transfer.
    assertEquals([rows.length, measured.length], [12, { RaftKV: 12, etcd: 11, Redis: 10 }[name]]);
  });
}
