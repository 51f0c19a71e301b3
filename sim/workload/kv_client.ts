// One simulated client: what it remembers, and what it does next.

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
import { logUniform } from "../clock/chance.ts";
import type { KvAnswer, KvRequest } from "../history/mod.ts";
import type { Marks } from "../observe/marks.ts";
import type { ClientRequest, ClientRequests } from "./client_requests.ts";
import { LockUser } from "./lock_user.ts";
import type { Sizes } from "./sizes.ts";

/** Knowledge that all clients share. */
export interface SharedState {
  /** The highest revision that anyone has seen. */
  revision: number;
  /** Leases that may live. */
  readonly leases: number[];
  /** The credentials of tokens that may be valid. */
  readonly credentials: string[];
  /** The last request with a key that was committed. */
  lastNamed: Command | null;
}

/** Options of a client. */
export interface KvClientOptions {
  readonly name: string;
  /** The node it likes best. */
  readonly home: string;
  /** Source of chance that nothing else draws from. */
  readonly random: Random;
  /** Records the marks that were reached. */
  readonly marks: Marks;
  /** Carries its requests. */
  readonly requests: ClientRequests;
  /** Knowledge that all clients share. */
  readonly hearsay: SharedState;
  /** Draws its sizes. */
  readonly sizes: Sizes;
  /** Whether its commands name their caller. */
  readonly hasCaller: boolean;
  /** Returns the true date, in milliseconds since 1970. */
  readonly dateMs: () => number;
}

/** A client with its session, its locks and what it has seen of keys. */
export class KvClient {
  readonly name: string;
  /** Source of chance. */
  readonly random: Random;
  /** Records the marks that were reached. */
  readonly marks: Marks;
  /** Knowledge that all clients share. */
  readonly hearsay: SharedState;
  /** Draws its sizes. */
  readonly sizes: Sizes;
  readonly locks: LockUser;
  /** The revision at which it last saw each key change. */
  readonly seen: Map<Key, number> = new Map();
  readonly #options: KvClientOptions;
  #session: number | null = null;
  /** The share of its named requests that use its session rather than an idempotency key. */
  readonly #sessionShare: number;
  #sequence = 0;
  #names = 0;
  #openCount = 0;

  /** Begins knowing nothing. */
  constructor(options: KvClientOptions) {
    this.name = options.name;
    this.random = options.random;
    this.marks = options.marks;
    this.hearsay = options.hearsay;
    this.sizes = options.sizes;
    this.#options = options;
    this.#sessionShare = this.oneOf([0.1, 0.5, 1]);
    this.locks = new LockUser(this);
  }

  /** Whether it has so many open requests that it sends no more. */
  get isBusy(): boolean {
    return this.#openCount >= OPEN_MAX;
  }

  /** One of them, drawn by chance. */
  oneOf<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.random() * choices.length)] as T;
  }

  /** Returns a text that no client has used. */
  uniqueName(): string {
    return `${this.name}.${++this.#names}`;
  }

  /** Returns a value of any size. Most are short, and differ from all others. */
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

  /** Returns a time to live. Most end within the run. */
  ttlMs(): number {
    if (this.random() < 0.1) return this.sizes.upTo(LIMITS.leaseTtlMsMax, 8_000);
    return Math.floor(logUniform(this.random, { least: 100, most: 8_000 }));
  }

  /** Returns the date at which a key or a token expires. A few have passed already. */
  deadlineMs(): number {
    return this.#options.dateMs() + (this.random() < 0.05 ? -1_000 : this.ttlMs());
  }

  /** Sends a request to its own node or to any, and learns from the answer. */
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

  /** Proposes a transaction, mostly under a name so that it may be sent again. */
  txn(
    branches: TxnRequest,
    onEnd: (committed: TxnResponse | null, operation: number) => void = () => {},
  ): void {
    this.ask(this.#named({ kind: "commit", ...branches }), {
      onEnd: (answer, operation) => {
        const result = answer?.kind === "applied" ? answer.result : null;
        onEnd(result?.kind === "committed" ? result : null, operation);
      },
    });
  }

  /** Proposes an atomic write of Deno KV. */
  write(request: AtomicWriteRequest): void {
    this.ask(this.#named({ kind: "atomic_write", ...request }));
  }

  /** Sends a committed request of any client again, as a caller of its own. */
  sendCopy(): void {
    const { lastNamed } = this.hearsay;
    // The callers tell the entries of the two requests apart.
    if (lastNamed !== null && this.#options.hasCaller) this.ask(lastNamed, { isCopy: true });
  }

  /** Proposes something about a lease. */
  lease(command: LeaseCommand, onEnd: (lease: number | null) => void = () => {}): void {
    this.ask(this.#named(command), {
      onEnd: (answer) => {
        const result = answer?.kind === "applied" ? answer.result : null;
        const isAlive = result?.kind === "lease_granted" || result?.kind === "lease_renewed";
        onEnd(isAlive ? result.lease : null);
      },
    });
  }

  /** Requests a session, within which a write takes effect once. */
  openSession(): void {
    this.ask({ kind: "open_session" }, {
      onEnd: (answer) => {
        if (answer?.kind !== "applied" || answer.result.kind !== "session_opened") return;
        this.#session = answer.result.session;
        this.#sequence = 0;
      },
    });
  }

  /** Returns root, or the holder of a recent token, or a caller without one. */
  #caller(): Caller {
    const { sizes, hearsay } = this;
    const dice = this.random();
    const token = dice < 0.5 ? this.oneOf(hearsay.credentials.slice(-4)) : undefined;
    return {
      credential: dice < 0.02 ? "" : token ?? VOUCHED.root,
      address: sizes.padded(this.name, CALLER_FIELD_BYTES_MAX, 16),
      requestId: sizes.padded(this.uniqueName(), CALLER_FIELD_BYTES_MAX, 16),
    };
  }

  #named<C extends Exclude<Command, { kind: "open_session" | "maintain" }>>(command: C): C {
    const once = this.#name();
    return once === null ? command : { ...command, once };
  }

  #name(): RequestKey | null {
    const dice = this.random();
    if (dice < 0.005) return { session: LONG_GONE, sequence: ++this.#sequence };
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
    const { hearsay } = this;
    if (answer.kind === "read") {
      hearsay.revision = Math.max(hearsay.revision, answer.revision);
      for (const { key, modRevision } of answer.records) this.seen.set(key, modRevision);
      return;
    }
    const { result } = answer;
    if (result.kind === "refused") {
      if (result.reason === "session_expired") this.#onExpired(request);
      return;
    }
    hearsay.revision = Math.max(hearsay.revision, result.revision);
    if (result.kind === "lease_granted") hearsay.leases.push(result.lease);
    if (result.kind !== "committed") return;
    if (this.sizes.isHeavy) this.sizes.spend(encodeResult(result).length);
    if (request.kind !== "read" && this.#options.requests.mayRepeat(request)) {
      hearsay.lastNamed = request;
    }
    this.#learnFrom(result.results);
  }

  /** Of a session that never was, or that another has followed since, there is nothing to learn. */
  #onExpired(request: KvRequest): void {
    const once = "once" in request ? request.once : undefined;
    if (once === undefined || !("session" in once)) return;
    if (once.session === LONG_GONE) this.marks.hit("a session that never was is refused");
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

const OPEN_MAX = 3;
const CALLER_FIELD_BYTES_MAX = 255;

/** A session that does not exist: its number is that of another entry. */
const LONG_GONE = 1;
