// Holds the decision about permissions against a model that knows nothing of ranges: it lists every key.

import { assert, assertEquals } from "@std/assert";
import { pcg32 } from "@raftkv/core";
import { type Right, RIGHTS } from "@raftkv/core/api";
import {
  type AccessMode,
  authorize,
  type AuthRole,
  type Command,
  type Key,
  type KeyRange,
  type Operation,
  permissionsOf,
  type TxnRequest,
} from "@raftkv/core/kv";
import { AuthTable } from "../../../core/kv/auth/auth_table.ts";
import { heavy } from "../../support/heavy.ts";

function textsOf(letters: string, lengthMax: number): readonly Key[] {
  if (lengthMax === 0) return ["" as Key];
  const shorter = textsOf(letters, lengthMax - 1);
  return ["", ...[...letters].flatMap((first) => shorter.map((rest) => first + rest))] as Key[];
}

/** Prefixes and bounds: neighbours, and the bytes at which the end of a prefix carries over. */
const NAMED = textsOf("\0ab\xff", 2);
/** Those, and a key in each gap between them. */
const KEYS = textsOf("\0\x01abc\xff", 2);

/** A caller with random roles, in a store with random leases. */
class World {
  readonly auth = new AuthTable();
  readonly #random: () => number;
  readonly #roles: readonly AuthRole[];
  readonly #leases: readonly (readonly Key[])[];
  readonly #allowed: Readonly<Record<AccessMode, ReadonlySet<Key>>>;

