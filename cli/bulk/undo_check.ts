// Finds out whether a command that changes many keys can be undone by a rollback, which needs the
// old values to stay in the history. It predicts this before the writes, and checks it afterwards.

import { type Client, KvError } from "@raftkv/client";
import { describeAge, type NodeAnswer } from "@raftkv/core/api";
import {
  isMuchHistoryLost,
  PlannedWritesFootprint,
  predictRetentionEffect,
  type RetentionEffect,
  REVISION_LIMIT_SLACK_FACTOR,
  wouldExhaustQuota,
} from "@raftkv/core/kv";
import type { Invocation } from "../command.ts";

/** The fields of a command's JSON result that say whether it can be undone. */
export interface UndoResultFields {
  /** Whether a rollback can undo the change; null if that is uncertain. */
  readonly undoable: boolean | null;
  /** Present if the history has kept the change, but lost many of its earlier revisions. */
  readonly historyShortened?: true;
}

/** The longest wait for the end of a compaction. */
const COMPACTION_WAIT_MS_MAX = 10_000;
const POLL_MS = 100;
/** An undo is reported as certain only if the history's age limit leaves at least this long for it. */
const UNDO_WINDOW_MS_MIN = 30_000;

const HISTORY_LOSS_WARNINGS = {
  lost: "the history cannot keep this change, so that no rollback can undo it or reach an " +
    "earlier state",
  shortened: "the history has no room for this change beside its earlier revisions: " +
    "many of those will be compacted, and perhaps this change too",
} as const;

/**
 * Predicts and then verifies whether a rollback can undo one command's bulk change. It also
 * predicts failures from permissions and the quota.
 */
export class UndoCheck {
  readonly #invocation: Invocation;
  readonly #client: Client;
  /** The node's description from before the first write; null if the node refused that request. */
  readonly #before: NodeAnswer | null;
  readonly #startedMs = performance.now();
  #expectedEffect: RetentionEffect = "kept";
  /** The reason why an undo is uncertain. */
  #uncertaintyReason = "the cluster does not say whether this change stays in its history";
  #watching: Promise<void> | null = null;
  #watchedMs = performance.now();

  private constructor(invocation: Invocation, client: Client, before: NodeAnswer | null) {
    this.#invocation = invocation;
    this.#client = client;
    this.#before = before;
  }

  /** Reads the state of the history. To be called before the first write. */
  static async begin(invocation: Invocation, client: Client): Promise<UndoCheck> {
    return new UndoCheck(
      invocation,
      client,
      await client.describeNode().catch(catchPermanentRefusalAsNull),
    );
  }

  /**
   * Returns the first key that the token may not write; null if there is none, or the permissions
   * are unknown.
   */
  forbiddenAmong(keys: Iterable<string>): string | null {
    const prefixes = this.#before?.permissions.write ?? [""];
    for (const key of keys) if (!prefixes.some((prefix) => key.startsWith(prefix))) return key;
    return null;
  }

  /** Whether the store would be full after a change; false if that is not known. */
  fillsStore(change: PlannedWritesFootprint | null): boolean {
    const memory = this.#before?.history?.memory;
    return memory !== undefined && change !== null && wouldExhaustQuota(memory, change);
  }

  /**
   * Whether a change will certainly grow the store beyond its quota. The store counts as full a
   * little below the quota, and that margin covers the error in the estimate `change`.
   */
  exceedsQuota(change: PlannedWritesFootprint | null): boolean {
    const memory = this.#before?.history?.memory;
    if (memory === undefined || change === null || change.liveBytes <= 0) return false;
    return memory.usedBytes - memory.historyBytes + change.liveBytes > memory.quotaBytes;
  }

  /** Returns a warning if a change would fill the store; null otherwise. */
  quotaWarning(change: PlannedWritesFootprint | null): string | null {
    return this.fillsStore(change)
      ? "this would fill the store's quota, and a full store refuses writes"
      : null;
  }

  /** Whether the history is expected to lose revisions. */
  get expectsLoss(): boolean {
    return this.#expectedEffect !== "kept";
  }

  /**
   * Whether `revision` is expected to remain in the history after `change`. Call
   * `predictHistoryLoss` first.
   */
  expectsToKeep(revision: number, change: PlannedWritesFootprint | null): boolean {
    const before = this.#before;
    if (before?.history === undefined || change === null) return true;
    const end = before.revision + change.revisions;
    const { revisionsMax } = before.history.retention;
    return !this.expectsLoss && (end - revision <= revisionsMax ||
      end - before.compactRevision <= revisionsMax * REVISION_LIMIT_SLACK_FACTOR);
  }

  /**
   * Predicts whether the history will keep the change and its own earlier revisions. Returns a
   * warning for the user if not, and otherwise null.
   *
   * @param change The estimated size of the change; null if it is unknown; `compacts` if the
   * command itself compacts the history.
   */
  async predictHistoryLoss(
    change: PlannedWritesFootprint | "compacts" | null,
  ): Promise<string | null> {
    const before = this.#before;
    if (before === null || change === null) return null;
    // A new store is at revision 1.
    this.#expectedEffect = change !== "compacts"
      ? predictHistoryEffect(before, change)
      : before.revision > 1
      ? "lost"
      : "kept";
    return this.#expectedEffect === "kept"
      ? null
      : `${HISTORY_LOSS_WARNINGS[this.#expectedEffect]}; ${await this.#backup()}`;
  }

