// States at the limits of the store, and the check that a node reads what it writes of them.

import { Buffer } from "node:buffer";
import { assert, assertEquals, assertLessOrEqual } from "@std/assert";
import * as fc from "fast-check";
import { LIMITS } from "@raftkv/core";
import {
  ANONYMOUS,
  type Caller,
  type Command,
  type CommandResult,
  encodeCommand,
  type Key,
  KvStateMachine,
  type Operation,
  type RequestKey,
  STATE_VERSIONS,
  STORED_KEY_BYTES_MAX,
  withCaller,
} from "@raftkv/core/kv";
import { verifiedSlices } from "@raftkv/core/replica";
import { REPLY_BYTES_MAX } from "../../../core/kv/snapshot/frame_bounds.ts";
import { keyOf, Log, put } from "./apply.ts";

/** A store, and a twin that goes on from its last snapshot. */
export class Subject {
  readonly machine = new KvStateMachine();
  readonly log = new Log();
  readonly session: number;
  /** The request key of the next transaction under test. */
  once: RequestKey | undefined;
  #twin: KvStateMachine | null = null;
  #names = 0;

  constructor(version: number) {
    this.session = this.log.open(this.machine);
    if (version >= STATE_VERSIONS.deadlines) this.apply({ kind: "set_version", version });
    if (version === STATE_VERSIONS.first) return;
    this.apply({ kind: "auth", change: { kind: "settings", enabled: null, audit: true } });
  }

  /** Returns an unused prefix of eight bytes. */
  name(): string {
    return `${1_000_000 + this.#names++}/`;
  }

