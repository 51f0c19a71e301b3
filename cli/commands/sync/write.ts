// Carries out the plan of a sync. It returns only if the prefix was equal to the source at one revision,
// apart from the keys that the sync leaves alone. Either the comparisons of a transaction prove that, or
// the history of the prefix, or a new plan after the last write.

import {
  type Client,
  type Compare,
  KvError,
  put,
  remove,
  type RollbackChange,
  when,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import { Batch, batchesOf, ROLLBACK_BATCH_LIMITS } from "@raftkv/client/bulk";
import { LIMITS } from "@raftkv/core";
import { type BulkControls, runInterruptible } from "../../bulk/interruptible.ts";
import { catchKvErrorAsNull } from "../../bulk/undo_check.ts";
import type { Invocation } from "../../command.ts";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, reasonWithoutFullStop } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { printableKey } from "../../terminal/printable.ts";
import type { PrecheckAndWriteOrder } from "./prediction.ts";
import { planSync, type SyncPlan, TRANSACTION_LIMITS } from "./plan.ts";

/** The result of a successful sync. */
export interface SyncResult {
  /** The number of keys that the sync wrote or deleted. */
  readonly written: number;
  /**
   * The revision to which an undo goes back: the one before the transaction of an atomic plan, and
   * otherwise the one that was read just before the first write.
   */
  readonly to: number;
  /** The revision of the last write of the sync; with `hasOtherWriter`, that of the last plan. */
  readonly until: number;
  /**
   * Whether another client made planned changes first, so that an undo could revert its writes:
   * some of the changes of a non-atomic plan, or all of those of an atomic one.
   */
  readonly hasOtherWriter: boolean;
  /**
   * The most recent plan, which lists the skipped and extra keys that the sync left alone in the
   * end.
   */
  readonly last: SyncPlan;
}

/** Applies the plan of a sync, and verifies that the prefix then matches the source. */
export class SyncWriter {
  readonly #invocation: Invocation;
  readonly #client: Client;
  /** The plan that the user has seen. */
  readonly #plan: SyncPlan;
  #written = 0;

  constructor(invocation: Invocation, { client, plan }: { client: Client; plan: SyncPlan }) {
    this.#invocation = invocation;
    this.#client = client;
    this.#plan = plan;
  }

  /**
   * Writes the plan. It never overwrites a key that has changed since the plan.
   *
   * @throws {CommandFailure} if it stops early, or another writer keeps the prefix from being equal
   */
  write(phases: PrecheckAndWriteOrder["phases"]): Promise<SyncResult> {
    return this.#plan.isAtomic ? this.#writeAtOnce() : this.#writeInParts(phases);
  }

  async #writeAtOnce(): Promise<SyncResult> {
    const guarded = await this.#commitIfPrefixIsUnchanged();
    if (guarded !== null) return this.#synced(guarded, this.#plan);
    // The prefix is too large to compare, or has changed, perhaps only in keys that are left alone.
    const since = await this.#diffSince(this.#plan);
    const plan = since?.count === 0
      ? { ...this.#plan, revision: since.revision }
      : await this.#planAgain(this.#plan.changes);
    if (plan.changes.length === 0) return this.#synced(plan.revision, plan);
    const revision = await this.#commit(plan.changes, await this.#comparesOfKeys(plan));
    if (revision === null) throw this.#conflict(null);
    // Each of its own changes is one difference, so an equal count leaves none for another writer.
    const wasAlone = (await this.#diffSince(plan, revision))?.count === plan.changes.length;
    return this.#synced(revision, wasAlone ? plan : await this.#planAgain([]));
  }

  /**
   * Asks a node how many keys differ between the plan's revision and `revision`, by default the
   * current one, without listing the prefix. Returns null if the request fails.
   */
  #diffSince({ source: { prefix }, revision: from }: SyncPlan, revision?: number) {
    return this.#client.diff({ prefix, from, revision, limit: 1 }).catch(catchKvErrorAsNull);
  }

