// The rule on what may be promised of the disk (I19): it is broken once in each way.

import type { LogIndex } from "@raftkv/core/raft";
import { assertViolates } from "../support/sim/impostors.ts";
import { accepted, chunkAnswer, voteRequest } from "../support/harness/raft_messages.ts";

Deno.test("the invariant checker rejects an acknowledgement of entries that are not yet durable", () =>
  assertViolates("I19 durable before promised", (scene) => {
    scene.write(scene.n1, [3]).send(accepted(3, 2));
  }));

Deno.test(
  "the invariant checker rejects a vote request that claims log entries that are not durable",
  () =>
    assertViolates("I19 durable before promised", (scene) => {
      scene.keep(scene.n1, 3, scene.n1.id).send(voteRequest(3, [1, 2]));
    }),
);

Deno.test("the invariant checker rejects a snapshot reported as installed before it is durable", () =>
  assertViolates("I19 durable before promised", (scene) => {
    scene.send(chunkAnswer(3, { index: 5, next: 0, installed: true }));
  }));

Deno.test(
  "the invariant checker rejects an acknowledgement of entries lost to disk corruption",
  () =>
    assertViolates("I19 durable before promised: nothing lost", (scene) => {
      const { n1, n2 } = scene;
      scene.write(n1, [3, 3, 3]).write(n2, [3, 3, 3]);
      n2.disk.isLost = (index: LogIndex) => index === 2;
      scene.send(accepted(3, 3), n2, "n1");
    }),
);

Deno.test("the invariant checker rejects a vote request from a node that lost entries to disk corruption", () =>
  assertViolates("I19 durable before promised: who lost", (scene) => {
    const { n1 } = scene;
    scene.write(n1, [3, 3, 3]).keep(n1, 3, n1.id);
    n1.disk.isLost = (index: LogIndex) => index === 2;
    scene.send(voteRequest(3, [3, 3]));
  }));
