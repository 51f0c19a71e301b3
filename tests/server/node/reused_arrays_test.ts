// A program that fills the same array for each of its commands.

import { assertEquals } from "@std/assert";
import type { Entry } from "@raftkv/core/raft";
import { loadNodeConfig, startMachine } from "@raftkv/server";
import { until } from "../../support/harness/until.ts";
import { JournalMachine } from "../../support/core/journal_machine.ts";

/** Keeps the payloads of the log, as a member that receives them later would see them. */
class KeepingMachine extends JournalMachine {
  readonly payloads: Uint8Array[] = [];
  readonly #own = new Uint8Array(1);
  ownCommands = 0;

  override apply(entry: Entry): number {
    this.payloads.push(entry.payload);
    return super.apply(entry);
  }

  maintenance(): Uint8Array | null {
    return this.ownCommands > 0 ? this.#own.fill(this.ownCommands--) : null;
  }
}

Deno.test("the log copies the payloads of proposals and maintenance commands, so callers can reuse their buffers", async () => {
  const machine = new KeepingMachine();
  const flags = { listen: "127.0.0.1:0", data: ":memory:" };
  const running = await startMachine(machine, loadNodeConfig({ flags, env: {}, file: null }));
  try {
    const bytes = new Uint8Array(1);
    const limit = { timeoutMs: 60_000 };
    await Promise.all([7, 8].map((byte) => running.propose(bytes.fill(byte), limit)));
    machine.ownCommands = 2;
    await until("the machine's commands", () => machine.payloads.length === 4);
    assertEquals(machine.payloads.map(([byte]) => byte), [7, 8, 2, 1]);
  } finally {
    await running.node.close();
  }
});
