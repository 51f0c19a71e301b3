// One simulated client of the key-value store. `kv_workload.ts` creates a few for each run, and the
// actions in `generator.ts` call their methods to send requests.
//
// The client gives most native transactions, atomic writes and lease commands a session number or
// an idempotency key, so that they can be retried. It remembers revisions and leases from the
// responses, so that later requests refer to things that exist. `client_requests.ts` delivers and
// retries the requests.

import { LIMITS, type Random } from "@raftkv/core";
import {
  type AtomicWriteRequest,
  type Caller,
  type Command,
  encodeCommand,
  encodeResult,
  type Key,
  keyToBytes,
  type LeaseCommand,
  type OperationResult,
  type RequestKey,
  type TxnRequest,
  type TxnResponse,
  VOUCHED,
} from "@raftkv/core/kv";
import { randomLogUniform } from "../clock/chance.ts";
import type { KvAnswer, KvRequest } from "../history/mod.ts";
import type { Marks } from "../observe/marks.ts";
import type { ClientRequest, ClientRequestDispatcher } from "./client_requests.ts";
import { LockUser } from "./lock_user.ts";
import type { RandomSizeSource } from "./sizes.ts";

/** The facts that the clients have learned from responses. All clients of a run share them. */
export interface SharedClientKnowledge {
  /** The highest revision that any client has seen. */
  revision: number;
  /** The ids of the leases that were granted. Some of them may have ended. */
  readonly leases: number[];
  /** The credentials of the tokens that were created. Some of them may no longer be valid. */
  readonly credentials: string[];
  /**
   * The last committed request with a session number or an idempotency key. A copy of it counts as a
   * request of its own, so it may be sent even if the store may have forgotten the key.
   */
  lastRetryable: Command | null;
}

interface KvClientOptions {
  readonly name: string;
  /** The node to which the client sends most requests first. */
  readonly home: string;
  /** The workload's random generator, which the cluster and the faults do not use. */
  readonly random: Random;
  /** Counts coverage marks: the situations that a batch of runs must reach. */
  readonly marks: Marks;
  /** Delivers and retries the client's requests. */
  readonly requests: ClientRequestDispatcher;
  /** What the clients of the run have learned from responses, such as revisions and lease ids. */
  readonly sharedState: SharedClientKnowledge;
  /** Draws the sizes of keys, values and requests. */
  readonly sizes: RandomSizeSource;
  /** Whether the client's commands carry a caller, for access control and the audit. */
  readonly hasCaller: boolean;
  /** Returns the true date, in milliseconds since 1970. */
  readonly dateMs: () => number;
}

/**
 * A simulated client of the key-value store, with its session, its locks and the key revisions it
 * has seen.
 */
export class KvClient {
  readonly name: string;
  /** The random generator for the client's choices. */
  readonly random: Random;
  /** Counts coverage marks. */
  readonly marks: Marks;
  /** What the clients of the run have learned from responses, such as revisions and lease ids. */
  readonly sharedState: SharedClientKnowledge;
  /** Draws the sizes of keys, values and requests. */
  readonly sizes: RandomSizeSource;
  readonly locks: LockUser;
  /** The `modRevision` of each key when the client last saw it. */
  readonly seen: Map<Key, number> = new Map();
  readonly #options: KvClientOptions;
  #session: number | null = null;
  /** The probability that a retryable request uses the session rather than an idempotency key. */
  readonly #sessionShare: number;
  #sequence = 0;
  #names = 0;
  #openCount = 0;

  /** Creates a client without a session. */
  constructor(options: KvClientOptions) {
    this.name = options.name;
    this.random = options.random;
    this.marks = options.marks;
    this.sharedState = options.sharedState;
    this.sizes = options.sizes;
    this.#options = options;
    this.#sessionShare = this.oneOf([0.1, 0.5, 1]);
    this.locks = new LockUser(this);
  }

