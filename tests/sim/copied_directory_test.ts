// Members whose data directory was copied: one is set back to the copy, the other runs beside it.

import { assert, assertEquals, assertInstanceOf, assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import { LogSetBackError, type NodeId } from "@raftkv/core/raft";
import { Cluster, FAULT_CLASSES, KV, planOf, runSeed } from "@raftkv/sim";
import { JournalMachine, line } from "../support/core/journal_machine.ts";
import { slow } from "../support/needs.ts";

function cluster(): Cluster<number> {
  return new Cluster<number>({ seed: 5, size: 3, createMachine: () => new JournalMachine() });
}

function write(subject: Cluster<number>, id: NodeId, text: string): void {
  const requestId = subject.propose(id, line(text));
  subject.runUntil("a write is applied", () => subject.replies.get(requestId)?.kind === "applied");
}

const linesOf = (subject: Cluster<number>, id: NodeId): readonly string[] =>
  (subject.node(id).machine as JournalMachine).lines;

/** A leader, and the two that follow it. */
function led(subject: Cluster<number>): readonly [NodeId, NodeId, NodeId] {
  const leader = subject.runUntilLed();
  const [member, other] = subject.nodes.map(({ id }) => id).filter((id) => id !== leader);
  return [leader, member!, other!];
}

Deno.test(
  "[system] a member whose disk was rolled back halts with LogSetBackError, and the others keep all writes",
  slow,
  () => {
    const subject = cluster();
    const [leader, member, other] = led(subject);
    write(subject, leader, "old");
    subject.runFor(1_000);
    const setBack = subject.node(member).disk.copy();
    write(subject, leader, "new");
    subject.runFor(1_000);
    subject.crash(member);
    setBack();
    subject.start(member);
    subject.runUntil("the member ends", () => subject.halted.length > 0);
    assertEquals(subject.halted.map(({ id }) => id), [member]);
    assertInstanceOf(subject.halted[0]?.error, LogSetBackError);
    assert(subject.lost.has(member), "it is not started again");
    write(subject, leader, "newer");
    subject.runFor(1_000);
    for (const id of [leader, other]) assertEquals(linesOf(subject, id), ["old", "new", "newer"]);
  },
);

Deno.test(
  "[system] the invariant checker detects an acknowledged write lost through a rolled-back disk",
  slow,
  () => {
    const subject = cluster();
    const [leader, member, other] = led(subject);
    // Nodes with empty logs would elect nobody.
    subject.runFor(1_000);
    const setBack = subject.node(member).disk.copy();
    subject.crash(other);
    write(subject, leader, "acknowledged");
    subject.runFor(1_000);
    subject.isolate(leader);
    subject.crash(member);
    setBack();
    subject.start(member);
    subject.start(other);
    assertThrows(() => subject.runFor(10_000), InvariantViolation, "I6 leader completeness");
  },
);

/** The marks of the first runs in which this class alone happens. */
async function marksOf(name: string): Promise<ReadonlySet<string>> {
  const without = FAULT_CLASSES.map((each) => each.name).filter((other) => other !== name);
  const marks = new Set<string>();
  for (let seed = 1, left = 5; left > 0; seed++) {
    const { faults, size } = planOf(seed, { without });
    if (!faults.includes(name) || size < 3) continue;
    left--;
    const options = { workload: KV, without, stormMsMax: 30_000 };
    const { violation, marks: hit } = await runSeed(seed, options);
    assertEquals(violation, null, `seed ${seed}`);
    for (const mark of hit.keys()) marks.add(mark);
  }
  return marks;
}

Deno.test(
  "[system] under repeated disk rollbacks, affected members halt and are replaced with no invariant violated",
  slow,
  async () => {
    const marks = await marksOf("set_back");
    assert(marks.has("a member that was set back ended"));
    assert(marks.has("a new node took the place of a lost one"));
  },
);

Deno.test(
  "[system] when a copy of a member runs alongside the original, the copy halts",
  slow,
  async () => {
    assert((await marksOf("run_twice")).has("the copy of a member that ran beside it ended"));
  },
);
