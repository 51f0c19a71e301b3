// A member of a cluster of `journal.ts`. Its arguments are the declared versions and the options of the
// node, as JSON. It proposes each line of its input, prints the receipt or null for a refusal, and
// stops cleanly at the end of the input.

import { createInterface } from "node:readline";
import { CommandRefused, RaftKV } from "@raftkv/embed";
import { journalOf } from "./journal.ts";

const [versions, options] = Deno.args.map((text) => JSON.parse(text));
await using group = await RaftKV.openMachine(journalOf(versions), options);
for await (const line of createInterface({ input: process.stdin })) {
  const receipt = await group.propose(JSON.parse(line)).catch((error) => {
    const lacksState = error instanceof TypeError && error.message.includes("returned no state");
    if (error instanceof CommandRefused || lacksState) return null;
    throw error;
  });
  // The query waits until this member has applied the command too.
  await group.query();
  console.log(JSON.stringify(receipt));
}