  async #writeInParts(phases: PrecheckAndWriteOrder["phases"]): Promise<SyncResult> {
    const { source: { prefix }, changes: { length: total } } = this.#plan;
    // The undo must not reach back to what others wrote while a person read the plan.
    const { revision: to } = await this.#client.listKeys({ prefix, limit: 1 });
    const end = await runInterruptible(this.#invocation, {
      name: "sync",
      total,
      advice: `run it again, or roll back to revision ${to}`,
      work: (options) => this.#writeRounds(phases.flatMap(splitIntoWriteRounds), options),
    });
    if (end instanceof CommandFailure) throw end;
    const last = await this.#planAgain([]);
    const written = this.#written;
    const hasOtherWriter = written < total;
    return { written, to, until: hasOtherWriter ? last.revision : end, hasOtherWriter, last };
  }

  /**
   * Writes the changes round by round, and returns the revision of the last write. It returns a
   * failure instead if a new plan finds a conflict, or cannot be made after keys were written.
   */
  async #writeRounds(
    rounds: readonly (readonly RollbackChange[])[],
    { signal, onProgress }: BulkControls,
  ): Promise<number | CommandFailure> {
    let { revision } = this.#plan;
    let done = 0;
    /** The keys that still need a write; null until a concurrent write has caused a new plan. */
    let open: ReadonlySet<string> | null = null;
    try {
      for (const [at, round] of rounds.entries()) {
        const changes = round.filter(({ key }) => open?.has(key) ?? true);
        const result = await this.#client.applyRollback(
          { revision, until: revision, changes, skipped: [] },
          { signal, onProgress: (keys) => onProgress(done + keys) },
        );
        this.#written += result.restored;
        revision = result.revision;
        onProgress(done += round.length);
        if (result.skipped.length === 0) continue;
        const { changes: left } = await this.#planAgain(rounds.slice(at + 1).flat());
        open = new Set(left.map(({ key }) => key));
      }
      return revision;
    } catch (error) {
      if (error instanceof CommandFailure) return error;
      // Once another client has written a planned key, advise no rollback, which would revert that
      // write too.
      const message = `${reasonWithoutFullStop(error)}; run it again`;
      throw this.#written < done ? new CommandFailure(message, { code: "incomplete" }) : error;
    }
  }

  #synced(revision: number, last: SyncPlan): SyncResult {
    const written = this.#written;
    return { written, to: revision - 1, until: revision, hasOtherWriter: written === 0, last };
  }

  /**
   * Commits all changes in one transaction, on condition that nothing below the prefix has changed
   * since the plan. Returns the revision; null if the prefix has changed or is too large to
   * compare, or the plan's revision is compacted.
   */
  async #commitIfPrefixIsUnchanged(): Promise<number | null> {
    const { source: { prefix }, revision, changes } = this.#plan;
    try {
      const count = await this.#client.count({ prefix, revision });
      // Each of the two comparisons reads all keys. The first finds a put, and the second a deletion.
      if (2 * count > LIMITS.commitRangeKeysMax) return null;
      return await this.#commit(changes, [
        whenEvery({ prefix }).modRevision("<", revision + 1),
        whenCount({ prefix }).is("=", count),
      ]);
    } catch (error) {
      if (error instanceof KvError && PREFIX_COMPARISON_ERROR_CODES.includes(error.code)) {
        return null;
      }
      throw error;
    }
  }

  /**
   * Returns a transaction condition for each key to change, and for as many unchanged keys of the
   * source as fit.
   */
  async #comparesOfKeys({ source, changes, skipped, revision }: SyncPlan): Promise<Compare[]> {
    const transaction = new Batch(TRANSACTION_LIMITS);
    for (const change of changes) transaction.maybeAdd(change);
    const differing = new Set([...changes, ...skipped].map(({ key }) => key));
    const unchanged = source.entries.filter(({ key }) =>
      !differing.has(key) && transaction.maybeAdd({ key, past: null })
    );
    const entries = await Promise.all(
      unchanged.map(({ key }) => this.#client.get(key, { revision })),
    );
    return [
      ...changes.map(({ key, modRevision }) => when(key).modRevision("=", modRevision)),
      ...unchanged.map(({ key }, at) => when(key).isUnchanged(entries[at]!)),
    ];
  }

  /** Commits the changes in one transaction. Returns the revision; null if a comparison has failed. */
  async #commit(
    changes: readonly RollbackChange[],
    compares: readonly Compare[],
  ): Promise<number | null> {
    const { succeeded, revision } = await this.#client.txn()
      .if(...compares)
      .then(...changes.map(({ key, past }) => past === null ? remove(key) : put(key, past.raw)))
      .commit();
    if (!succeeded) return null;
    this.#written = changes.length;
    // Track the write only now: after a failed comparison, the command may still report that it had
    // no effect.
    return await this.#invocation.output.track(Promise.resolve(revision));
  }

  /**
   * Compares the prefix with the source again. Returns a plan with those of the `pending` changes
   * that are still needed, which may be none.
   *
   * @throws {CommandFailure} if any other change is needed now, or a planned one must be skipped
   */
  async #planAgain(pending: readonly RollbackChange[]): Promise<SyncPlan> {
    const { stderr } = this.#invocation.context;
    const plan = await planSync(this.#plan, { client: this.#client, stderr }).catch((error) => {
      if (this.#written === 0) throw error;
      const message =
        `${this.#summary()}, but cannot verify the result: ${reasonWithoutFullStop(error)}; ` +
        "run it again";
      throw new CommandFailure(message, { code: "incomplete", exitCode: EXIT.unknown });
    });
    // A skipped key stays skipped, even if its lease has ended since.
    const named = new Set(this.#plan.skipped.map(({ key }) => key));
    const changes = plan.changes.filter(({ key }) => !named.has(key));
    const expected = new Map(pending.map(({ key, modRevision }) => [key, modRevision]));
    const late = plan.skipped.filter(({ key }) => !named.has(key));
    const planned = new Set(this.#plan.changes.map(({ key }) => key));
    const conflict = changes.find(({ key, modRevision }) => expected.get(key) !== modRevision) ??
      late.find(({ key }) => planned.has(key));
    if (conflict !== undefined) throw this.#conflict(conflict.key);
    return { ...plan, changes, skipped: [...this.#plan.skipped, ...late] };
  }

  /**
   * Returns the error for a key that another client has changed since the plan. It advises no
   * rollback, which would also revert that client's writes.
   */
  #conflict(key: string | null): CommandFailure {
    const cause = `${key === null ? "A key" : printableKey(key)} has changed since the plan`;
    const advice = "run the command again";
    return this.#written === 0
      ? new CommandFailure(`Nothing was changed: ${cause}; ${advice}`, {
        code: "precondition_failed",
      })
      : new CommandFailure(`${this.#summary()}, but ${cause}; ${advice}`, { code: "incomplete" });
  }

  #summary(): string {
    return `The sync changed ${this.#written} of ${
      countWithNoun(this.#plan.changes.length, "key")
    }`;
  }
}

/**
 * The number of transactions between two checks for conflicts. It is small because a transaction
 * with conflicts is halved repeatedly, down to single keys.
 */
const TRANSACTIONS_PER_CONFLICT_CHECK = 8;

function splitIntoWriteRounds(phase: readonly RollbackChange[]): RollbackChange[][] {
  const limits = { itemsMax: TRANSACTIONS_PER_CONFLICT_CHECK, sizeMax: Infinity, sizeOf: () => 0 };
  return Array.from(
    batchesOf(batchesOf(phase, ROLLBACK_BATCH_LIMITS), limits),
    (round) => round.flat(),
  );
}

/** The error codes that mean that a transaction cannot compare the whole prefix. */
const PREFIX_COMPARISON_ERROR_CODES: readonly string[] = [
  "range_too_large",
  "body_too_large",
  "compacted",
];
