// The reads and writes of a handle as the client sends them. They stay objects for a node on the same
// thread, and are encoded for any other.

import type { Touch } from "@raftkv/client/kv-connect";
import {
  ATOMIC_WRITE,
  type AtomicWrite,
  type Mutation,
  MUTATION_TYPE,
  SNAPSHOT_READ,
  type SnapshotRead,
} from "@raftkv/core/kv-connect";
import { QUEUE_RANGE } from "./queue/layout.ts";
import { inDenoEncoding } from "./value_codec.ts";

/** About the bytes of a range, check or mutation besides its key and value. */
const ITEM_OVERHEAD_BYTES = 32;
/** How many times as long a key can be in the store. */
const KEY_GROWTH_MAX = 7;
/**
 * The stored size up to which a write keeps its JSON. A larger one has V8's format, in which a node
 * stores the values if JSON would not fit into one command.
 */
const JSON_WRITE_BYTES_MAX = 1_400_000;

/** A `SnapshotRead`. */
export class ReadMessage {
  readonly fields: SnapshotRead;
  readonly length: number = 0;

  constructor(read: SnapshotRead) {
    this.fields = { ...read, takesJson: true };
    for (const { start = "", end = "" } of read.ranges ?? []) {
      this.length += ITEM_OVERHEAD_BYTES + start.length + end.length;
    }
  }

  encode(): Uint8Array {
    return SNAPSHOT_READ.encode(this.fields);
  }
}

/** An `AtomicWrite`. */
export class WriteMessage {
  readonly fields: AtomicWrite;
  readonly length: number;

  constructor(write: AtomicWrite) {
    const items: readonly Mutation[] = [...write.checks ?? [], ...write.mutations ?? []];
    let [keyBytes, otherBytes] = [0, 0];
    for (const { key = "", value } of items) {
      keyBytes += key.length;
      otherBytes += ITEM_OVERHEAD_BYTES + (value?.data?.length ?? 0);
    }
    const fits = KEY_GROWTH_MAX * keyBytes + otherBytes <= JSON_WRITE_BYTES_MAX;
    this.fields = fits ? write : withoutJson(write);
    this.length = keyBytes + otherBytes;
  }

  encode(): Uint8Array {
    return ATOMIC_WRITE.encode(this.fields);
  }
}

function withoutJson(write: AtomicWrite): AtomicWrite {
  const mutations = (write.mutations ?? []).map((each) =>
    each.value ? { ...each, value: inDenoEncoding(each.value) } : each
  );
  return { ...write, mutations };
}

/**
 * Returns the keys on which a write must follow earlier ones. Of the keys of queues, only the guarded
 * ones count: every message writes its queue's signal, and has its order in its own key.
 */
export function touchesOf(
  { checks = [], mutations = [], guardedKeys = [] }: AtomicWrite & {
    readonly guardedKeys?: readonly string[];
  },
): readonly Touch[] {
  const changed = mutations.map(({ key = "", mutationType: type }): Touch => {
    if (type === MUTATION_TYPE.deletePrefix) return { key, isPrefix: true };
    if (type === MUTATION_TYPE.set || type === MUTATION_TYPE.delete) return { key };
    // A versionstamp makes a new key below the given one.
    return { key: type === MUTATION_TYPE.setVersionstampedKey ? `${key}\0` : key, kind: `${type}` };
  });
  return [...checks.map(({ key = "" }) => ({ key, kind: "read" })), ...changed]
    .filter(({ key }) => key < QUEUE_RANGE.start || key >= QUEUE_RANGE.end)
    .concat(guardedKeys.map((key) => ({ key })));
}
