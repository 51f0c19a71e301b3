// Whole runs of the key-value store: all that its clients saw has one explanation, and a store that
// breaks a promise is found out, by name.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  type Command,
  decodeCommand,
  encodeCommand,
  type Key,
  KvStateMachine,
  splitCaller,
  withCaller,
} from "@raftkv/core/kv";
import type { Entry } from "@raftkv/core/raft";
import type { LeaderTime } from "@raftkv/core/replica";
import { FAULT_CLASSES, KV, runSeed } from "@raftkv/sim";
import { SIZE_LIMIT_COVERAGE_MARKS } from "../../sim/workload/command_marks.ts";
import { slow } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

// The marks count each kind of command, operation and mutation that took effect.
Deno.test(
  "[system] simulated runs apply every kind of KV command under faults and violate no invariant",
  slow,
  async () => {
    // Few runs are heavy: large batches demand their marks.
    const missing = new Set(KV.marks.filter((mark) => !SIZE_LIMIT_COVERAGE_MARKS.includes(mark)));
    for (let seed = 1; seed <= 25 || (missing.size > 0 && seed <= 100); seed++) {
      const report = await runSeed(seed, { workload: KV, stormMsMax: 120_000 });
      const broken = report.violation === null ? null : { ...report };
      assertEquals(broken, null, `seed ${seed}`);
      for (const mark of report.marks.keys()) missing.delete(mark);
    }
    assertEquals([...missing], [], "what was never seen");
  },
);

/** Runs seeds without faults until one of them finds that this rule is broken. */
async function findsOut(rule: string, createMachine: () => KvStateMachine): Promise<void> {
  const without = FAULT_CLASSES.map(({ name }) => name);
  const workload = { ...KV, createMachine };
  const found = new Set<string>();
  for (let seed = 1; seed <= 20 && !found.has(rule); seed++) {
    const { violation } = await runSeed(seed, { workload, without, stormMsMax: 20_000 });
    if (violation === null) continue;
    found.add(violation.invariant);
    if (violation.invariant === rule) assertStringIncludes(violation.page ?? "", "</html>");
  }
  assert(found.has(rule), `found ${[...found].join("; ") || "nothing"}`);
}

/** The store with another payload in the place of an entry's. */
class Misreading extends KvStateMachine {
  readonly #misread: (command: Command) => Command;

  constructor(misread: (command: Command) => Command) {
    super();
    this.#misread = misread;
  }

  override apply(entry: Entry) {
    const { caller, encoded } = splitCaller(entry.payload);
    const command = this.#misread(decodeCommand(encoded));
    return super.apply({ ...entry, payload: withCaller(encodeCommand(command), caller) });
  }
}

Deno.test(
  "the simulator detects a store that applies a retried request twice (I22)",
  heavy,
  async () => {
    // Asked for again under its name, it acts again: the name is not looked at.
    const nameless = ({ once: _, ...command }: Command & { once?: unknown }) => command as Command;
    const createMachine = () => new Misreading(nameless);
    const workload = { ...KV, createMachine };
    const found = new Set<string>();
    for (let seed = 1; seed <= 12 && !found.has("I22 exactly once"); seed++) {
      const { violation } = await runSeed(seed, { workload, stormMsMax: 30_000 });
      if (violation !== null) found.add(violation.invariant);
    }
    assertEquals([...found], ["I22 exactly once"]);
  },
);

Deno.test(
  "the simulator detects a store that applies only part of a transaction (I30)",
  heavy,
  async () => {
    const half = (command: Command): Command =>
      command.kind === "commit" && command.operations.length > 1
        ? { ...command, operations: command.operations.slice(1) }
        : command;
    await findsOut("I30 transactions are atomic", () => new Misreading(half));
  },
);

Deno.test("the simulator detects a store whose leases never expire (I28)", heavy, async () => {
  class Undying extends KvStateMachine {
    override apply(entry: Entry) {
      return super.apply({ ...entry, timeMs: 1 });
    }

    // Only the rise of the version is left, without which the store would accept no command.
    override maintenance(now: LeaderTime) {
      return this.version < (now.stateVersion ?? 0) ? super.maintenance(now) : null;
    }
  }
  await findsOut("I28 leases live as long as promised", () => new Undying());
});

Deno.test(
  "the simulator detects a store that sends watchers only the first event of each revision (I27)",
  heavy,
  async () => {
    class Forgetful extends KvStateMachine {
      override eventsAt(revision: number, isWanted: (key: Key) => boolean) {
        return super.eventsAt(revision, isWanted).take(1);
      }
    }
    await findsOut("I27 watches tell everything once, in order", () => new Forgetful());
  },
);

Deno.test(
  "the simulator detects a store whose reads are one revision stale (I24)",
  heavy,
  async () => {
    class Behind extends KvStateMachine {
      override range(request: Parameters<KvStateMachine["range"]>[0]) {
        const revision = Math.max(this.compactRevision, (request.revision ?? this.revision) - 1);
        return super.range({ ...request, revision });
      }
    }
    await findsOut("I24 reads see what was acknowledged", () => new Behind());
  },
);

Deno.test("the simulator detects a snapshot that fails to load or restores a different state (I13)", async () => {
  class Truncating extends KvStateMachine {
    override snapshot() {
      return [...super.snapshot()].slice(0, -1);
    }
  }
  class Blank extends KvStateMachine {
    override snapshot() {
      return new KvStateMachine().snapshot();
    }
  }
  const without = FAULT_CLASSES.map(({ name }) => name);
  const ruleOf = async (createMachine: () => KvStateMachine) => {
    const options = { workload: { ...KV, createMachine }, without, stormMsMax: 1_000 };
    return (await runSeed(2, options)).violation?.invariant ?? "";
  };
  assertStringIncludes(await ruleOf(() => new Truncating()), "every snapshot loads");
  assertStringIncludes(await ruleOf(() => new Blank()), "gives the state that it was taken of");
});
