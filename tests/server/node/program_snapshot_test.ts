import { assertEquals } from "@std/assert";
import { ByteSlab } from "@raftkv/core/codec";
import { loadNodeConfig, startMachine } from "@raftkv/server";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { JournalMachine } from "../../support/core/journal_machine.ts";

const SECRET = "a-secret-of-more-than-32-characters";

/** Keeps the slices of its snapshots, in memory that a node could free. */
class KeepingMachine extends JournalMachine {
  readonly kept = new ByteSlab().reserve(100_000);

  override snapshot(): Uint8Array[] {
    let end = 0;
    return Array.from(super.snapshot(), (slice) => {
      this.kept.set(slice, end);
      return this.kept.subarray(end, end += slice.length);
    });
  }
}

Deno.test("a node does not free the buffers that a custom machine's snapshot returns", async () => {
  using files = new TemporaryDirectory();
  const machine = new KeepingMachine();
  const flags = { listen: "127.0.0.1:0", data: files.path };
  const { node, propose } = await startMachine(
    machine,
    loadNodeConfig({ flags, env: { RAFTKV_SECRET: SECRET }, file: null }),
  );
  try {
    await propose(Uint8Array.of(1), { timeoutMs: 30_000 });
    const response = await fetch(`${node.url}/v1/snapshot?timeout=30s`, {
      method: "POST",
      headers: { authorization: `Bearer ${SECRET}` },
    });
    assertEquals(response.status, 200, await response.text());
    assertEquals(machine.kept.length, 100_000);
  } finally {
    await node.close();
  }
});
