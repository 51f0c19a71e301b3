import { assertEquals } from "@std/assert";
import type { Command } from "@raftkv/core/kv";
import { SessionProposalWaiters } from "../../../server/service/requests/proposal_listeners.ts";

const commandOf = (session: number, sequence: number): Command => ({
  kind: "commit",
  operations: [],
  once: { session, sequence },
});

Deno.test("SessionProposalWaiters calls only the listener registered for a command's session and sequence, and only once", () => {
  const listeners = new SessionProposalWaiters();
  const called: string[] = [];
  const [, remove] = [7, 8].map((session) =>
    listeners.add({ session, sequence: 1 }, () => called.push(`${session}/1`))
  );
  remove!();
  // A retry of another write of the session, another session, and a listener that was removed.
  for (const other of [commandOf(7, 2), commandOf(7 + 2 ** 12, 1), commandOf(8, 1)]) {
    listeners.onProposed(other);
  }
  assertEquals(called, []);
  for (let count = 0; count < 2; count++) listeners.onProposed(commandOf(7, 1));
  assertEquals(called, ["7/1"]);
});
