import { assertEquals, assertThrows } from "@std/assert";
import { encodeConfiguration } from "@raftkv/core/codec";
import { configurationOf, type DurableState, type Entry, type NodeId } from "@raftkv/core/raft";
import { CorruptLogError } from "@raftkv/storage";
import {
  entryOf,
  hardStateOf,
  positionOf,
  snapshotPointOf,
} from "../../support/storage/fixtures.ts";
import { checkCorruptionIsRepairable } from "../../../server/node/recovered_state.ts";

const memberOf = (id: string) => ({ id: id as NodeId, url: `http://${id}:8001` });
const ALONE = [memberOf("n1")];
const THREE = ["n1", "n2", "n3"].map(memberOf);

const WHOLE: DurableState = {
  hardState: hardStateOf(1),
  snapshot: null,
  base: positionOf(0, 0),
  entries: [entryOf(1, 1), entryOf(2, 1)],
};
const DAMAGED: DurableState = {
  ...WHOLE,
  entries: [entryOf(1, 1), { kind: "lost", ...positionOf(2, 1) }],
};
const STATELESS: DurableState = { ...WHOLE, base: positionOf(5, 1), entries: [] };

function refuses(recovered: DurableState, members: typeof THREE): boolean {
  try {
    checkCorruptionIsRepairable(recovered, { directory: "data", members });
    return false;
  } catch (error) {
    assertThrows(
      () => {
        throw error;
      },
      CorruptLogError,
      "there is no other member to repair it from",
    );
    return true;
  }
}

/** Returns the entry that makes these the members. */
function configurationAt(index: number, members: typeof THREE): Entry {
  const payload = encodeConfiguration(configurationOf(members));
  return { ...entryOf(index, 1), kind: "configuration", payload };
}

Deno.test("checkCorruptionIsRepairable throws CorruptLogError for damaged data only if the node is the only member", () => {
  assertEquals([WHOLE, DAMAGED, STATELESS].map((each) => refuses(each, ALONE)), [
    false,
    true,
    true,
  ]);
  assertEquals([WHOLE, DAMAGED, STATELESS].map((each) => refuses(each, THREE)), [
    false,
    false,
    false,
  ]);
});

Deno.test("checkCorruptionIsRepairable takes the members from the log, else from the snapshot, else from the settings", () => {
  const grown = { ...DAMAGED, entries: [configurationAt(1, THREE), DAMAGED.entries[1]!] };
  const shrunk = { ...DAMAGED, entries: [configurationAt(1, ALONE), DAMAGED.entries[1]!] };
  assertEquals([refuses(grown, ALONE), refuses(shrunk, THREE)], [false, true]);
  const snapshot = { ...snapshotPointOf(1, 1), sizeBytes: 1, digest: "0".repeat(64) };
  assertEquals(refuses({ ...DAMAGED, snapshot }, ALONE), false);
});

Deno.test("a damaged entry that a snapshot covers needs no repair", () => {
  const snapshot = { ...snapshotPointOf(2, 1), sizeBytes: 1, digest: "0".repeat(64) };
  const covered = { ...snapshot, configuration: configurationOf(ALONE) };
  assertEquals(refuses({ ...DAMAGED, snapshot: covered }, ALONE), false);
});
