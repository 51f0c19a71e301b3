// Faults of operators and impostors at a bad moment: each class alone, in runs in which nothing
// else goes wrong.

import { assert, assertEquals } from "@std/assert";
import { FAULT_CLASSES, KV, planOf, runSeed } from "@raftkv/sim";
import { slow } from "../support/needs.ts";

/** The marks that the first runs with this class come to, with no other fault beside it. */
async function marksOf(name: string): Promise<ReadonlySet<string>> {
  const without = FAULT_CLASSES.map((each) => each.name).filter((other) => other !== name);
  const marks = new Set<string>();
  for (let seed = 1, left = 5; left > 0; seed++) {
    if (!planOf(seed, { without }).faults.includes(name)) continue;
    left--;
    const { violation, marks: hit } = await runSeed(seed, {
      workload: KV,
      without,
      stormMsMax: 30_000,
    });
    assertEquals(violation, null, `seed ${seed}`);
    for (const mark of hit.keys()) marks.add(mark);
  }
  return marks;
}

Deno.test(
  "[system] forcing a node to campaign against a live leader violates no invariant, even when it wins",
  slow,
  async () => {
    const marks = await marksOf("campaign");
    assert(marks.has("a node was made to campaign while its leader lived"));
    assert(marks.has("an election out of the blue was won"));
  },
);

Deno.test(
  "[system] a leader that is deposed as quickly as possible serves no stale read",
  slow,
  async () => {
    const marks = await marksOf("coup");
    assert(marks.has("a coup came off"));
    assert(marks.has("a deposed leader was asked right after another's write"));
  },
);

Deno.test(
  "[system] forced snapshots and log compactions at random times violate no invariant",
  slow,
  async () => {
    assert((await marksOf("compaction")).has("a snapshot was taken out of turn"));
  },
);

Deno.test(
  "[system] peers with a wrong cluster, node id, incarnation or secret are rejected and violate no invariant",
  slow,
  async () => {
    const marks = await marksOf("stranger");
    for (const refusal of ["wrong_cluster", "wrong_node", "other_incarnation", "bad_proof"]) {
      assert(marks.has(`a stranger was refused: ${refusal}`), refusal);
    }
  },
);
