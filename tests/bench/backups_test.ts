// The benchmark of backups gets its figures. These runs are too short for its aims on time.

import { assertEquals, assertNotMatch } from "@std/assert";
import { measureLog } from "../../bench/backups/log.ts";
import { measureMemory } from "../../bench/backups/memory.ts";
import { measurePuts } from "../../bench/backups/puts.ts";
import { Stage } from "../../bench/backups/stage.ts";
import { DOCUMENTS } from "../../bench/memory/keys.ts";
import { BEFORE_RELEASE, LINUX, needs } from "../support/needs.ts";

Deno.test(
  "[system] the backups benchmark measures puts, memory and restores with MinIO",
  needs(LINUX, "minio", BEFORE_RELEASE),
  async () => {
    await using stage = await Stage.start();
    assertNotMatch((await measurePuts(stage, { rounds: 1, seconds: 0.2 })).table, /NaN/);
    assertNotMatch((await measureLog(stage, { pieces: 2, rounds: 1 })).table, /NaN/);
    assertEquals((await measureMemory(stage, { memoryMiB: 460, kind: DOCUMENTS })).faults, []);
  },
);
