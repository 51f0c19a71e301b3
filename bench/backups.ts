// What backups in a bucket cost, and how restores from it grow. It needs Linux, and `minio` on the PATH.
//
// Usage: deno task bench backups [--only puts|memory|log] [--keys documents|sessions|small]
//
//   puts    small puts with and without a bucket. They may lose at most 10%.
//   memory  a full store on 1 GiB is uploaded, and restored to a moment, within that memory.
//           --keys chooses what fills it (documents).
//   log     the restore of ten times the log may take at most thirteen times as long.
//
// The exit code is 1 if a part misses its aim.

import { parseArgs } from "@std/cli/parse-args";
import { isInstalled } from "../tests/support/harness/installed.ts";
import { usageError } from "../tools/usage_error.ts";
import { measureLog } from "./backups/log.ts";
import { measureMemory } from "./backups/memory.ts";
import { measurePuts } from "./backups/puts.ts";
import { type Outcome, Stage } from "./backups/stage.ts";
import { chooseParts } from "./compare/task.ts";
import { exitIfHelpIsWanted } from "./help.ts";
import { DOCUMENTS, type KeyKind, SESSIONS, SMALL } from "./memory/keys.ts";

const TASK = "bench backups";
const KINDS: Record<string, KeyKind> = { documents: DOCUMENTS, sessions: SESSIONS, small: SMALL };

exitIfHelpIsWanted(import.meta);
const { only, keys = "documents" } = parseArgs(Deno.args, {
  string: ["only", "keys"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});
if (!Object.hasOwn(KINDS, keys)) {
  usageError(TASK, `Cannot take --keys ${keys}: Choose ${Object.keys(KINDS).join(" or ")}`);
}
const parts: Record<string, (stage: Stage) => Promise<Outcome>> = {
  puts: (stage) => measurePuts(stage, { rounds: 4, seconds: 4 }),
  memory: (stage) => measureMemory(stage, { memoryMiB: 1_024, kind: KINDS[keys]! }),
  log: (stage) => measureLog(stage, { pieces: 400, rounds: 3 }),
};
const chosen = chooseParts(TASK, { parts, only });
if (Deno.build.os !== "linux") usageError(TASK, "Cannot measure processes: It needs Linux");
if (!isInstalled("minio")) {
  usageError(TASK, "Cannot find minio: Install minio-server of conda-forge");
}

for (const measure of chosen) {
  await using stage = await Stage.start();
  const { table, faults } = await measure(stage);
  console.log(`${table}\n`);
  for (const fault of faults) console.error(`FAIL ${fault}`);
  if (faults.length > 0) Deno.exitCode = 1;
}
