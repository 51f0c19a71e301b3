// What the interface answers to a request, worked out with the model of the store.

import { assert } from "@std/assert";
import type {
  Command,
  CommandResult,
  DeleteResult,
  IncrementResult,
  KvRecord,
  OperationResult,
  PutResult,
  RequestKey,
} from "@raftkv/core/kv";
import { isWithin } from "@raftkv/sim/history";
import { ModelStore } from "../../../sim/history/model_store.ts";
import type { Action, Once } from "./actions.ts";
import { txnOf, txnRequestOf, type Write, writesTwice } from "./transactions.ts";
import { boundsOf, keyJson, type Range, valueJson } from "./values.ts";

/** The response that a request must get. */
export interface Expected {
  /** The body as text, without the line feed at its end; null if it is none. */
  readonly body: string | Uint8Array | null;
  readonly status: number;
  /** The revision of the one key it is about. */
  readonly etag?: number;
  /** The revision that it reflects. */
  readonly revision: number;
  readonly isReplayed?: boolean;
}

/** A request that fails for a reason of the failure table. */
export class Failure extends Error {
  constructor(
    readonly code: string,
    readonly compactRevision?: number,
    readonly isReplayed = false,
  ) {
    super(code);
  }
}

/** Actions that are one request with one answer. */
export type Single = Exclude<Action, { readonly do: "list" | "watch" | "wait" }>;

type LeaseAction = Extract<
  Single,
  { do: "grant" | "keepAlive" | "revoke" | "timeToLive" | "leases" }
>;

/** The id of a session that nobody has opened. */
const NO_SESSION = 999_999_999;

export class ModelApi {
  readonly store = new ModelStore();
  /** The ids that the interface gave to its sessions. */
  readonly sessions: string[] = [];
  /** The ids of the same sessions in the model. */
  readonly #modelSessions: number[] = [];

  /** The answer, or the failure. */
  answer(action: Single): Expected | Failure {
    try {
      return this.#carryOut(action);
    } catch (thrown) {
      if (thrown instanceof Failure) return thrown;
      throw thrown;
    }
  }

  /** Lets time pass, which ends the leases that are due. */
  advance(ms: number): void {
    this.store.applyNext({ kind: "maintain", compactRevision: 0 }, ms);
  }

  /** The header that names a write. */
  nameOf(once: Exclude<Once, null>): string {
    if (typeof once === "string") return once;
    return `${this.sessions[once.session] ?? NO_SESSION}/${once.sequence}`;
  }

  /** Counted back from the present; from the first on. */
  revisionOf(back: number | null): number | null {
    return back === null ? null : Math.max(1, this.store.revision - back);
  }

  /**
   * Returns the records of a range at a revision, in the order of the keys.
   *
   * @throws {Failure} if the revision cannot be read
   */
  list(range: Range, revision: number): KvRecord[] {
    const { store } = this;
    if (revision > store.revision) throw new Failure("future_revision");
    if (revision < store.compactRevision) throw new Failure("compacted", store.compactRevision);
    return store.range(boundsOf(range), revision);
  }

