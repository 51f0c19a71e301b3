// After a successful sync, the prefix was equal to the source at one revision, apart from the keys that
// the sync has named. Two syncs and another writer race on real nodes in virtual time, while
// users press Ctrl-C and leaders die. A watch of the prefix is the judge.

import { assert, assertEquals, assertGreater, assertMatch } from "@std/assert";
import { type Client, KvError, rawJson } from "@raftkv/client";
import { UndoCheck } from "../../../../cli/bulk/undo_check.ts";
import type { Invocation } from "../../../../cli/command.ts";
import { precheckAndOrderWrites } from "../../../../cli/commands/sync/prediction.ts";
import { planSync, type SourceAndDeleteFlag } from "../../../../cli/commands/sync/plan.ts";
import { type SyncResult, SyncWriter } from "../../../../cli/commands/sync/write.ts";
import { CommandFailure } from "../../../../cli/failures.ts";
import { Output } from "../../../../cli/terminal/output.ts";
import { FailureTolerantStreams } from "../../../../cli/terminal/streams.ts";
import { Failure } from "../../../../sim/nodes/clients/store_client.ts";
import type { ProcedureRun } from "../../../../sim/nodes/operator/operator.ts";
import { withThreeNodes } from "../../../sim/nodes/three_nodes.ts";
import { BEFORE_RELEASE, needs } from "../../../support/needs.ts";
import { FakeSurroundings } from "../../fake_surroundings.ts";
import { heavy } from "../../../support/heavy.ts";

const ROUNDS = 12;
/** The keys of a small source. All of them fit into the comparisons of one transaction. */
const FEW_KEYS = 4;
const MANY_KEYS = 200;

/** The JSON of each value, by its key. */
type State = ReadonlyMap<string, string>;

/** The end of one sync: its result, or the code of its failure. */
interface Outcome {
  readonly goal: SourceAndDeleteFlag;
  readonly result: SyncResult | string;
}

/** One race for a prefix. */
class Round {
  readonly #job: ProcedureRun;
  readonly #prefix: string;
  readonly #keys: readonly string[];

  constructor(job: ProcedureRun, prefix: string) {
    this.#job = job;
    this.#prefix = prefix;
    const length = job.prng.chance(0.5) ? FEW_KEYS : MANY_KEYS;
    this.#keys = Array.from({ length }, (_, at) => prefix + `${at}`.padStart(3, "0"));
  }

