// The memory of the reference store for named requests: each with its first answer.

import { LIMITS } from "@raftkv/core";
import {
  type Command,
  type CommandResult,
  encodeResult,
  type RequestKey,
  type SessionRef,
} from "@raftkv/core/kv";
import { isSame } from "./kv_operation.ts";

interface CachedWrite {
  readonly command: Command;
  /** The credential of the caller, if the store required one. */
  readonly owner: string | null;
  readonly answer: CommandResult;
  readonly atMs: number;
}

interface ReferenceSession {
  lastUsedMs: number;
  highest: number;
  readonly answers: Map<number, CachedWrite>;
}

/** More bytes than the real store counts for a session, and for a reply beside its content. */
const OVERHEAD_BYTES = { session: 2_048, reply: 512 };

/** The named requests of a reference store. */
export class ReferenceMemory {
  readonly #sessions = new Map<number, ReferenceSession>();
  readonly #keys = new Map<string, CachedWrite>();
  /** An upper bound of the memory of all sessions so far. */
  #sessionBytes = 0;
  #quotaBytes = Infinity;

  /** Whether the sessions may have outgrown their part of a quota. The store then drops any of them. */
  get mayHaveDropped(): boolean {
    return this.#sessionBytes > this.#quotaBytes / 16;
  }

  /** Notes the quota of a member. */
  onQuota(bytes: number): void {
    this.#quotaBytes = Math.min(this.#quotaBytes, bytes);
  }

  /** Begins a session. */
  open(id: number, nowMs: number): void {
    this.#sessionBytes += OVERHEAD_BYTES.session;
    this.#sessions.set(id, { lastUsedMs: nowMs, highest: 0, answers: new Map() });
  }

  /** The answer to a named request that is no new one; null if it is to be carried out. */
  recall(
    once: RequestKey,
    { command, owner, atMs: nowMs }: Omit<CachedWrite, "answer">,
  ): CommandResult | null {
    const kept = "session" in once ? this.#ofSession(once, nowMs) : this.#ofKey(once, nowMs);
    if (kept === "expired") return { kind: "refused", reason: "session_expired" };
    if (kept === undefined) return null;
    const isOther = !isSame({ ...kept.command, once: null }, { ...command, once: null });
    const isForeign = owner !== null && kept.owner !== null && owner !== kept.owner;
    if (isOther || isForeign) return { kind: "refused", reason: "idempotency_key_reused" };
    return { ...kept.answer, replayed: true } as CommandResult;
  }

  /** Remembers the answer to a request that was carried out. */
  remember(once: RequestKey, kept: CachedWrite): void {
    if (!("session" in once)) {
      this.#keys.set(once.idempotencyKey, kept);
      return;
    }
    const session = this.#sessions.get(once.session)!;
    this.#sessionBytes += OVERHEAD_BYTES.reply + encodeResult(kept.answer).length;
    session.answers.set(once.sequence, kept);
    session.highest = Math.max(session.highest, once.sequence);
  }

  #ofSession(
    { session: id, sequence }: SessionRef,
    nowMs: number,
  ): CachedWrite | "expired" | undefined {
    const session = this.#sessions.get(id);
    if (session === undefined) return "expired";
    if (nowMs - session.lastUsedMs > LIMITS.sessionIdleMsMax) return "expired";
    session.lastUsedMs = nowMs;
    if (sequence <= session.highest - LIMITS.sessionAnswersMax) return "expired";
    return session.answers.get(sequence);
  }

  #ofKey(
    { idempotencyKey }: { readonly idempotencyKey: string },
    nowMs: number,
  ): CachedWrite | undefined {
    const kept = this.#keys.get(idempotencyKey);
    const isAged = kept !== undefined && nowMs - kept.atMs > LIMITS.idempotencyAgeMsMax;
    return isAged ? undefined : kept;
  }
}
