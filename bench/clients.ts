// The TypeScript client at RaftKV beside npm's `etcd3` at etcd: `deno task bench clients`.

import { parseArgs } from "@std/cli/parse-args";
import { isInstalled } from "../tests/support/harness/installed.ts";
import { ETCD_PACKAGE } from "../tests/support/harness/large_package.ts";
import { fromCaller } from "../tools/build_step.ts";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";
import { clientRows, PARTS } from "./clients/rounds.ts";
import { ETCD } from "./compare/etcd_system.ts";
import { type Table, writeResult } from "./compare/result_file.ts";
import { hasMissedAim, tableOf } from "./compare/table.ts";
import { chooseParts, reportStep, requireProgram, versionOf } from "./compare/task.ts";

const HELP = `The TypeScript client at RaftKV beside npm's etcd3 at etcd, in Deno and in Node

Usage: deno task bench clients [--only PART] [--rounds N] [--seconds N] [--node PATH] [--out DIR]

  --only PART  calls (puts and gets) or jobs (locks, watches, lists and more) (both)
  --rounds N   rounds of each load, the clients in turn, after one to warm up (8)
  --seconds N  seconds of each load; a job takes half of that (1)
  --node PATH  the program of Node (node)
  --out DIR    where result.json is written (not written if not given)

The exit code is 1 if a call fails, or a median ratio misses its aim. To profile a client, run
bench/clients/caller.ts by itself: its first lines say how.

It needs Linux, and: apt-get install etcd-server nodejs`;

const TASK = "bench clients";

const flags = parseArgs(Deno.args, {
  boolean: ["help"],
  string: ["only", "rounds", "seconds", "node", "out"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) console.log(HELP);
else Deno.exit(await bench());

async function bench(): Promise<number> {
  const scale = readFlags(TASK, () => ({
    rounds: parseInteger("rounds", { text: flags.rounds, base: 8, min: 1 }),
    seconds: parseInteger("seconds", { text: flags.seconds, base: 1, min: 1 }),
  }));
  const parts = chooseParts(TASK, { parts: PARTS, only: flags.only });
  // A relative path would not hold in the directory of the clients.
  const node = flags.node?.includes("/") ? fromCaller(flags.node) : flags.node ?? "node";
  if (node === "" || !isInstalled(node)) usageError(TASK, `Cannot find Node as "${node}"`);
  await requireProgram(ETCD, "etcd-server");
  const versions = { node: (await versionOf(node))!, etcd: (await versionOf(ETCD))! };

  console.log(`Deno ${Deno.version.deno}, Node ${versions.node}, etcd ${versions.etcd}`);
  console.log(`Each rate of @raftkv/client is divided by that of ${ETCD_PACKAGE} in its runtime.`);
  const tables: Table[] = [];
  for (const part of parts) {
    const rows = await clientRows({ ...scale, node, onStep: reportStep }, part);
    console.log(`\n${part.setup.title}\n\n${tableOf(rows)}`);
    tables.push({ setup: part.setup, rows });
  }
  if (flags.out !== undefined) await writeResult(flags.out, { tables, versions, scale });
  return tables.some(({ rows }) => rows.some(hasMissedAim)) ? 1 : 0;
}
