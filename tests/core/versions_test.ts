// The table of versions, by which nodes keep older releases from entries that they would skip.

import { assertEquals, assertGreater, assertThrows } from "@std/assert";
import {
  appliedVersionOf,
  InvariantViolation,
  LATEST_VERSION,
  oldestPeerProtocolFor,
  VERSIONS,
} from "@raftkv/core";
import { encodeCommand, KvStateMachine } from "@raftkv/core/kv";
import { entryOf } from "../support/storage/fixtures.ts";

Deno.test("state versions are consecutive, and each has a higher peer protocol version than the last", () => {
  const versions = Object.values(VERSIONS);
  for (const [at, { state, peer }] of versions.entries()) {
    assertEquals(state, at + 1);
    assertGreater(peer, versions[at - 1]?.peer ?? 0);
  }
});

Deno.test("the versions of earlier releases keep their peer protocols", () => {
  assertEquals([1, 2, 3, 4].map(oldestPeerProtocolFor), [2, 3, 4, 5]);
});

Deno.test("oldestPeerProtocolFor throws for an unknown state version", () => {
  for (const unknown of [0, LATEST_VERSION.state + 1]) {
    assertThrows(() => oldestPeerProtocolFor(unknown), InvariantViolation);
  }
});

Deno.test("appliedVersionOf returns the version set on a KvStateMachine, and 11 for any other state machine", () => {
  const machine = new KvStateMachine();
  assertEquals(appliedVersionOf(machine), 1);
  machine.apply({ ...entryOf(1, 1), payload: encodeCommand({ kind: "set_version", version: 5 }) });
  assertEquals(appliedVersionOf(machine), 5);
  assertEquals(appliedVersionOf({ version: 5, stateVersion: 5 }), 11);
});
