// Checks of the state that a start finds on the disk (I31, I32).

import { assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import type { DurableState } from "@raftkv/core/raft";
import { SimulatedDisk } from "@raftkv/sim";
import { checkRecoveredAndAdoptSnapshot } from "../../sim/storage/check_recovered.ts";
import { position, snapshot } from "../support/harness/raft_messages.ts";

/** A log that begins behind entry 36, without a snapshot that reaches it. */
function withoutState(ledger: SimulatedDisk): DurableState {
  return { hardState: ledger.hardState, snapshot: null, base: position([36, 15]), entries: [] };
}

Deno.test("checkRecoveredAndAdoptSnapshot accepts a snapshot that was installed and then corrupted before the install was confirmed", () => {
  const ledger = new SimulatedDisk();
  const installing = snapshot([36, 15]);
  const underWay = { writing: null, installing, isDamaged: true };
  assertEquals(checkRecoveredAndAdoptSnapshot(ledger, withoutState(ledger), underWay), {
    batch: null,
  });
  assertEquals(Number(ledger.lastIndex), 36);
});

Deno.test("checkRecoveredAndAdoptSnapshot rejects a log that starts after a missing snapshot, unless a damaged install explains it", () => {
  const installing = snapshot([36, 15]);
  for (
    const underWay of [
      { writing: null, installing, isDamaged: false },
      { writing: null, installing: snapshot([35, 15]), isDamaged: true },
      { writing: null, installing: snapshot([36, 14]), isDamaged: true },
      { writing: null, installing: null, isDamaged: true },
    ]
  ) {
    const ledger = new SimulatedDisk();
    assertThrows(
      () => checkRecoveredAndAdoptSnapshot(ledger, withoutState(ledger), underWay),
      InvariantViolation,
    );
  }
});
