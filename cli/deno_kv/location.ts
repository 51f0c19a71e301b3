// Recognizes databases of Deno KV on a command line.

import type { Flag } from "../flag.ts";

/** The flag that selects the cluster's Deno KV database for an import or export. */
export const DATABASE_FLAG = {
  name: "database",
  value: "NAME",
  summary: "Deno KV database of the cluster (default: default)",
} as const satisfies Flag;

const SQLITE_HEADER = "SQLite format 3\0";

/** Whether an argument names a server, not a file. */
export function isServerUrl(location: string): boolean {
  return /^https?:\/\//i.test(location);
}

/** Whether a stream begins like a SQLite file. It cancels the stream. */
export async function detectSqliteAndCancelStream(
  stream: ReadableStream<Uint8Array>,
): Promise<boolean> {
  const reader = stream.getReader();
  const head = await reader.read().then(({ value }) => value, () => undefined);
  // The cancellation of one branch of a tee resolves only when the other has ended.
  reader.cancel().catch(() => {});
  return new TextDecoder().decode(head?.subarray(0, SQLITE_HEADER.length)) === SQLITE_HEADER;
}
