// Seeded calls with every option, on so few keys and leases that they meet each other.

import type { RandomDataSource } from "../../../../sim/nodes/workloads/draw.ts";
import type { Method, Request } from "../../../support/etcd/client.ts";
import type { WatchOptions } from "./watches.ts";

/** At most twelve: of more keys, etcd sorts those with equal values in no fixed order. */
const KEYS = [
  "\0",
  "a",
  "a\0",
  "a/1",
  "a/2",
  "a/\xc3\xa9",
  "a0",
  "b",
  "b/1",
  "c",
  "\xff",
  "\xff\xff",
];
const VALUES = [
  "",
  "1",
  "2",
  "text",
  '"quoted"',
  '{"a": 1.0}',
  "\xc3\xa9",
  "\xff\0\xfe",
  "\xef\xbb\xbf",
];
const INT64_MAX = "9223372036854775807";
const INT64_MIN = "-9223372036854775808";
const LEASES = ["1", "2", "-5", "4611686018427387905", "9007199254740993", INT64_MAX, INT64_MIN];
const COMPARED_FIELDS = {
  VERSION: "version",
  CREATE: "create_revision",
  MOD: "mod_revision",
  VALUE: "value",
  LEASE: "lease",
};

/** The revisions of a store, near which the calls ask. */
export interface Revisions {
  readonly revision: number;
  readonly compacted: number;
}

/** Draws the requests for one state of the stores. */
export class RandomCalls {
  readonly #draw: RandomDataSource;
  readonly #at: Revisions;

  constructor(draw: RandomDataSource, at: Revisions) {
    this.#draw = draw;
    this.#at = at;
  }