  #carryOut(action: Single): Expected {
    const { store } = this;
    switch (action.do) {
      case "get":
        return this.#get(action);
      case "count": {
        const revision = this.revisionOf(action.back) ?? store.revision;
        return answerAt(`{"count":${this.list(action.range, revision).length}`, { revision });
      }
      case "put":
      case "delete":
      case "deleteRange":
      case "increment":
      case "txn":
        return this.#write(action);
      case "compact": {
        const revision = Math.max(1, store.revision - action.back);
        const done = this.#apply({ kind: "compact", revision, ...this.#onceOf(action) });
        return answerAt(`{"compactRevision":${revision}`, done);
      }
      case "openSession": {
        const done = this.#apply({ kind: "open_session" });
        assert(done.kind === "session_opened");
        this.#modelSessions.push(done.session);
        // Its id is the store's to choose.
        return answerAt(`{"session":"?"`, done);
      }
      default:
        return this.#lease(action);
    }
  }

  /** @throws {Failure} if the store refuses the command */
  #apply(command: Command): Exclude<CommandResult, { kind: "refused" }> {
    const result = this.store.applyNext(command);
    if (result.kind !== "refused") return result;
    const { reason, revision, replayed } = result;
    throw new Failure(reason, reason === "compacted" ? revision : undefined, replayed);
  }

  /** Returns the field by which the command of an action takes effect only once. */
  #onceOf({ once }: { readonly once: Once }): { readonly once?: RequestKey } {
    if (once === null) return {};
    if (typeof once === "string") return { once: { idempotencyKey: once } };
    return { once: { ...once, session: this.#modelSessions[once.session] ?? NO_SESSION } };
  }

  #write(action: Write): Expected {
    const txn = txnOf(action);
    // What breaks a rule by itself never comes to the store.
    if (writesTwice(txn)) throw new Failure("duplicate_key");
    const done = this.#apply({ kind: "commit", ...txnRequestOf(txn), ...this.#onceOf(action) });
    assert(done.kind === "committed");
    const { succeeded, results } = done;
    if (action.do === "txn") {
      return answerAt(`{"succeeded":${succeeded},"responses":${responsesJson(results)}`, done);
    }
    if (!succeeded) throw new Failure("precondition_failed", undefined, done.replayed);
    const [result] = results;
    switch (action.do) {
      case "put": {
        assert(result?.kind === "put");
        const json = `{"key":${JSON.stringify(action.key)},${putJson(result)}`;
        return { ...answerAt(json, done), etag: result.modRevision };
      }
      case "delete": {
        assert(result?.kind === "delete");
        const { deleted, prevKvs } = result;
        const was = action.prevKv ? `,"prevKv":${itemOrNull(prevKvs![0] ?? null)}` : "";
        return answerAt(`{"key":${JSON.stringify(action.key)},"deleted":${deleted}${was}`, done);
      }
      case "deleteRange":
        assert(result?.kind === "delete");
        return answerAt(`{${deletedJson(result)}`, done);
      case "increment": {
        assert(result?.kind === "increment");
        const { key } = action.operation;
        return answerAt(`{"key":${JSON.stringify(key)},${incrementedJson(result)}`, done);
      }
    }
  }

  #lease(action: LeaseAction): Expected {
    const { store } = this;
    const now = { revision: store.revision };
    switch (action.do) {
      case "grant": {
        const [lease, ttlMs] = [action.lease ?? 0, action.ttl * 1_000];
        return leaseAnswer(
          this.#apply({ kind: "lease_grant", lease, ttlMs, ...this.#onceOf(action) }),
        );
      }
      case "keepAlive":
      case "revoke": {
        const kind = action.do === "revoke" ? "lease_revoke" : "lease_keep_alive";
        return leaseAnswer(this.#apply({ kind, lease: action.lease, ...this.#onceOf(action) }));
      }
      case "timeToLive": {
        const lease = store.leases.get(action.lease);
        if (lease === undefined) throw new Failure("lease_not_found");
        const [left, granted] = [(lease.expiresMs - store.nowMs) / 1_000, lease.ttlMs / 1_000];
        const keys = store.keysOf(lease.id).sort().map(keyJson);
        const json =
          `{"lease":"${lease.id}","ttl":${left},"grantedTtl":${granted},"keys":[${keys}]`;
        return answerAt(json, now);
      }
      case "leases": {
        const ids = [...store.leases.keys()].filter((id) => id > action.after).sort((a, b) =>
          a - b
        );
        const shown = ids.slice(0, action.limit).map((id) => `"${id}"`);
        return answerAt(`{"leases":[${shown}],"more":${ids.length > action.limit}`, now);
      }
    }
  }

  #get(action: Single & { do: "get" }): Expected {
    const revision = this.revisionOf(action.back) ?? this.store.revision;
    const [found] = this.list({ key: action.key }, revision);
    if (found === undefined) throw new Failure("key_not_found");
    const common = { revision, etag: found.modRevision };
    if (action.holds) return { ...common, status: 304, body: null };
    if (action.head) return { ...common, status: 200, body: null };
    if (action.raw) return { ...common, status: 200, body: found.value };
    const body = `${itemJson(found).slice(0, -1)},"revision":${revision}}`;
    return { ...common, status: 200, body };
  }
}

