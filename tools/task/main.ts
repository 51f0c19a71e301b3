// Runs a subtask with the remaining arguments: `deno task stress kill --rounds 3`.

import { DEFAULTS, type Subtask, SUBTASKS } from "./subtasks.ts";
import { usageError } from "../usage_error.ts";

const [task = "", ...args] = Deno.args;
const subtasks = new Map<string, Subtask>(Object.entries(SUBTASKS[task as keyof typeof SUBTASKS]));
const wantsHelp = args[0] === "--help" || args[0] === "-h";
const names = args[0]?.startsWith("-") === false ? args.splice(0, 1) : DEFAULTS[task];

if (wantsHelp || names === undefined) {
  console.log(`deno task ${task} NAME [arguments]\n`);
  for (const [name, [summary]] of subtasks) console.log(name.padEnd(14) + summary);
  Deno.exit(wantsHelp ? 0 : 2);
}

for (const name of names) {
  const [, command] = subtasks.get(name) ?? usageError(task, `Cannot find the subtask "${name}"`);
  const child = new Deno.Command(Deno.execPath(), { args: [...command.split(" "), ...args] })
    .spawn();
  // Ctrl-C reaches the child by its process group; SIGTERM does not.
  const stop = () => child.kill();
  Deno.addSignalListener("SIGTERM", stop);
  const { code } = await child.status;
  Deno.removeSignalListener("SIGTERM", stop);
  if (code !== 0) Deno.exit(code);
}