  constructor(random: () => number) {
    this.#random = random;
    const prefixes = () => this.#some(9, () => this.#pick(NAMED));
    const all = ["a", "b", "c"].map((name) => ({
      name,
      read: prefixes(),
      write: prefixes(),
      rights: this.#some(2, () => this.#pick(RIGHTS)),
    }));
    for (const role of all) this.auth.apply({ kind: "put_role", role });
    this.#roles = all.filter(() => random() < 0.7);
    const roles = this.#roles.map(({ name }) => name);
    this.auth.apply({
      kind: "create_token",
      token: { name: "t", hash: "h", roles, expiresMs: 19 },
    });
    this.#leases = [[], ...[1, 2, 3].map(() => this.#some(3, () => this.#pick(KEYS)))];
    const allowed = (mode: AccessMode) =>
      new Set(
        KEYS.filter((key) =>
          this.#roles.some((role) =>
            role[mode].some((prefix) => key.slice(0, prefix.length) === prefix)
          )
        ),
      );
    this.#allowed = { read: allowed("read"), write: allowed("write") };
  }

  leaseKeys(lease: number): readonly Key[] {
    return this.#leases[lease]!;
  }

  /** Draws a request, and returns both decisions. */
  decide(): { readonly request: unknown; readonly actual: boolean; readonly expected: boolean } {
    const caller = {
      credential: this.#random() < 0.97 ? "h" : this.#pick(["", "t"]),
      nowMs: Math.floor(this.#random() * 20),
    };
    const lease = this.#pick([1, 2, 3]);
    const request = this.#random() < 0.7
      ? { kind: "commit", ...this.#txn(2) } as const
      : this.#pick(
        [
          { kind: "range", mode: "read", range: this.#range() },
          { kind: "lease", mode: "read", lease },
          { kind: "lease_grant", lease: 0, ttlMs: 1 },
          { kind: this.#pick(["lease_revoke", "lease_keep_alive"] as const), lease },
          { kind: "compact", revision: 1 },
          { kind: "auth", change: { kind: "revoke_token", name: "t" } },
        ] as const,
      );
    const may = request.kind === "range"
      ? this.#mayAll("read", request.range)
      : request.kind === "lease"
      ? this.#mayLease("read", lease)
      : this.#mayCommand(request);
    const actual = authorize(
      this,
      request.kind === "range" || request.kind === "lease" ? [request] : permissionsOf(request),
      caller,
    ) ===
      null;
    return { request, actual, expected: may && caller.credential === "h" && caller.nowMs < 19 };
  }

  #mayCommand(command: Command): boolean {
    const has = (right: Right) => this.#roles.some(({ rights }) => rights.includes(right));
    if ("lease" in command) return this.#mayLease("write", command.lease);
    if (command.kind !== "commit") return has(command.kind === "auth" ? "tokens" : "compaction");
    const steps = this.#maySteps(command);
    return steps.length === 0 ? this.#allowed.write.size > 0 : !steps.includes(false);
  }

  #maySteps({ compares = [], operations, otherwise = [] }: TxnRequest): readonly boolean[] {
    const steps = [...operations, ...otherwise].flatMap((each) => {
      if (each.kind === "commit") return this.#maySteps(each);
      const may = (mode: AccessMode) =>
        "key" in each ? this.#allowed[mode].has(each.key) : this.#mayAll(mode, each);
      const changes = each.kind !== "get" && each.kind !== "range";
      const shows = !changes || each.kind === "increment" || "prevKv" in each;
      return (!changes || may("write")) && (!shows || may("read")) &&
        (!("lease" in each) || this.#mayLease("write", each.lease));
    });
    return [...compares.map((range) => this.#mayAll("read", range)), ...steps];
  }

  #mayAll(mode: AccessMode, { start, end }: KeyRange): boolean {
    const isIn = (key: Key) => key === start || (key > start && (end === null || key < end));
    return KEYS.every((key) => !isIn(key) || this.#allowed[mode].has(key));
  }

  #mayLease(mode: AccessMode, lease: number): boolean {
    const allowed = this.#allowed[mode];
    return allowed.size > 0 && this.leaseKeys(lease).every((key) => allowed.has(key));
  }

  #txn(depth: number): TxnRequest {
    return {
      compares: this.#some(
        1,
        () => ({ relation: "=", target: "count", operand: 0, ...this.#range() }),
      ),
      operations: this.#some(2, () => this.#operation(depth)),
      otherwise: this.#some(1, () => this.#operation(depth)),
    };
  }

  #operation(depth: number): Operation {
    const kind = this.#pick(
      [
        "put",
        "put",
        "delete",
        "delete_range",
        "get",
        "range",
        "increment",
        depth > 0 ? "commit" : "get",
      ] as const,
    );
    if (kind === "commit") return { kind, ...this.#txn(depth - 1) };
    // Only the fields that a decision may depend on.
    return {
      kind,
      ...(kind.endsWith("range") ? this.#range() : { key: this.#pick(KEYS) }),
      ...(/put|delete/.test(kind) && this.#random() < 0.3 ? { prevKv: true } : {}),
      ...(kind === "put" && this.#random() < 0.3 ? { lease: this.#pick([1, 2, 3]) } : {}),
    } as Operation;
  }

  #range(): KeyRange {
    const at = Math.floor(this.#random() * KEYS.length);
    return { start: KEYS[at]!, end: KEYS[at + this.#pick([-1, 0, 1, 2, 4, 8, 14, 99])] ?? null };
  }

  #some<T>(countMax: number, draw: () => T): T[] {
    const all: T[] = [];
    for (let left = Math.floor(this.#random() * (countMax + 1)); left > 0; left--) all.push(draw());
    return all;
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}

Deno.test(
  "authorize agrees with a brute-force permission model on a million random requests",
  heavy,
  () => {
    const random = pcg32(1);
    let granted = 0;
    for (let worlds = 0; worlds < 10_000; worlds++) {
      const world = new World(random);
      for (let requests = 0; requests < 100; requests++) {
        const { request, actual, expected } = world.decide();
        if (actual !== expected) {
          assertEquals(actual, expected, JSON.stringify([request, world.auth.capture()]));
        }
        if (actual) granted++;
      }
    }
    assert(granted > 250_000 && granted < 750_000, `${granted} were granted`);
  },
);