  /**
   * Polls the history while a change of unknown size is being written, and warns once if the
   * history starts to lose revisions.
   */
  onProgress(): void {
    const isDue = performance.now() - this.#watchedMs >= POLL_MS && this.#watching === null;
    if (!isDue || this.expectsLoss || this.#before?.history === undefined) return;
    // Errors can be ignored here: `conclude` checks again, and reports a failure to write the note.
    this.#watching = this.#watch().catch(() => {}).finally(() => {
      this.#watching = null;
      this.#watchedMs = performance.now();
    });
  }

  async #watch(): Promise<void> {
    const node = await this.#client.describeNode();
    if (
      predictHistoryEffect(node, new PlannedWritesFootprint()) === "kept" &&
      !this.#isShortenedAt(node)
    ) {
      return;
    }
    this.#expectedEffect = "shortened";
    await this.#invocation.output.note(
      `${HISTORY_LOSS_WARNINGS.shortened}; ${await this.#backup()}`,
    );
  }

  /**
   * Waits a limited time for the end of any compaction caused by the change, and reports whether a
   * rollback can still undo the change. A failed request does not make it throw, because the change
   * is already applied.
   *
   * @param revisions `to` is the last revision before the change, and `until` is the last revision
   * of the change. They default to the store's revision at `begin`, and to its current revision.
   */
  async conclude(
    revisions: { readonly to?: number; readonly until?: number } = {},
  ): Promise<UndoResultFields> {
    await this.#watching;
    const before = this.#before;
    if (this.#expectedEffect === "lost") return { undoable: false };
    if (before === null) return { undoable: null };
    const { to = before.revision, until } = revisions;
    const node = await this.#settled(to, until).catch(catchKvErrorAsNull);
    if (node === null) return { undoable: null };
    const { output } = this.#invocation;
    if (node.compactRevision > to) {
      await output.note(
        `the history has not kept this change, so that no rollback can undo it; only a backup of ` +
          `revision ${to} or earlier has the old values; ${await this.#backup()}`,
      );
      return { undoable: false };
    }
    const undoable = this.#isCertainAt(node) || null;
    if (!this.#isShortenedAt(node)) return { undoable };
    const backup = this.expectsLoss ? "" : `; ${await this.#backup()}`;
    await output.note(`the history now begins at revision ${node.compactRevision}${backup}`);
    return { undoable, historyShortened: true };
  }

  /**
   * Prints the command line that undoes the change, with either its time limit or the reason why it
   * may fail.
   */
  async offer(
    { undoable }: UndoResultFields,
    { line, isAtomic }: { readonly line: string; readonly isAtomic: boolean },
  ): Promise<void> {
    const kind = `the undo is ${isAtomic ? "atomic" : "not atomic"}`;
    await this.#invocation.output.note(
      undoable
        ? `${kind}, and works for up to ${describeAge(this.historyMsMax!)}; to undo this: ${line}`
        : `${kind}, and ${this.#uncertaintyReason}; a rollback may fail: ${line}`,
    );
  }

  /** The longest time for which the history keeps a change; undefined if the node does not tell. */
  get historyMsMax(): number | undefined {
    return this.#before?.history?.retention.ageMsMax;
  }

  /**
   * Returns the node's description once the node has applied the change and compacted its history;
   * null if that takes too long.
   */
  async #settled(to: number, given: number | undefined): Promise<NodeAnswer | null> {
    const client = this.#client;
    if (this.#before?.history === undefined) return await client.describeNode();
    const until = given ?? (await client.revisionAt({})).revision;
    for (const endMs = performance.now() + COMPACTION_WAIT_MS_MAX; performance.now() < endMs;) {
      const node = await client.describeNode();
      const isSettled = node.revision >= until && node.history?.isOverLimit !== true;
      if (isSettled || node.compactRevision > to) return node;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    this.#uncertaintyReason = "the history is still being compacted";
    return null;
  }

  #isCertainAt({ history }: NodeAnswer): boolean {
    if (history === undefined || this.#before?.history === undefined) return false;
    if (this.#before.history.memory.level === "full") {
      this.#uncertaintyReason = "the store was full, so the old values may no longer fit";
    } else if (
      performance.now() - this.#startedMs + UNDO_WINDOW_MS_MIN > history.retention.ageMsMax
    ) {
      this.#uncertaintyReason = "this change will soon be old enough to be compacted";
    } else return true;
    return false;
  }

  #isShortenedAt(node: NodeAnswer): boolean {
    const { revision, compactRevision } = this.#before!;
    return node.compactRevision > compactRevision &&
      isMuchHistoryLost(revision - node.compactRevision, revision - compactRevision);
  }

  async #backup(): Promise<string> {
    const last = (await this.#client.status().catch(catchKvErrorAsNull))?.backups?.last ?? null;
    const save = "raftkv snapshot save FILE saves one";
    return last === null
      ? `no scheduled backup is known: ${save}`
      : `the newest backup is on ${last.nodeId}, of revision ${last.revision} and ` +
        `${describeAge(last.ageMs)} old; ${save}`;
  }
}

function predictHistoryEffect(
  { history, revision, compactRevision }: NodeAnswer,
  change: PlannedWritesFootprint,
): RetentionEffect {
  if (history === undefined) return "kept";
  return predictRetentionEffect({ ...history, revisions: revision - compactRevision }, change);
}

/**
 * A `catch` handler that turns a permanent refusal into null, as when the token lacks the
 * permission. It rethrows other errors.
 */
export function catchPermanentRefusalAsNull(error: unknown): null {
  if (error instanceof KvError && !error.retryable && error.code !== "timeout") return null;
  throw error;
}

/** A `catch` handler that turns any `KvError` into null, and rethrows other errors. */
export function catchKvErrorAsNull(error: unknown): null {
  if (error instanceof KvError) return null;
  throw error;
}
