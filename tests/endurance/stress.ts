// Runs every workload against a real cluster under faults: `deno task stress endurance`.

import { resolve } from "node:path";
import { parseArgs } from "@std/cli/parse-args";
import { existsSync } from "@std/fs/exists";
import { launch } from "./launch.ts";
import { readFlags, usageError } from "../../tools/usage_error.ts";
import { parseInteger } from "../../tools/whole_number.ts";

const TASK = "stress endurance";

const HELP = `deno task stress endurance [flags]

--minutes N      begin new rounds for so long (0: one short round)
--messages N     also until so many messages have passed the queue, at a higher rate (0)
--seed N         decides the requests and the faults, but not their timing (1)
--checkout DIR   the checkout that nodes and command line run (this one)`;

const flags = parseArgs(Deno.args, {
  string: ["minutes", "messages", "seed", "checkout"],
  boolean: ["help"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const { minutes, messages, seed } = readFlags(TASK, () => ({
  minutes: parseInteger("minutes", { text: flags.minutes, base: 0 }),
  messages: parseInteger("messages", { text: flags.messages, base: 0 }),
  seed: parseInteger("seed", { text: flags.seed, base: 1 }),
}));
const checkout = resolve(flags.checkout ?? ".");
if (!existsSync(`${checkout}/cli/main.ts`)) {
  usageError(TASK, `Cannot use --checkout: It has no cli/main.ts: "${checkout}"`);
}

const directory = Deno.makeTempDirSync({ prefix: "raftkv_endurance_" });
if (await launch({ minutes, messages, seed, checkout, directory })) {
  Deno.removeSync(directory, { recursive: true });
} else {
  console.log(`Journal, logs and data: ${directory}`);
  console.log(`Repeat: deno task ${[TASK, ...Deno.args].join(" ")}`);
  Deno.exit(1);
}