  /** Whether the client has so many open requests that it must not start another action. */
  get isBusy(): boolean {
    return this.#openCount >= OPEN_REQUESTS_MAX;
  }

  /** Returns one of the choices at random. */
  oneOf<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.random() * choices.length)] as T;
  }

  /** Returns a string that is unique among all clients of the run. */
  uniqueName(): string {
    return `${this.name}.${++this.#names}`;
  }

  /**
   * Returns a value of random size. Most values are short and unique, except while sizes are heavy.
   */
  value(): Uint8Array {
    const { sizes } = this;
    const dice = this.random();
    if (dice < 0.02) return new Uint8Array(0);
    if (dice < 0.05) return this.filledValue(1_023 + Math.floor(this.random() * 3));
    if (dice > (sizes.isHeavy ? 0.7 : 0.25)) return keyToBytes(this.uniqueName() as Key);
    return this.filledValue(sizes.upTo(LIMITS.valueBytesMax, dice < 0.06 ? 100_000 : 4_000));
  }

  /** Returns a value of this size that begins with a unique name, as far as that fits. */
  filledValue(bytes: number): Uint8Array {
    const value = new Uint8Array(bytes).fill(0x61 + this.#names % 26);
    value.set(keyToBytes(this.uniqueName().slice(0, bytes) as Key));
    return value;
  }

  /** Returns a random time to live. Most are short enough to end within the run. */
  ttlMs(): number {
    if (this.random() < 0.1) return this.sizes.upTo(LIMITS.leaseTtlMsMax, 8_000);
    return Math.floor(randomLogUniform(this.random, { least: 100, most: 8_000 }));
  }

  /**
   * Returns a random date for the expiry of a key or a token. A few dates are already in the past.
   */
  deadlineMs(): number {
    return this.#options.dateMs() + (this.random() < 0.05 ? -1_000 : this.ttlMs());
  }

  /** Sends a request to the client's home node or to a random one, and learns from the response. */
  ask(request: KvRequest, options: Pick<ClientRequest, "mode" | "isCopy" | "onEnd"> = {}): void {
    const { requests, home, hasCaller, sizes } = this.#options;
    if (sizes.isHeavy && request.kind !== "read") sizes.spend(encodeCommand(request).length);
    this.#openCount++;
    requests.begin({
      client: this.name,
      node: this.random() < 0.7 ? home : null,
      request,
      ...hasCaller ? { caller: this.#caller() } : {},
      ...options,
      onEnd: (answer, operation) => {
        this.#openCount--;
        this.#learn(request, answer);
        options.onEnd?.(answer, operation);
      },
    });
  }

  /**
   * Sends a transaction, usually with a session number or idempotency key so that it can be
   * retried. `onEnd` gets null if the transaction failed, was refused, or has an unknown outcome.
   */
  txn(
    branches: TxnRequest,
    onEnd: (committed: TxnResponse | null, operation: number) => void = () => {},
  ): void {
    this.ask(this.#withRetryKey({ kind: "commit", ...branches }), {
      onEnd: (answer, operation) => {
        const result = answer?.kind === "applied" ? answer.result : null;
        onEnd(result?.kind === "committed" ? result : null, operation);
      },
    });
  }

  /** Proposes an atomic write of Deno KV. */
  write(request: AtomicWriteRequest): void {
    this.ask(this.#withRetryKey({ kind: "atomic_write", ...request }));
  }

  /**
   * Sends a committed request again, whichever client sent it first. The copy gets a new random
   * caller. Does nothing in a run without callers.
   */
  sendCopy(request: Command | null = this.sharedState.lastRetryable): void {
    // Without callers, the copy would have the same bytes as the original, and the log recorder
    // could not tell their entries apart.
    if (request !== null && this.#options.hasCaller) this.ask(request, { isCopy: true });
  }

  /**
   * Grants, renews or revokes a lease. `onEnd` gets the id after a successful grant or renewal, and
   * null otherwise.
   */
  lease(command: LeaseCommand, onEnd: (lease: number | null) => void = () => {}): void {
    this.ask(this.#withRetryKey(command), {
      onEnd: (answer) => {
        const result = answer?.kind === "applied" ? answer.result : null;
        const isAlive = result?.kind === "lease_granted" || result?.kind === "lease_renewed";
        onEnd(isAlive ? result.lease : null);
      },
    });
  }

  /**
   * Opens a client session, which lets the store recognize retries and apply each write only once.
   */
  openSession(): void {
    this.ask({ kind: "open_session" }, {
      onEnd: (answer) => {
        if (answer?.kind !== "applied" || answer.result.kind !== "session_opened") return;
        this.#session = answer.result.session;
        this.#sequence = 0;
      },
    });
  }

  /** Returns a random caller: root or a recent token, and rarely no credential. */
  #caller(): Caller {
    const { sizes, sharedState } = this;
    const dice = this.random();
    const token = dice < 0.5 ? this.oneOf(sharedState.credentials.slice(-4)) : undefined;
    return {
      credential: dice < 0.02 ? "" : token ?? VOUCHED.root,
      address: sizes.padded(this.name, CALLER_FIELD_BYTES_MAX, 16),
      requestId: sizes.padded(this.uniqueName(), CALLER_FIELD_BYTES_MAX, 16),
    };
  }

  #withRetryKey<C extends Exclude<Command, { kind: "open_session" | "maintain" }>>(command: C): C {
    const once = this.#drawRetryKey();
    return once === null ? command : { ...command, once };
  }

  #drawRetryKey(): RequestKey | null {
    const dice = this.random();
    if (dice < 0.005) return { session: NONEXISTENT_SESSION, sequence: ++this.#sequence };
    if (dice < 0.2) return null;
    if (this.random() >= this.#sessionShare || this.#session === null) {
      return {
        idempotencyKey: this.sizes.padded(this.uniqueName(), LIMITS.idempotencyKeyBytesMax, 16),
      };
    }
    return { session: this.#session, sequence: ++this.#sequence };
  }

  #learn(request: KvRequest, answer: KvAnswer | null): void {
    if (answer === null) return;
    const { sharedState } = this;
    if (answer.kind === "read") {
      sharedState.revision = Math.max(sharedState.revision, answer.revision);
      for (const { key, modRevision } of answer.records) this.seen.set(key, modRevision);
      return;
    }
    const { result } = answer;
    if (result.kind === "refused") {
      if (result.reason === "session_expired") this.#onExpired(request);
      return;
    }
    sharedState.revision = Math.max(sharedState.revision, result.revision);
    if (result.kind === "lease_granted") sharedState.leases.push(result.lease);
    if (result.kind !== "committed") return;
    if (this.sizes.isHeavy) this.sizes.spend(encodeResult(result).length);
    if ("once" in request && request.once !== undefined) sharedState.lastRetryable = request;
    this.#learnFrom(result.results);
  }

  /**
   * Handles a `session_expired` refusal. The client opens a new session only if the refusal
   * concerns its current session, not an earlier one or one that never existed.
   */
  #onExpired(request: KvRequest): void {
    const once = "once" in request ? request.once : undefined;
    if (once === undefined || !("session" in once)) return;
    if (once.session === NONEXISTENT_SESSION) this.marks.hit("a session that never was is refused");
    if (once.session !== this.#session) return;
    this.marks.hit("a session was forgotten");
    this.#session = null;
    this.openSession();
  }

  #learnFrom(results: readonly OperationResult[]): void {
    for (const result of results) {
      const record = result.kind === "get" ? result.record : null;
      if (record !== null) this.seen.set(record.key, record.modRevision);
    }
  }
}

const OPEN_REQUESTS_MAX = 3;
const CALLER_FIELD_BYTES_MAX = 255;

/**
 * The id of a session that never exists. A session's id is the log index of the command that opened
 * it, and index 1 holds another entry.
 */
const NONEXISTENT_SESSION = 1;
