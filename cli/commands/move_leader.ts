// `raftkv move-leader`: transfers the leadership.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";

/** Transfers the leadership to another voter. */
export const moveLeaderCommand: Command = defineCommand({
  name: "move-leader",
  summary: "Move the leadership to another voter",
  usage: "[ID]",
  arity: [0, 1],
  details: [
    "Without ID, the nearest up-to-date voter becomes the leader. Writes wait during the " +
    "change, usually a few milliseconds, and none is lost. If the member does not become " +
    "leader within an election timeout, the old leader stays and the exit code is 1.",
  ],
  examples: [
    { line: "raftkv move-leader n2", meaning: "Make n2 the leader" },
    { line: "raftkv move-leader", meaning: "Make another node the leader before this host stops" },
  ],
  run: moveLeader,
});

async function moveLeader(invocation: Invocation, id?: string): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const leader = await client.moveLeader(id);
  const text = `${leader.id} leads in term ${leader.term}`;
  await invocation.output.result({ json: leader, text });
  return EXIT.ok;
}
