// Finds the keys and ranges that a write of the native API or of Deno KV changes, compares or reads, and
// tells whether it is small.

import { bytesOf } from "@raftkv/client/bulk/internal";
import type { OrderedWrite } from "@raftkv/client/direct/internal";
import { type AtomicWrite, MUTATION_TYPE } from "@raftkv/core/kv-connect";

type Call = OrderedWrite<unknown>["call"];

/** The keys from `start` up to, but without, `end`. */
export interface KeyRange {
  readonly start: string;
  readonly end: string;
}

/** The keys and ranges of a write, with one character for each byte, so that `<` compares them. */
export interface Footprint {
  readonly keys: Set<string>;
  readonly ranges: KeyRange[];
}

/** A character that is greater than any byte. */
const AFTER_BYTES = "\u0100";

/** The range of all keys. */
export const ALL_KEYS: KeyRange = { start: "", end: AFTER_BYTES };

/** The limits of a small write, which keep its cost within the write queue's `SMALL_COST_MAX`. */
const SMALL_LENGTH_MAX = 1_024;
const SMALL_KEYS_MAX = 2;

/** Whether a node is likely to propose a write of this length at once, even during an import. */
export function isSmall({ op, fields, decoded }: Call, length: number): boolean {
  if (length > SMALL_LENGTH_MAX) return false;
  if (op !== "atomicWrite") return "key" in fields;
  const { checks = [], mutations = [] } = decoded as AtomicWrite;
  return Math.max(checks.length, mutations.length) <= SMALL_KEYS_MAX &&
    mutations.every(({ mutationType }) => mutationType !== MUTATION_TYPE.deletePrefix);
}

/** Returns the footprint of a write. That of a malformed one, which the node refuses, may be incomplete. */
export function footprintOf({ op, fields, decoded }: Call): Footprint {
  const footprint: Footprint = { keys: new Set(), ranges: [] };
  if (op === "atomicWrite") addAtomicWrite(footprint, decoded as AtomicWrite);
  else if (op === "txn") addTxn(footprint, fields);
  else if (op === "deleteRange" || "key" in fields) addSelection(footprint, fields);
  return footprint;
}

function addAtomicWrite({ keys, ranges }: Footprint, write: AtomicWrite): void {
  const { checks = [], mutations = [] } = write;
  for (const { key = "" } of checks) keys.add(key);
  for (const { key = "", mutationType } of mutations) {
    // The last part of a versionstamped key is not known yet. This key below the same prefix stands for it.
    const firstBelow = `${key}\0`;
    if (mutationType === MUTATION_TYPE.deletePrefix) {
      ranges.push({ start: firstBelow, end: key + AFTER_BYTES });
    } else keys.add(mutationType === MUTATION_TYPE.setVersionstampedKey ? firstBelow : key);
  }
}

function addTxn(footprint: Footprint, txn: unknown): void {
  const { compare, success, failure } = Object(txn);
  for (const comparison of listOf(compare)) addSelection(footprint, comparison);
  for (const operation of [...listOf(success), ...listOf(failure)]) {
    for (const [kind, fields] of Object.entries(Object(operation))) {
      if (kind === "txn") addTxn(footprint, fields);
      else addSelection(footprint, fields);
    }
  }
}

function addSelection({ keys, ranges }: Footprint, selection: unknown): void {
  const { key, prefix, start, end } = Object(selection);
  if (typeof key === "string") keys.add(bytesOf(key));
  else if (typeof prefix === "string") {
    ranges.push({ start: bytesOf(prefix), end: bytesOf(prefix) + AFTER_BYTES });
  } else ranges.push({ start: boundOf(start), end: boundOf(end) || AFTER_BYTES });
}

function boundOf(bound: unknown): string {
  return typeof bound === "string" ? bytesOf(bound) : "";
}

function listOf(list: unknown): readonly unknown[] {
  return Array.isArray(list) ? list : [];
}
