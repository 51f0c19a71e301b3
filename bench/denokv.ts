// Embedded nodes and `@raftkv/denokv` beside Deno's own KV: `deno task bench denokv`.

import { parseArgs } from "@std/cli/parse-args";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";
import { writeResult } from "./compare/result_file.ts";
import { DENO_KV } from "./compare/setup.ts";
import { hasMissedAim, type Row, tableOf } from "./compare/table.ts";
import { chooseParts, reportStep } from "./compare/task.ts";
import { embeddedRows, remoteRows } from "./denokv/rounds.ts";

const HELP = `Embedded nodes beside Deno's KV file, and openKv beside Deno's own client at a cluster

Usage: deno task bench denokv [--only PART] [--rounds N] [--seconds N] [--out DIR]

  --only PART  embedded or cluster (both)
  --rounds N   rounds of each load, the stores in turn, after one to warm up (5)
  --seconds N  seconds of each load (1)
  --out DIR    where result.json is written (not written if not given)

The exit code is 1 if a call fails, or a median ratio misses its aim. To profile a store, run
bench/denokv/caller.ts by itself: its first lines say how.

It needs Linux. The stores are in TMPDIR, which should be on a disk.`;

const TASK = "bench denokv";

const flags = parseArgs(Deno.args, {
  boolean: ["help"],
  string: ["only", "rounds", "seconds", "out"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) console.log(HELP);
else Deno.exit(await bench());

async function bench(): Promise<number> {
  const scale = readFlags(TASK, () => ({
    rounds: parseInteger("rounds", { text: flags.rounds, base: 5, min: 1 }),
    seconds: parseInteger("seconds", { text: flags.seconds, base: 1, min: 1 }),
  }));
  const parts = { embedded: embeddedRows, cluster: remoteRows };
  const rows: Row[] = [];
  for (const measure of chooseParts(TASK, { parts, only: flags.only })) {
    rows.push(...await measure({ ...scale, onStep: reportStep }));
  }
  console.log(`Deno ${Deno.version.deno}`);
  console.log("An embedded node is compared with Deno's file, and openKv with Deno's own client.");
  console.log(`\n${DENO_KV.title}\n\n${tableOf(rows)}`);
  if (flags.out !== undefined) {
    await writeResult(flags.out, { tables: [{ setup: DENO_KV, rows }], versions: {}, scale });
  }
  return rows.some(hasMissedAim) ? 1 : 0;
}
