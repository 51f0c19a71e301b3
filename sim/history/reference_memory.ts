// The cache of responses with which the model store (`model_store.ts`) executes a retried command
// only once. A client identifies a command by a session and a sequence number, or by an idempotency
// key. The cache keeps the first response under that identity, and replays it for each retry.

import { LIMITS } from "@raftkv/core";
import {
  type Command,
  type CommandResult,
  encodeResult,
  type RequestKey,
  type SessionRef,
  STATE_VERSIONS,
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

/**
 * Upper bounds of the bytes that the real store counts for a session, for a key in addition to its
 * length, and for a cached response in addition to its encoded result.
 */
const CACHE_OVERHEAD_BYTES_MAX = { session: 2_048, reply: 512, key: 128 };

/** The sessions, idempotency keys and cached responses of the model store. */
export class ModelResponseCache {
  readonly #sessions = new Map<number, ReferenceSession>();
  /** Each key has the value that `#keyBytes` had before it. */
  readonly #keys = new Map<string, CachedWrite & { readonly keyBytesBefore: number }>();
  /** An upper bound of the memory that all idempotency keys and their responses have used so far. */
  #keyAndResponseBytes = 0;
  /** The part of that memory that can evict older keys: from version 11 on, not the responses. */
  #keyBytes = 0;
  /** An upper bound of the memory that all sessions have used so far, in bytes. */
  #sessionBytes = 0;
  #quotaBytes = Infinity;

  /**
   * Whether the sessions may have outgrown their share of the smallest quota. The real store may
   * then have evicted any session, and the model cannot predict which.
   */
  get mayHaveDropped(): boolean {
    return this.#sessionBytes > this.#quotaBytes / 16;
  }

  /** Whether the real store may have dropped the response of this idempotency key, and kept the key. */
  mayHaveDroppedResponse(key: string): boolean {
    return this.#keys.has(key) && this.#keyAndResponseBytes > this.#keyBudgetBytes;
  }

  /** Whether this idempotency key and the later ones need so much memory that it may be forgotten. */
  mayHaveForgotten(key: string): boolean {
    const before = this.#keys.get(key)?.keyBytesBefore ?? Infinity;
    return this.#keyBytes - before > this.#keyBudgetBytes * 7 / 8;
  }

  get #keyBudgetBytes(): number {
    return Math.min(LIMITS.idempotencyBytesMax, this.#quotaBytes / 8);
  }

  /** Notes a member's quota. Only the smallest quota so far is kept. */
  onQuota(bytes: number): void {
    this.#quotaBytes = Math.min(this.#quotaBytes, bytes);
  }

  /** Opens the client session `id`. */
  open(id: number, nowMs: number): void {
    this.#sessionBytes += CACHE_OVERHEAD_BYTES_MAX.session;
    this.#sessions.set(id, { lastUsedMs: nowMs, highest: 0, answers: new Map() });
  }

  /**
   * Returns the cached response if the command is a retry, and null if the command must be
   * executed. Returns a refusal if its session has expired, or if another command or another caller
   * has used the same identity.
   */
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

  /** Caches the response to a command that was executed at this version of the state. */
  remember(once: RequestKey, kept: CachedWrite, version: number): void {
    const responseBytes = CACHE_OVERHEAD_BYTES_MAX.reply + encodeResult(kept.answer).length;
    if (!("session" in once)) {
      this.#keys.set(once.idempotencyKey, { ...kept, keyBytesBefore: this.#keyBytes });
      const keyBytes = CACHE_OVERHEAD_BYTES_MAX.key + once.idempotencyKey.length;
      this.#keyAndResponseBytes += keyBytes + responseBytes;
      this.#keyBytes += keyBytes + (version < STATE_VERSIONS.safeRetries ? responseBytes : 0);
      return;
    }
    const session = this.#sessions.get(once.session)!;
    this.#sessionBytes += responseBytes;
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
