// The model store: a second, simple implementation of the key-value state machine. It follows the
// documentation, and has none of the real store's optimizations: it keeps a map of records, and a
// list of the changes of each revision. Names in this folder call it "model" or "reference".
//
// The simulator (through `replay.ts`) and the tests of the state machine and of the HTTP API give
// the same commands to both stores, and compare the results. The two share types, constants and
// small helpers but no logic of the state machine, so that a bug in one shows as a difference.
//
// Keys expire in two ways. A lease expires by log time, which `model_clock.ts` derives from the
// timestamps of the entries. A deadline is an absolute date, which an atomic write of Deno KV sets
// and a `set_time` command enforces. The model keeps each deadline as a lease with a
// `deadlineRevision`.
//
// The model enforces the limits of one command and of one lease. It omits the limits on the numbers
// of cached responses, roles and tokens, so do not use it for a history that reaches those.

import { LIMITS, unreachable } from "@raftkv/core";
import {
  ANONYMOUS,
  type AtomicWriteRequest,
  type Author,
  type AuthToken,
  type Command,
  type CommandResult,
  type EtcdCommand,
  type EtcdLeaseGrantCommand,
  isLeaderCommand,
  type Key,
  type KeyRange,
  type KvRecord,
  type LeaderCommand,
  type LeaseCommand,
  type Operation,
  type SetTimeCommand,
  STATE_VERSIONS,
  type TxnRequest,
} from "@raftkv/core/kv";
import type { AuditRecord, JournalEntry } from "./journal.ts";
import { isWithin } from "./kv_operation.ts";
import { computeMutationEffects } from "./model_atomic_write.ts";
import { ModelAuth } from "./model_auth.ts";
import { ModelClock } from "./model_clock.ts";
import { ModelTransactionDraft, type ReferenceLease } from "./model_draft.ts";
import { EtcdDraft } from "./model_etcd.ts";
import {
  compactionResult,
  type ReferenceChange,
  type ReferenceExpiry,
  refusalResult,
} from "./model_results.ts";
import { ModelResponseCache } from "./reference_memory.ts";
import { isRelationTrue } from "./key_model.ts";

/** Once an entry has expired this many leases and keys, it leaves the rest to later entries. */
const EXPIRIES_PER_ENTRY_MAX = 1_024;

/**
 * An entry for the model to apply. `result` is the real store's result, if known. The model uses it
 * only to learn that the real store has evicted a session for lack of memory.
 */
type ModelEntry =
  & Pick<JournalEntry, "index" | "term" | "timeMs" | "caller" | "command">
  & Partial<Pick<JournalEntry, "result">>;

/** The model store. Call `apply` with each entry, in log order. */
export class ModelStore {
  /** The store's revision. */
  revision = 1;
  /** The oldest revision that can still be read; 0 if nothing was compacted. */
  compactRevision = 0;
  /** The log index of the last applied entry. */
  index = 0;
  /** The highest lease id that the store has assigned. Ids that clients chose do not count. */
  leaseLast = 0;
  /** The current record of each key. */
  readonly records: Map<Key, KvRecord> = new Map();
  /** The leases and deadlines that have not ended, by id. */
  readonly leases: Map<number, ReferenceLease> = new Map();
  /** The changes of each revision, sorted by key. A compaction does not remove them. */
  readonly changes: Map<number, readonly ReferenceChange[]> = new Map();
  /** The leases that have expired so far. */
  readonly expiries: ReferenceExpiry[] = [];
  /** Settings, roles and tokens. */
  readonly auth: ModelAuth = new ModelAuth();
  /**
   * For each key, the caller that wrote it last. It covers only writes made while the audit was on.
   */
  readonly authors: Map<Key, Author> = new Map();
  /** The audit record of the last applied entry; null if the audit was off. */
  audit: AuditRecord | null = null;
  /** The store's clock, which is derived from the timestamps of the log entries. */
  readonly clock: ModelClock = new ModelClock();
  /**
   * The deadlines that have passed, each with the index of the entry at which it passed. Keys that
   * expired together in one revision have one item.
   */
  readonly passedDeadlines: (ReferenceLease & { readonly index: number })[] = [];
  readonly #versions = new Map<Key, { readonly revision: number; record: KvRecord | null }[]>();
  readonly #memory = new ModelResponseCache();
  #version = STATE_VERSIONS.first;
  #etcdCompaction = 0;

  /** The first revision that etcd's clients may read. */
  get etcdCompactRevision(): number {
    return Math.max(this.compactRevision, this.#etcdCompaction);
  }

  get #hasDeadlines(): boolean {
    return this.#version >= STATE_VERSIONS.deadlines;
  }

  /**
   * The time by which leases expire, in milliseconds. It is derived from the entries' timestamps.
   */
  get nowMs(): number {
    return this.clock.nowMs;
  }

