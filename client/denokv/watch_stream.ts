// The states of watched keys as a stream.

import { bytesEqual } from "@raftkv/core/bytes";
import type { KvEntry } from "@raftkv/core/kv-connect";
import type { Database } from "./database.ts";
import type { KvEntryMaybe, KvKey } from "./deno_kv.ts";
import { decodeOptionalEntry } from "./entry.ts";
import { decodeKey, encodeKey } from "./key_codec.ts";
import { checkLimit } from "./refusal.ts";

/**
 * Returns a stream of the watched keys' entries. A watch that moves to another node receives the
 * same state again; the stream passes that on only with `raw`.
 *
 * @throws {TypeError} if there are too many keys, or one is wrong
 */
export function watchStream(
  database: Database,
  { keys, raw }: { readonly keys: readonly KvKey[]; readonly raw: boolean },
): ReadableStream<KvEntryMaybe<unknown>[]> {
  const encoded = checkLimit(keys, "watchedKeys").map((key) =>
    checkLimit(encodeKey(key), "readKeyBytes")
  );
  const cancelled = new AbortController();
  const states = database.watch(encoded, cancelled.signal);

  async function* changes(): AsyncGenerator<KvEntryMaybe<unknown>[], void> {
    let last: readonly (KvEntry | undefined)[] | undefined;
    for await (const entries of states) {
      if (!raw && last?.every((entry, index) => isSameWrite(entry, entries[index]))) continue;
      last = entries;
      yield encoded.map((key, index) => decodeOptionalEntry(decodeKey(key), entries[index]));
    }
  }

  return streamOf(changes(), cancelled);
}

/** Returns a stream of what a generator yields. Cancelling it aborts the controller, which must end the generator. */
export function streamOf<T>(
  source: AsyncGenerator<T, void>,
  cancelled: AbortController,
): ReadableStream<T> {
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await source.next();
      if (cancelled.signal.aborted) return;
      if (done) controller.close();
      else controller.enqueue(value);
    },
    async cancel() {
      cancelled.abort();
      await source.return();
    },
  });
}

/**
 * Whether two entries come from the same write. It compares the values too, since a new store
 * reuses the versionstamps of the one that it replaces.
 */
function isSameWrite(a: KvEntry | undefined, b: KvEntry | undefined): boolean {
  const none = new Uint8Array();
  return a?.versionstamp === b?.versionstamp && bytesEqual(a?.value ?? none, b?.value ?? none);
}
