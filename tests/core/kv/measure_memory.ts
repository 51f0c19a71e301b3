// A program that fills stores in several ways. For each it prints the counted and the real memory, of the
// store that applied the log and of a restored one. It needs `--v8-flags=--expose-gc`.

import {
  type Command,
  encodeCommand,
  KvStateMachine,
  type Operation,
  withCaller,
} from "@raftkv/core/kv";
import { HISTORY } from "../../../core/kv/mvcc/event_history.ts";
import { del, keyOf, Log, put, restored, snapshotBytes } from "./apply.ts";
import { LIST_ALL, usedBytesOf } from "./sizes.ts";

/** One line of the output. */
export interface Measured {
  readonly name: string;
  readonly counted: readonly [applied: number, restored: number];
  readonly real: readonly [applied: number, restored: number];
  /** How much more the leases and authors of the applied store count than they take by their own estimate. */
  readonly surplus: number;
}

declare function gc(): void;

const KEYS = 16_000;
const CALLER = { credential: "", address: "127.0.0.1", requestId: "0123456789abcdef" };

const nameOf = (at: number) => `service/${at * 7_919 % KEYS}`;
const write = (at: number) => put(nameOf(at), "value");

function* times(count: number, commandOf: (at: number) => Command): Generator<Command> {
  for (let at = 0; at < count; at++) yield commandOf(at);
}

function commits(count: number, operationOf: (at: number) => Operation): Generator<Command> {
  return times(count, (at) => ({ kind: "commit", operations: [operationOf(at)] }));
}

const compact = (writes: number): Command[] => [
  { kind: "compact", revision: writes + 1 },
  ...times(writes / 256, () => ({ kind: "maintain", compactRevision: 0 })),
];

const LOADS: Readonly<Record<string, () => readonly Iterable<Command>[]>> = {
  "small keys": () => [commits(KEYS, write), compact(KEYS)],
  "descending keys": () => [commits(KEYS, (at) => put(at < 64 ? `a${at}` : `b${90_000 - at}`, ""))],
  "long keys": () => [commits(1_000, (at) => put(nameOf(at).padEnd(2_000), ""))],
  "old versions": () => [commits(3 * KEYS, write)],
  "deleted keys": () => [commits(KEYS, write), commits(KEYS, (at) => del(nameOf(at)))],
  "expiring keys": () => [commits(KEYS, (at) => ({ ...write(at), ttlMs: 1e11 })), compact(KEYS)],
  "leases": () => [times(KEYS, () => ({ kind: "lease_grant", lease: 0, ttlMs: 1e11 }))],
  "authors": () => [
    [{ kind: "auth", change: { kind: "settings", enabled: null, audit: true } }],
    commits(KEYS, write),
  ],
  "roles": () => [times(1_000, (at) => {
    const read = Array.from({ length: 32 }, (_, each) => keyOf(nameOf(each)));
    return {
      kind: "auth",
      change: { kind: "put_role", role: { name: `role-${at}`, read, write: read, rights: [] } },
    };
  })],
  "tokens": () => [times(3_000, (at) => {
    const token = {
      name: `token-${at}`,
      hash: `${at}`.padEnd(43, "h"),
      roles: ["root"],
      expiresMs: 0,
    };
    return { kind: "auth", change: { kind: "create_token", token } };
  })],
  "sessions": () => [
    times(250, () => ({ kind: "open_session" })),
    times(KEYS, (at) => {
      const once = { session: 2 + at % 250, sequence: 1 + Math.floor(at / 250) };
      return { kind: "commit", once, operations: [] };
    }),
  ],
  "idempotency keys": () => [
    times(
      KEYS,
      (at) => ({ kind: "commit", once: { idempotencyKey: `name-${at}` }, operations: [] }),
    ),
  ],
  "evicted lists": () => [
    [{ kind: "set_quotas", quotas: [{ id: "n1", bytes: 16_000_000 }] }],
    commits(1_000, write),
    times(
      140,
      (at) => ({ kind: "commit", once: { idempotencyKey: `name-${at}` }, operations: [LIST_ALL] }),
    ),
  ],
};

function realBytes(): number {
  // The second collection waits until the first has freed its buffers.
  gc();
  gc();
  const { heapUsed, external } = Deno.memoryUsage();
  return heapUsed + external;
}

/** The stores under measurement. Nothing else refers to them. */
const stores: KvStateMachine[] = [];

function fill(load: readonly Iterable<Command>[]): Pick<Measured, "counted" | "surplus"> {
  const [machine, log] = [new KvStateMachine(), new Log()];
  log.timeMs = Date.UTC(2030, 0);
  log.apply(machine, { kind: "set_version", version: 3 });
  for (const commands of load) {
    for (const command of commands) {
      machine.apply(log.entry(withCaller(encodeCommand(command), CALLER)));
    }
  }
  const copy = restored(snapshotBytes(machine));
  stores.push(copy, machine);
  const { leases, auth: { authors } } = machine[HISTORY].state;
  return {
    counted: [usedBytesOf(machine), usedBytesOf(copy)],
    surplus: leases.memoryBytes - leases.heapBytes + authors.memoryBytes - authors.heapBytes,
  };
}

for (const [name, load] of Object.entries(LOADS)) {
  const figures = fill(load());
  const [both, one, none] = [2, 1, 0].map((kept) => {
    stores.length = kept;
    return realBytes();
  });
  console.log(
    JSON.stringify({ name, ...figures, real: [both! - one!, one! - none!] } satisfies Measured),
  );
}