  /**
   * The date against which the expiry of tokens is tested. From `STATE_VERSIONS.deadlines` on, it
   * is 0, so that no token expires, until a `set_time` command has supplied the date.
   */
  get #tokenDateMs(): number {
    return this.#hasDeadlines && !this.clock.isSet ? 0 : this.clock.dateMs;
  }

  /**
   * Applies an entry, and returns the result of its command. The model first advances its clock and
   * expires leases, then checks the caller's permissions, and then executes the command.
   */
  apply(entry: ModelEntry): CommandResult {
    const { index, term, timeMs, command, caller = ANONYMOUS } = entry;
    const { auth, revision: first } = this;
    const wasAudited = auth.isAudited;
    this.index = index;
    this.clock.advance(term, timeMs);
    this.#expire(index);
    const expired = command.kind === "set_time" ? Infinity : this.revision;
    const { credential, address, requestId } = caller;
    const token = auth.tokenOf(credential, this.#tokenDateMs);
    const author = { timeMs: this.clock.dateMs, token: token?.name ?? "", address, requestId };
    const result = this.#denialOf(command, token) ?? this.#executeOnce(entry, credential);
    this.audit = wasAudited || auth.isAudited
      ? this.#recordAudit(author, { first, expired })
      : null;
    if (!auth.isAudited) this.authors.clear();
    return result;
  }

  /**
   * Applies a command as the next entry of a log with one term, `passedMs` after the last entry.
   */
  applyNext(command: Command, passedMs = 0): CommandResult {
    return this.apply({ index: this.index + 1, term: 1, timeMs: this.nowMs + passedMs, command });
  }

  /** Returns the keys that are attached to a lease. */
  keysOf(id: number): Key[] {
    const keys: Key[] = [];
    for (const { key, lease } of this.records.values()) if (lease === id) keys.push(key);
    return keys;
  }

  /** Returns the record of `key` at a revision, even at a compacted one; null if there was none. */
  get(key: Key, revision: number = this.revision): KvRecord | null {
    return this.#versions.get(key)?.findLast((each) => each.revision <= revision)?.record ?? null;
  }

  /** Returns the records of a range at a revision, sorted by key. */
  range(range: KeyRange, revision: number = this.revision): KvRecord[] {
    return [...this.#versions.keys()]
      .filter((key) => isWithin(range, key))
      .sort()
      .map((key) => this.get(key, revision))
      .filter((record) => record !== null);
  }

  #expire(index: number): void {
    const due = [...this.leases.values()]
      .filter((lease) => lease.deadlineRevision === undefined && lease.expiresMs <= this.nowMs)
      .sort((a, b) => a.expiresMs - b.expiresMs || a.id - b.id);
    let count = 0;
    for (const { id, expiresMs, sinceIndex, ttlMs } of due) {
      if (count >= EXPIRIES_PER_ENTRY_MAX) return;
      this.expiries.push({ lease: id, index, leftMs: expiresMs - this.nowMs, sinceIndex, ttlMs });
      count += 1 + this.#endLeases([id]);
    }
  }

  /**
   * Deletes the keys whose deadline is at or before `timeMs`, and that were written at or before
   * `revision`. Keys of one write with the same deadline are deleted in one revision.
   */
  #passDeadlines({ timeMs, revision }: SetTimeCommand): void {
    const due = [...this.leases.values()]
      .filter((lease) =>
        (lease.deadlineRevision ?? Infinity) <= revision && lease.expiresMs <= timeMs
      )
      .sort((a, b) => a.expiresMs - b.expiresMs || a.id - b.id);
    let count = 0;
    for (
      const group of Map.groupBy(due, (each) => `${each.sinceIndex} ${each.expiresMs}`).values()
    ) {
      if (count >= EXPIRIES_PER_ENTRY_MAX) return;
      this.passedDeadlines.push({ ...group[0]!, index: this.index });
      count += group.length + this.#endLeases(group.map(({ id }) => id));
    }
  }

  #denialOf(command: Command, token: AuthToken | undefined): CommandResult | null {
    if (!this.auth.isEnabled || isLeaderCommand(command)) return null;
    if (token === undefined) return refusalResult("unauthenticated");
    const grants = this.auth.grantsOf(token, (lease) => this.keysOf(lease));
    return grants.allow(command) ? null : refusalResult("permission_denied");
  }

  /**
   * Updates `authors`, and returns the audit record of the revisions after `first`. A deletion in a
   * revision up to `expired` counts as an expiry, and a later one as the work of the command.
   */
  #recordAudit(
    author: Author,
    { first, expired }: { readonly first: number; readonly expired: number },
  ): AuditRecord {
    const changed = { put: [] as Key[], deleted: [] as Key[], expired: [] as Key[] };
    for (let revision = first + 1; revision <= this.revision; revision++) {
      for (const { key, record } of this.changes.get(revision) ?? []) {
        if (record === null) this.authors.delete(key);
        else this.authors.set(key, author);
        changed[record !== null ? "put" : revision > expired ? "deleted" : "expired"].push(key);
      }
    }
    return { author, changed };
  }

  /** Executes a command, unless its session or idempotency key shows that it is a retry. */
  #executeOnce({ command, result }: ModelEntry, credential: string): CommandResult {
    const once = "once" in command ? command.once : undefined;
    if (once === undefined) return this.#execute(command);
    const request = { command, owner: this.auth.isEnabled ? credential : null, atMs: this.nowMs };
    const earlier = this.#memory.recall(once, request);
    // The model cannot predict evictions, so it follows the real store wherever one is allowed.
    const reason = result?.kind === "refused" ? result.reason : null;
    const mayBeDropped = "session" in once
      ? reason === "session_expired" && this.#memory.mayHaveDropped
      : reason === "response_dropped" && this.#version >= STATE_VERSIONS.safeRetries &&
        this.#memory.mayHaveDroppedResponse(once.idempotencyKey);
    if (mayBeDropped) return result!;
    const isRecognized = reason === "idempotency_key_reused" || "replayed" in (result ?? {});
    const isForgotten = !isRecognized && "idempotencyKey" in once &&
      this.#memory.mayHaveForgotten(once.idempotencyKey);
    if (earlier !== null && !isForgotten) return earlier;
    const answer = this.#execute(command);
    // A `compacted` refusal is not cached: compaction is permanent, so a retry is refused again
    // anyway. Every other result is cached.
    const isLasting = answer.kind !== "refused" || answer.reason !== "compacted";
    if (isLasting) this.#memory.remember(once, { ...request, answer }, this.#version);
    return answer;
  }

  #execute(command: Command): CommandResult {
    if (isLeaderCommand(command)) {
      this.#maintain(command);
      return { kind: "maintained", revision: this.revision };
    }
    const { index, revision } = this;
    switch (command.kind) {
      case "commit":
        return this.#commit(command);
      case "open_session":
        this.#memory.open(index, this.nowMs);
        return { kind: "session_opened", session: index, revision };
      case "compact":
        return this.#compact(command.revision);
      case "auth": {
        const refusal = this.auth.apply(command.change, this.#tokenDateMs);
        return refusal === null ? this.#commit({ operations: [] }) : refusalResult(refusal);
      }
      case "atomic_write":
        return this.#write(command);
      case "etcd_txn":
      case "etcd_lease_grant":
      case "etcd_compact":
      case "raise_revision":
        return this.#version < STATE_VERSIONS.etcd
          ? refusalResult("malformed")
          : this.#etcd(command);
      default:
        return this.#carryOutLease(command);
    }
  }

  #maintain(command: LeaderCommand): void {
    switch (command.kind) {
      case "maintain":
        return void this.#compact(command.compactRevision);
      case "set_version":
        this.#version = Math.max(this.#version, command.version);
        return;
      case "set_time":
        this.clock.set(command.timeMs);
        return this.#passDeadlines(command);
      case "set_quotas":
        return command.quotas.forEach(({ bytes }) => this.#memory.onQuota(bytes));
      case "set_store_id":
        return;
      default:
        unreachable(command);
    }
  }

  #commit(command: TxnRequest): CommandResult {
    const draft = new ModelTransactionDraft(this);
    const outcome = draft.carryOut(command);
    if (typeof outcome === "string") return { kind: "refused", reason: outcome };
    this.leaseLast = draft.leaseLast;
    for (const lease of draft.granted) this.leases.set(lease.id, lease);
    this.#commitWrites(draft.written);
    const { succeeded, results } = outcome;
    return { kind: "committed", revision: this.revision, succeeded, results };
  }

  #etcd(command: EtcdCommand): CommandResult {
    if (command.kind === "etcd_lease_grant") return this.#carryOutLease(command);
    if (command.kind === "etcd_txn") {
      const draft = new EtcdDraft(this);
      const outcome = draft.execute(command);
      if (typeof outcome === "string") return refusalResult(outcome);
      if (draft.written.size > 0) this.#commitWrites(draft.written);
      return { ...outcome, kind: "committed", revision: this.revision };
    }
    const { revision: target } = command;
    if (command.kind === "raise_revision") {
      if (target > this.revision) this.revision = this.compactRevision = target;
      return { kind: "compacted", compactRevision: this.compactRevision, revision: this.revision };
    }
    // etcd accepts a compaction to revision 0 in a store that was never compacted, hence the -1.
    const result = compactionResult(target, [this.etcdCompactRevision || -1, this.revision]);
    if (result.kind === "compacted") {
      [this.compactRevision, this.#etcdCompaction] = [Math.max(0, target - 1), target];
    }
    return result;
  }

  /** Executes an atomic write of Deno KV. If one of its checks fails, it creates no revision. */
  #write({ checks, mutations }: AtomicWriteRequest): CommandResult {
    const results = checks.map(({ key, relation, revision }) => {
      const succeeded = isRelationTrue(this.records.get(key)?.modRevision ?? 0, relation, revision);
      return { kind: "commit", succeeded, results: [] } as const;
    });
    if (results.some(({ succeeded }) => !succeeded)) {
      return { kind: "committed", revision: this.revision, succeeded: false, results };
    }
    const effect = computeMutationEffects(mutations, this);
    if (typeof effect === "string") return refusalResult(effect);
    const operations = [...effect].map(([key, written]): Operation => {
      if (written === null) return { kind: "delete", key };
      const { expireAtMs, ...value } = written;
      const ttlMs = Math.max(1, Math.min(expireAtMs - this.clock.dateMs, LIMITS.leaseTtlMsMax));
      return { kind: "put", key, ...value, ...expireAtMs === 0 ? {} : { ttlMs } };
    });
    this.#commit({ operations });
    for (const [key, written] of this.#hasDeadlines ? effect : []) {
      const lease = this.leases.get(this.records.get(key)?.lease ?? 0);
      if (lease === undefined) continue;
      const deadline = { expiresMs: written!.expireAtMs, deadlineRevision: this.revision };
      this.leases.set(lease.id, { ...lease, ...deadline });
    }
    return { kind: "committed", revision: this.revision, succeeded: true, results: [] };
  }

  /** Commits the writes of a transaction as the next revision. */
  #commitWrites(written: ReadonlyMap<Key, KvRecord | null>): void {
    this.revision++;
    const left = [...written].map(([key, record]) => {
      const lease = this.records.get(key)?.lease;
      return lease === record?.lease ? undefined : lease;
    });
    this.#change(written);
    for (const id of left) {
      // A lease that was created for one key ends when that key is deleted or changes its lease.
      if (id !== undefined && this.leases.get(id)?.isPrivate === true) this.leases.delete(id);
    }
  }

  /** Stores the writes under the current revision, which the caller has already incremented. */
  #change(written: ReadonlyMap<Key, KvRecord | null>): void {
    const changes: ReferenceChange[] = [];
    for (const key of [...written.keys()].sort()) {
      const record = written.get(key) ?? null;
      changes.push({ key, record, before: this.records.get(key) ?? null });
      if (record === null) this.records.delete(key);
      else this.records.set(key, record);
      const versions = this.#versions.get(key) ?? [];
      versions.push({ revision: this.revision, record });
      this.#versions.set(key, versions);
    }
    this.changes.set(this.revision, changes);
  }

  #compact(target: number): CommandResult {
    const result = compactionResult(target, [this.compactRevision, this.revision]);
    if (result.kind === "compacted") this.compactRevision = target;
    return result;
  }

  #carryOutLease(command: LeaseCommand | EtcdLeaseGrantCommand): CommandResult {
    const { index: sinceIndex } = this;
    if ("ttlMs" in command) {
      if (this.leases.has(command.lease)) return refusalResult("lease_exists");
      const { ttlMs } = command;
      let lease = command.lease;
      if (lease === 0) {
        do this.leaseLast++; while (this.leases.has(this.leaseLast));
        lease = this.leaseLast;
      }
      const expiresMs = this.nowMs + ttlMs;
      const alias = "alias" in command ? command.alias : undefined;
      this.leases.set(lease, { id: lease, ttlMs, expiresMs, sinceIndex, isPrivate: false, alias });
      return { kind: "lease_granted", lease, ttlMs, revision: this.revision };
    }
    const known = this.leases.get(command.lease);
    if (known === undefined) return refusalResult("lease_not_found");
    const { id: lease, ttlMs, isPrivate, alias } = known;
    if (command.kind === "lease_revoke") {
      const deleted = this.#endLeases([lease]);
      return { kind: "lease_revoked", lease, deleted, revision: this.revision };
    }
    const expiresMs = this.nowMs + ttlMs;
    this.leases.set(lease, { id: lease, ttlMs, expiresMs, sinceIndex, isPrivate, alias });
    return { kind: "lease_renewed", lease, ttlMs, revision: this.revision };
  }

  /**
   * Ends leases, and deletes their keys in one new revision. Leases without keys create no
   * revision. Returns the number of deleted keys.
   */
  #endLeases(ids: readonly number[]): number {
    const keys = ids.flatMap((id) => this.keysOf(id));
    for (const id of ids) this.leases.delete(id);
    if (keys.length === 0) return 0;
    this.revision++;
    this.#change(new Map(keys.map((key) => [key, null])));
    return keys.length;
  }
}
