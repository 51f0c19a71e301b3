// The states of watched keys as a stream.

import type { Database } from "./database.ts";
import type { KvEntryMaybe, KvKey } from "./deno_kv.ts";
import { entryMaybeOf } from "./entry.ts";
import { decodeKey, encodeKey } from "./key_codec.ts";
import { limited } from "./refusal.ts";

/**
 * Watches keys. A watch that moves to another node receives their state again, which only a `raw`
 * stream repeats.
 *
 * @throws {TypeError} if there are too many keys, or one is wrong
 */
export function watchStream(
  database: Database,
  { keys, raw }: { readonly keys: readonly KvKey[]; readonly raw: boolean },
): ReadableStream<KvEntryMaybe<unknown>[]> {
  const encoded = limited(keys, "watchedKeys").map((key) =>
    limited(encodeKey(key), "readKeyBytes")
  );
  const cancelled = new AbortController();
  const states = database.watch(encoded, cancelled.signal);

  async function* changes(): AsyncGenerator<KvEntryMaybe<unknown>[], void> {
    let last: string | undefined;
    for await (const entries of states) {
      const versions = JSON.stringify(entries.map((entry) => entry?.versionstamp));
      if (versions === last && !raw) continue;
      last = versions;
      yield encoded.map((key, index) => entryMaybeOf(decodeKey(key), entries[index]));
    }
  }

  const source = changes();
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