  /** Runs the race and judges it. Returns how each sync has ended. */
  async run(): Promise<string[]> {
    const { prng } = this.#job;
    const start = await this.#retry(async (kv) => {
      const to = this.#keys.map((key) => ({ key, raw: rawJson('"base"') }));
      return (await kv.applyRollback(await kv.planRollback({ prefix: this.#prefix, to }))).revision;
    });
    const isAlone = prng.chance(0.25);
    const first = this.#goal("first");
    const goals = isAlone ? [first] : [first, prng.chance(0.2) ? first : this.#goal("second")];
    const [outcomes] = await Promise.all([
      Promise.all(goals.map((goal) => this.#sync(goal, !isAlone && prng.chance(0.25)))),
      this.#writeBeside({ isAlone }),
      !isAlone && prng.chance(0.3) && this.#killLeader(),
    ]);
    const states = await this.#statesFrom(start);
    for (const outcome of outcomes) judge(outcome, states);
    const ends = outcomes.map(({ result }) => typeof result === "string" ? result : "ok");
    // Writes to keys that a sync leaves alone are no conflict.
    if (isAlone) assertMatch(ends[0]!, /^(?:ok|equal)$/);
    return ends;
  }

  /** Returns a source that changes or drops some keys, and keeps the others. */
  #goal(value: string): SourceAndDeleteFlag {
    const { prng } = this.#job;
    const share = prng.pick([1 / this.#keys.length, 0.3, 0.7])!;
    const entries = this.#keys.filter(() => !prng.chance(share / 4))
      .map((key) => ({ key, raw: rawJson(JSON.stringify(prng.chance(share) ? value : "base")) }));
    const leavesOut = (key: string) => key.endsWith(".local");
    return {
      source: { prefix: this.#prefix, entries, emptyFolders: [], warnings: [], leavesOut },
      mayDelete: prng.chance(0.7),
    };
  }

  async #sync(goal: SourceAndDeleteFlag, isInterrupted: boolean): Promise<Outcome> {
    const context = new FakeSurroundings([]);
    const output = new Output(new FailureTolerantStreams(context), { isJson: true });
    const invocation = { context, output } as unknown as Invocation;
    await this.#pause();
    const result = await this.#job.operator.command(async (client) => {
      const plan = await planSync(goal, { client, stderr: context.stderr });
      if (plan.changes.length === 0) return "equal";
      const check = await UndoCheck.begin(invocation, client);
      const { phases } = await precheckAndOrderWrites(plan, {
        client,
        check,
        allowsNonAtomic: true,
      });
      await this.#pause();
      if (isInterrupted) this.#interruptWrites(context);
      return await new SyncWriter(invocation, { client, plan }).write(phases).catch((error) => {
        if (!(error instanceof CommandFailure || error instanceof KvError)) throw error;
        return /asked to stop/.test(error.message) ? "interrupted" : error.code;
      });
    });
    return { goal, result: result instanceof Failure ? result.code : result };
  }

  /** Presses Ctrl-C soon after the sync has begun to listen for it. An earlier one would reach nobody. */
  #interruptWrites(context: FakeSurroundings): void {
    const { site: { world }, prng } = this.#job;
    const delayMs = prng.logUniform(1, 60);
    const onStop = context.onStop.bind(context);
    context.onStop = (stop) => {
      world.queue.after(delayMs, () => context.stop("interrupt"));
      return onStop(stop);
    };
  }

  /** Writes keys that a sync leaves alone, and in a race also those of its source, and new ones. */
  async #writeBeside({ isAlone }: { readonly isAlone: boolean }): Promise<void> {
    const { prng, operator } = this.#job;
    const harmless = [
      (kv: Client) => kv.put(`${this.#prefix}a.local`, "theirs"),
      (kv: Client) => kv.put(`${this.#prefix}leased`, "theirs", { ttl: 3_600 }),
    ];
    const harmful = [
      (kv: Client) => kv.put(prng.pick(this.#keys)!, "theirs"),
      (kv: Client) => kv.delete(prng.pick(this.#keys)!),
      (kv: Client) => kv.put(`${this.#prefix}new`, "theirs"),
    ];
    const writes: ((kv: Client) => Promise<unknown>)[] = [...harmless, ...isAlone ? [] : harmful];
    for (let left = prng.between(0, 5); left > 1; left--) {
      await this.#pause();
      await operator.command(prng.pick(writes)!);
    }
  }

  async #killLeader(): Promise<void> {
    const { site } = this.#job;
    await this.#pause();
    const { leader } = site;
    if (!leader) return;
    leader.kill();
    await site.startAfter(leader, 2_000);
    await this.#job.ready(leader);
  }

  /** Returns the state of the prefix at each of its revisions. */
  #statesFrom(start: number): Promise<Map<number, State>> {
    const prefix = this.#prefix;
    return this.#retry(async (kv) => {
      const { revision: end } = await kv.put(`${prefix}end.local`, 0);
      const entries = await Array.fromAsync(kv.list({ prefix, revision: start }));
      const state = new Map(entries.map(({ key, raw }) => [key, raw.json]));
      const states = new Map([[start, new Map(state)]]);
      for await (const event of kv.watch({ prefix, revision: start })) {
        if (event.revision === end) break;
        if (event.type === "put") state.set(event.entry.key, event.entry.raw.json);
        else if (event.type === "delete") state.delete(event.key);
        states.set(event.revision, new Map(state));
      }
      return states;
    });
  }

  #pause(): Promise<void> {
    return this.#job.site.world.sleep(this.#job.prng.logUniform(1, 200));
  }

  #retry<T>(work: (kv: Client) => Promise<T>): Promise<T> {
    return this.#job.retry("the judge", () => this.#job.operator.command(work));
  }
}

function judge({ goal, result }: Outcome, states: ReadonlyMap<number, State>): void {
  if (typeof result === "string") return;
  const wanted = new Map(goal.source.entries.map(({ key, raw }) => [key, raw.json]));
  const { skipped, extra, extraSkipped } = result.last;
  const named = new Set([...skipped.map(({ key }) => key), ...extra, ...extraSkipped]);
  const isEqual = (state: State) =>
    [...wanted.keys(), ...state.keys()].every((key) =>
      state.get(key) === wanted.get(key) || named.has(key)
    );
  for (const key of named) assert(!wanted.has(key), key);
  if (goal.mayDelete) assertEquals(extra, []);
  // The state at its last write, and all later ones.
  const since = Math.max(...states.keys().filter((revision) => revision <= result.until));
  const later = [...states].filter(([revision]) => revision >= since);
  assert(later.some(([, state]) => isEqual(state)), `${goal.source.prefix} was never equal`);
}

async function endsOf(seed: number): Promise<string[]> {
  const ends: string[] = [];
  await withThreeNodes(async (_, { operator }) => {
    for (let at = 0; at < ROUNDS; at++) {
      ends.push(...await operator.carryOut("sync", (job) => new Round(job, `p${at}/`).run()));
    }
  }, { seed, historyRevisions: null, snapshotLogBytes: 200_000 });
  return ends;
}

Deno.test(
  "a sync that succeeds despite concurrent writers has made the prefix equal to its source",
  heavy,
  async () => {
    assert((await endsOf(1)).includes("ok"));
  },
);

Deno.test(
  "[system] across many seeds with conflicts and interrupts, every successful sync made the prefix equal to its source",
  needs(BEFORE_RELEASE),
  async (t) => {
    const ends: string[] = [];
    for (let seed = 2; seed <= 12; seed++) {
      await t.step(`seed ${seed}`, async () => void ends.push(...await endsOf(seed)));
    }
    for (const end of ["ok", "precondition_failed", "incomplete", "interrupted"]) {
      assertGreater(ends.filter((each) => each === end).length, 0, end);
    }
  },
);