function answerAt(
  json: string,
  { revision, replayed }: { readonly revision: number; readonly replayed?: true },
): Expected {
  const isReplayed = replayed === true;
  return { status: 200, body: `${json},"revision":${revision}}`, revision, isReplayed };
}

function leaseAnswer(done: CommandResult): Expected {
  if (done.kind === "lease_revoked") {
    return answerAt(`{"lease":"${done.lease}","deleted":${done.deleted}`, done);
  }
  assert(done.kind === "lease_granted" || done.kind === "lease_renewed");
  return answerAt(`{"lease":"${done.lease}","ttl":${done.ttlMs / 1_000}`, done);
}

/** The events of a revision of a watch, as it tells them; null if there are none. */
export function eventsJson(
  store: ModelStore,
  watch: Pick<Action & { do: "watch" }, "range" | "prevKv" | "only">,
  revision: number,
): string | null {
  const bounds = boundsOf(watch.range);
  const events = (store.changes.get(revision) ?? []).filter(({ key, record }) =>
    isWithin(bounds, key) && (watch.only === null || watch.only === (record ? "put" : "delete"))
  ).map(({ key, before, record }) => {
    const was = watch.prevKv ? `,"prevKv":${itemOrNull(before)}` : "";
    return record === null
      ? `{"type":"delete","key":${keyJson(key)}${was}}`
      : `{"type":"put","kv":${itemJson(record)}${was}}`;
  });
  if (events.length === 0) return null;
  return `{"type":"events","revision":${revision},"events":[${events.join(",")}]}`;
}

/** A key with its value, as lists show it. */
export function itemJson(record: KvRecord, { keysOnly = false } = {}): string {
  const value = keysOnly ? "" : `${valueJson(record)},`;
  return `{"key":${keyJson(record.key)},${value}${revisionsJson(record)}${leaseJson(record)}}`;
}

function itemOrNull(record: KvRecord | null): string {
  return record === null ? "null" : itemJson(record);
}

function leaseJson({ lease }: { readonly lease?: number }): string {
  return lease === undefined ? "" : `,"lease":"${lease}"`;
}

function revisionsJson(
  { createRevision, modRevision, version }: KvRecord | PutResult | IncrementResult,
): string {
  return `"createRevision":${createRevision},"modRevision":${modRevision},"version":${version}`;
}

function putJson(result: PutResult): string {
  const was = result.prevKv === undefined ? "" : `,"prevKv":${itemOrNull(result.prevKv)}`;
  return `${revisionsJson(result)}${leaseJson(result)}${was}`;
}

function deletedJson({ deleted, prevKvs }: DeleteResult): string {
  const was = prevKvs === undefined ? "" : `,"prevKvs":[${prevKvs.map((each) => itemJson(each))}]`;
  return `"deleted":${deleted}${was}`;
}

function incrementedJson(result: IncrementResult): string {
  return `"value":"${result.value}",${revisionsJson(result)}`;
}

function responsesJson(results: readonly OperationResult[]): string {
  return `[${results.map(responseJson).join(",")}]`;
}

function responseJson(result: OperationResult): string {
  switch (result.kind) {
    case "get":
      return `{"get":{"kv":${itemOrNull(result.record)}}}`;
    case "put":
      return `{"put":{${putJson(result)}}}`;
    case "delete":
      return `{"delete":{${deletedJson(result)}}}`;
    case "range": {
      const { records, count, more, keysOnly } = result;
      const shown = records.map((record) => itemJson(record, { keysOnly })).join(",");
      return `{"range":{"items":[${shown}],"count":${count},"more":${more}}}`;
    }
    case "increment":
      return `{"increment":{${incrementedJson(result)}}}`;
    case "commit": {
      const { succeeded, results } = result;
      return `{"txn":{"succeeded":${succeeded},"responses":${responsesJson(results)}}}`;
    }
  }
}