  /** Applies a command, and checks that a peer reads its result and that the twin has the same. */
  apply(command: Command, caller: Caller = ANONYMOUS): CommandResult {
    const { machine } = this;
    const entry = this.log.entry(withCaller(encodeCommand(command), caller));
    const result = machine.apply(entry);
    const bytes = machine.encodeResult(result);
    assertLessOrEqual(
      bytes.length,
      command.kind === "etcd_txn" ? LIMITS.payloadBytesMax : REPLY_BYTES_MAX,
    );
    assertSame(machine.encodeResult(machine.decodeResult(bytes)), bytes);
    if (this.#twin !== null) assertSame(machine.encodeResult(this.#twin.apply(entry)), bytes);
    return result;
  }

  /** Applies the transaction under test. */
  commit(operations: readonly Operation[]): CommandResult {
    return this.apply({ kind: "commit", operations, ...this.once && { once: this.once } });
  }

  /** Writes new keys. Returns their range and the last result. */
  fill(count: number, { keyBytes = 0, lease = 0 } = {}) {
    const prefix = this.name();
    const puts = times(
      count,
      (at) => ({ ...put(`${prefix}${at}`.padEnd(keyBytes, "k"), ""), lease }),
    );
    let result: CommandResult;
    do result = this.apply({
      kind: "commit",
      operations: puts.splice(0, LIMITS.commitOperationsMax),
    }); while (puts.length > 0);
    return { range: { start: keyOf(prefix), end: keyOf(`${prefix}~`) }, result };
  }

  /** Verifies and restores a snapshot, which the twin must write alike. Returns its largest frame's size. */
  restart(): number {
    const frames = [...verifiedSlices(this.machine.snapshot(), this.machine)];
    this.#twin = new KvStateMachine();
    const restorer = this.#twin.restorer();
    for (const frame of frames) restorer.push(frame);
    restorer.finish();
    let at = 0;
    for (const frame of this.#twin.snapshot()) assertSame(frame, frames[at++]!);
    return Math.max(...frames.map(({ length }) => length));
  }
}

/** A limit, and the commands that use `size` of it. The last result says whether the store accepts that. */
type Limit = readonly [number, (store: Subject, size: number) => CommandResult];

const GET = { kind: "get", key: keyOf("a") } as const;

/** The limits beyond which the store refuses a command. */
export const REFUSING_LIMITS = {
  "bytes of a key": [LIMITS.keyBytesMax, (store, size) => store.commit([put(text(size), "")])],
  "bytes of a value": [
    LIMITS.valueBytesMax,
    (store, size) => store.commit([{ ...put(text(LIMITS.keyBytesMax), text(size)), prevKv: true }]),
  ],
  "operations": [LIMITS.commitOperationsMax, (store, size) => store.commit(times(size, () => GET))],
  "comparisons": [LIMITS.commitComparesMax, (store, size) => {
    const range = { start: GET.key, end: keyOf("b") };
    const compare = { ...range, target: "mod", relation: "=", operand: 0 } as const;
    return store.commit([{ kind: "commit", compares: times(size, () => compare), operations: [] }]);
  }],
  "depth": [LIMITS.commitDepthMax, (store, size) => store.commit(nested(size))],
  "bytes of a reply": [LIMITS.commitAnswerBytesMax, (store, size) => {
    const half = LIMITS.valueBytesMax;
    const puts = [put("x", text(half - 1)), put("y", text(size - half - 1))];
    for (const each of puts) store.apply({ kind: "commit", operations: [each] });
    return store.commit(puts.map(({ key }) => ({ kind: "get", key })));
  }],
  "records of a reply": [
    LIMITS.commitAnswerRecordsMax,
    (store, size) =>
      store.commit([{ kind: "delete_range", ...store.fill(size).range, prevKv: true }]),
  ],
  "deleted keys": [
    LIMITS.commitRangeKeysMax,
    (store, size) => store.commit([{ kind: "delete_range", ...store.fill(size).range }]),
  ],
  "longest deleted keys": [LIMITS.commitRangeKeyBytesMax / LIMITS.keyBytesMax, (store, size) => {
    const { range } = store.fill(size, { keyBytes: LIMITS.keyBytesMax });
    return store.commit([{ kind: "delete_range", ...range, prevKv: true }]);
  }],
  "keys of a lease": [
    LIMITS.leaseKeysMax,
    (store, size) => store.fill(size, { lease: grant(store) }).result,
  ],
  "longest keys of a lease": [
    LIMITS.leaseKeyBytesMax / LIMITS.keyBytesMax,
    (store, size) => store.fill(size, { lease: grant(store), keyBytes: LIMITS.keyBytesMax }).result,
  ],
  "time to live": [
    LIMITS.leaseTtlMsMax,
    (store, ttlMs) => store.commit([{ ...put("a", ""), ttlMs }]),
  ],
  "bytes of an idempotency key": [
    LIMITS.idempotencyKeyBytesMax,
    (store, size) =>
      store.apply({ kind: "commit", once: { idempotencyKey: text(size) }, operations: [GET] }),
  ],
  "bytes of a key of Deno KV": [STORED_KEY_BYTES_MAX - 32, (store, size) => {
    const mutations = [1, store.log.timeMs + 1_000, Number.MAX_SAFE_INTEGER].map((expireAtMs) => ({
      kind: "set_versionstamped" as const,
      key: store.name().padEnd(size, "k") as Key,
      value: put("a", text(expireAtMs === 1 ? LIMITS.valueBytesMax : 0)),
      expireAtMs,
    }));
    return store.apply({ kind: "atomic_write", checks: [], mutations });
  }],
  "bytes of a role's prefixes": [LIMITS.keyBytesMax, (store, size) => {
    const prefixes = times(64, () => text(size));
    const role = { name: store.name(), read: prefixes, write: prefixes, rights: [] };
    return store.apply({ kind: "auth", change: { kind: "put_role", role } });
  }],
  "roles": [1_000, (store, size) =>
    times(size, (at) => {
      const role = { name: `r${at}`, read: [], write: [], rights: [] };
      return store.apply({ kind: "auth", change: { kind: "put_role", role } });
    }).at(-1)!],
  "the length of a caller's credential, address and request id": [255, (store, size) => {
    const caller = { credential: text(size), address: text(size), requestId: text(size) };
    return store.apply({ kind: "commit", operations: [put("a", "")] }, caller);
  }],
} satisfies Record<string, Limit>;

/** All versions of the state. */
export const VERSIONS: readonly number[] = times(STATE_VERSIONS.latest, (at) => at + 1);

/** The names of all limits. */
export const LIMIT_NAMES = Object.keys(REFUSING_LIMITS) as (keyof typeof REFUSING_LIMITS)[];

/** Checks one limit by itself: below it, at it and above it, each time with a restart. */
export function checkLimit(name: keyof typeof REFUSING_LIMITS, version: number): void {
  const [limit, use] = REFUSING_LIMITS[name];
  for (const size of [limit - 1, limit, limit + 1]) {
    const store = new Subject(version);
    store.once = { session: store.session, sequence: 1 };
    assertEquals(use(store, size).kind, size > limit ? "refused" : "committed");
    store.restart();
  }
}

/** Checks random series of limits, with time, compactions, upgrades and restarts between them. */
export async function checkCombinedLimits(
  parameters: { seed: number; numRuns: number },
): Promise<void> {
  const step = fc.record({
    name: fc.constantFrom(...LIMIT_NAMES),
    excess: fc.constantFrom(0, -1, 1),
    sequence: fc.constantFrom(null, 1, 2, 64, 65, 66, Number.MAX_SAFE_INTEGER),
    passedMs: fc.constantFrom(0, 1, 1_000, 60_000, LIMITS.sessionIdleMsMax),
    next: fc.constantFrom("nothing", "restart", "compact", "upgrade"),
  });
  const series = fc.array(step, { minLength: 2, maxLength: 8 });
  await fc.assert(
    fc.property(fc.constantFrom(...VERSIONS), series, (version, steps) => {
      const store = new Subject(version);
      const { session, machine } = store;
      for (const { name, excess, sequence, passedMs, next } of steps) {
        const [limit, use] = REFUSING_LIMITS[name];
        store.once = sequence === null ? { idempotencyKey: store.name() } : { session, sequence };
        store.log.timeMs += passedMs;
        use(store, limit + excess);
        if (next === "restart") store.restart();
        if (next === "compact") store.apply({ kind: "compact", revision: machine.revision });
        if (next === "upgrade") {
          store.apply({ kind: "set_version", version: STATE_VERSIONS.latest });
        }
      }
      store.restart();
    }),
    parameters,
  );
}

/** Gives the session replies that have both the most bytes and the most records. */
export function cacheLargestReplies(store: Subject, count: number): void {
  const limit = LIMITS.commitAnswerRecordsMax / LIMITS.commitOperationsMax;
  const keyBytes = LIMITS.commitAnswerBytesMax / LIMITS.commitAnswerRecordsMax;
  // Revisions take their most bytes, too.
  store.machine.bumpRevision(2 ** 52, (id) => id + 2 ** 52);
  const { range } = store.fill(limit, { keyBytes });
  const read = {
    kind: "range",
    ...range,
    limit,
    descending: false,
    keysOnly: false,
    countOnly: false,
  } as const;
  for (let sequence = 1; sequence <= count; sequence++) {
    store.once = { session: store.session, sequence };
    assertEquals(store.commit(times(LIMITS.commitOperationsMax, () => read)).kind, "committed");
  }
}

function grant(store: Subject): number {
  const result = store.apply({ kind: "lease_grant", lease: 0, ttlMs: 60_000 });
  assert(result.kind === "lease_granted");
  return result.lease;
}

function nested(depth: number): Operation[] {
  return [depth === 1 ? GET : { kind: "commit", operations: nested(depth - 1) }];
}

function text(size: number): Key {
  return "t".repeat(size) as Key;
}

function times<T>(length: number, make: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => make(at));
}

/** Compares megabytes without printing them. */
function assertSame(actual: Uint8Array, expected: Uint8Array): void {
  assert(Buffer.compare(actual, expected) === 0, "The bytes differ");
}
