// Kills holders of a lock, leaders and whole clusters, as often as asked: `deno task stress locks`.

import { parseArgs } from "@std/cli/parse-args";
import { lockRounds } from "./lock_rounds.ts";
import { readFlags, usageError } from "../../tools/usage_error.ts";
import { parseInteger } from "../../tools/whole_number.ts";

const TASK = "stress locks";

const HELP = `deno task stress locks [flags]

--rounds N    how often a holder, the leader or all nodes are killed (200)`;

const flags = parseArgs(Deno.args, {
  string: ["rounds"],
  boolean: ["help"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const rounds = readFlags(
  TASK,
  () => parseInteger("rounds", { text: flags.rounds, base: 200, min: 1 }),
);

const { writes, holders } = await lockRounds({
  rounds,
  onRound: ({ round, killed, gapMs }) =>
    console.log(`round ${round}, killed the ${killed}: held again after ${gapMs.toFixed(0)} ms`),
});
console.log(
  `${rounds} rounds, ${holders} holders, ${writes} writes under the lock: none under a token that ` +
    "was not the greatest.",
);
