// A program that fills the same array for each of its commands.

import { assertEquals } from "@std/assert";
import { loadNodeConfig, startMachine } from "@raftkv/server";
import { until } from "../../support/harness/until.ts";
import { accountOf } from "../machine/releases.ts";

Deno.test("the log copies the payloads of proposals and maintenance commands, so callers can reuse their buffers", async () => {
  const machine = accountOf([1]).create();
  const flags = { listen: "127.0.0.1:0", data: ":memory:" };
  const running = await startMachine(machine, loadNodeConfig({ flags, env: {}, file: null }));
  await using _ = { [Symbol.asyncDispose]: () => running.node.close() };
  // The payloads of the log, as a member that receives them later would see them.
  const payloads: Uint8Array[] = [];
  const apply = machine.apply.bind(machine);
  machine.apply = (entry) => {
    if (entry.payload.length === 1) payloads.push(entry.payload);
    return apply(entry);
  };
  const fill = (bytes: Uint8Array, digit: number) => bytes.fill(`${digit}`.charCodeAt(0));
  const [proposed, own] = [new Uint8Array(1), new Uint8Array(1)];
  const limit = { timeoutMs: 60_000 };
  await Promise.all([7, 8].map((digit) => running.propose(fill(proposed, digit), limit)));
  let ownCommands = 2;
  machine.maintenance = () => ownCommands > 0 ? fill(own, ownCommands--) : null;
  await until("the machine's commands", () => payloads.length === 4);
  assertEquals(payloads.map(([byte]) => String.fromCharCode(byte!)), ["7", "8", "2", "1"]);
});