  /** Returns any call but a watch or a compaction. */
  call(): [Method, Request] {
    const ID = this.#draw.pick(LEASES);
    const choices: (readonly [weight: number, () => [Method, Request]])[] = [
      [10, () => ["put", this.#put()]],
      [10, () => ["range", this.#range()]],
      [2, () => ["deleteRange", { ...this.#keys(0.25), prev_kv: this.#draw.chance(0.5) }]],
      [14, () => ["txn", this.#txn(0)]],
      [3, () => ["grant", { ID, TTL: this.#draw.pick(["3600", "9000000000", "9000000001"]) }]],
      [1, () => ["revoke", { ID }]],
      [1, () => ["keepAlive", { ID }]],
      [1, () => ["timeToLive", { ID, keys: this.#draw.chance(0.7) }]],
      [1, () => ["leases", {}]],
    ];
    return this.#draw.pick(choices.flatMap(([weight, make]) => Array(weight).fill(make)))();
  }

  /** Returns a watch of a range that contains its `key`. */
  watch(): WatchOptions {
    const draw = this.#draw;
    const key = draw.pick(KEYS);
    return {
      key,
      ...this.#maybe(0.7, { range_end: draw.pick(["\0", ...KEYS.filter((end) => end > key)]) }),
      ...this.#maybe(0.6, { start_revision: `${Math.max(0, this.#revision())}` }),
      ...this.#maybe(0.3, { filters: [draw.pick(["NOPUT", "NODELETE"])] }),
      ...this.#maybe(0.3, { watch_id: draw.pick(["7", "-7", INT64_MAX]) }),
      prev_kv: draw.chance(0.6),
      fragment: draw.chance(0.2),
    };
  }

  compaction(): Request {
    return { revision: `${this.#revision()}`, physical: this.#draw.chance(0.5) };
  }

  #put(): Request {
    const draw = this.#draw;
    const [ignore_value, ignore_lease] = [draw.chance(0.07), draw.chance(0.07)];
    return {
      key: this.#key(),
      ...this.#maybe(ignore_value ? 0.1 : 1, { value: draw.pick(VALUES) }),
      ...this.#maybe(0.2, { lease: draw.pick(LEASES) }),
      prev_kv: draw.chance(0.5),
      ignore_value,
      ignore_lease,
    };
  }

  #range(): Request {
    const draw = this.#draw;
    const filters = ["min_mod", "max_mod", "min_create", "max_create"]
      .filter(() => draw.chance(0.1)).map((name) => [`${name}_revision`, this.#operand()]);
    return {
      ...this.#keys(0.8),
      ...this.#maybe(0.5, { limit: draw.pick(["1", "2", "3", "5", "-1", INT64_MAX]) }),
      ...this.#maybe(0.25, { revision: `${this.#revision()}` }),
      ...this.#maybe(0.4, { sort_order: draw.pick(["ASCEND", "DESCEND"]) }),
      ...this.#maybe(0.4, { sort_target: draw.pick(["VERSION", "CREATE", "MOD", "VALUE"]) }),
      ...Object.fromEntries(filters),
      serializable: draw.chance(0.2),
      keys_only: draw.chance(0.2),
      count_only: draw.chance(0.1),
    };
  }

  #txn(depth: number, mayDelete = true): Request {
    return {
      compare: Array.from({ length: this.#draw.between(0, 2) }, () => this.#compare()),
      success: this.#operations(depth, mayDelete),
      failure: this.#operations(depth, mayDelete),
    };
  }

  /**
   * Returns a branch. etcd overlooks that a put key is also deleted if the range has no end, or is in a
   * later nested transaction, and can crash after the next compaction. So neither is drawn.
   */
  #operations(depth: number, mayDelete: boolean): Request[] {
    const draw = this.#draw;
    let nested = 0;
    return Array.from({ length: draw.between(0, 4 - depth) }, () => {
      if (depth < 2 && draw.chance(0.2)) {
        return { request_txn: this.#txn(depth + 1, mayDelete && nested++ === 0) };
      }
      if (mayDelete && draw.chance(0.2)) {
        const [key, range_end] = [this.#key(), draw.pick(KEYS)];
        const range = this.#maybe(range_end > key && key !== "" ? 0.5 : 0, { range_end });
        return { request_delete_range: { key, ...range, prev_kv: draw.chance(0.5) } };
      }
      return draw.chance(0.5) ? { request_put: this.#put() } : { request_range: this.#range() };
    });
  }

  #compare(): Request {
    const draw = this.#draw;
    const targets = Object.entries(COMPARED_FIELDS);
    const [target, own] = draw.pick(targets);
    // At times the operand belongs to another target, or is missing.
    const field = draw.chance(0.05) ? draw.pick(targets)[1] : own;
    const operand = field === "value"
      ? draw.pick(VALUES)
      : field === "lease"
      ? draw.pick(["0", ...LEASES])
      : this.#operand();
    return {
      ...this.#keys(0.25),
      target,
      result: draw.pick(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]),
      ...this.#maybe(0.95, { [field]: operand }),
    };
  }

  #keys(rangeChance: number): Request {
    const range_end = this.#draw.chance(0.4) ? "\0" : this.#draw.pick(KEYS);
    return { key: this.#key(), ...this.#maybe(rangeChance, { range_end }) };
  }

  #key(): string {
    return this.#draw.chance(0.005) ? "" : this.#draw.pick(KEYS);
  }

  /** Returns a number to compare a version or a revision with. */
  #operand(): string {
    const recent = `${this.#at.revision - this.#draw.between(0, 12)}`;
    return this.#draw.pick([recent, recent, recent, "0", "1", "2", "-1", INT64_MAX, INT64_MIN]);
  }

  /** Returns a revision in the history, or just outside it. */
  #revision(): number {
    const { revision, compacted } = this.#at;
    if (this.#draw.chance(0.6)) return this.#draw.between(compacted, revision);
    return this.#draw.pick([compacted - 1, compacted, compacted + 1, revision, revision + 1]);
  }

  #maybe<T extends Request>(probability: number, fields: T): Partial<T> {
    return this.#draw.chance(probability) ? fields : {};
  }
}
