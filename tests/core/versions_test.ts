// The table of versions, by which nodes keep older releases from entries that they would skip.

import { assertEquals, assertGreater, assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import {
  appliedVersionOf,
  LATEST_VERSION,
  oldestPeerProtocolFor,
  VERSIONS,
} from "@raftkv/core/internal";
import { encodeCommand, KvStateMachine } from "@raftkv/core/kv";
import { entryOf } from "../../storage/testing/fixtures.ts";

Deno.test("each version of the state follows the last one, and raises the peer protocol", () => {
  const versions = Object.values(VERSIONS);
  for (const [at, { state, peer }] of versions.entries()) {
    assertEquals(state, at + 1);
    assertGreater(peer, versions[at - 1]?.peer ?? 0);
  }
});

Deno.test("the versions of earlier releases keep their peer protocols", () => {
  assertEquals([1, 2, 3, 4].map(oldestPeerProtocolFor), [2, 3, 4, 5]);
});

Deno.test("no peer protocol reads an unknown version of the state", () => {
  for (const unknown of [0, LATEST_VERSION.state + 1]) {
    assertThrows(() => oldestPeerProtocolFor(unknown), InvariantViolation);
  }
});

Deno.test("only the store's machine applies a version, whatever fields another one has", () => {
  const machine = new KvStateMachine();
  assertEquals(appliedVersionOf(machine), 1);
  machine.apply({ ...entryOf(1, 1), payload: encodeCommand({ kind: "set_version", version: 5 }) });
  assertEquals(appliedVersionOf(machine), 5);
  assertEquals(appliedVersionOf({ version: 5, stateVersion: 5 }), 1);
});
