// Reads the rows of `raftkv du`.

import type { Client, ReadOptions } from "@raftkv/client";
import { compareKeys } from "@raftkv/client/bulk";
import { LIMITS } from "@raftkv/core";

/** The number and total size of a group of keys. */
interface KeyCountAndBytes {
  readonly count: number;
  readonly sizeBytes: number;
  readonly memoryBytes: number;
}

/**
 * One row of `raftkv du`: a folder, a key, or the total of those entries of the folder `restOf`
 * that `--limit` leaves out.
 */
export type Row =
  & ({ readonly prefix: string } | { readonly key: string } | { readonly restOf: string })
  & KeyCountAndBytes
  & {
    /** The nesting level of the row in the output; 0 at the top. */
    readonly depth: number;
  };

/** One or more rows that are printed with one write. */
type Rows = readonly Row[];

/** The folder to list, and the maximum number of entries to show for it. */
interface FolderListOptions extends ReadOptions {
  readonly prefix: string;
  readonly limit: number;
}

/**
 * The deepest level to which folders are expanded. Each expanded folder costs another scan of most
 * keys.
 */
const DEPTH_MAX = 5;
const PAGE_ROWS = 500;

/**
 * Yields the row of a folder, and then its largest entries. A subfolder with more than half of the
 * top folder's memory is expanded too, down to `DEPTH_MAX`, if a request can name it.
 */
export async function* largestRows(
  client: Client,
  listing: FolderListOptions,
): AsyncGenerator<Rows> {
  const read = (prefix: string) => client.sizes({ ...listing, prefix, collapse: true });
  const top = await read(listing.prefix);
  if (top.count === 0) return;
  yield [{ prefix: listing.prefix, ...sizesWithDefaults(top), depth: 0 }];
  yield* inside(listing.prefix, top, 1);

  async function* inside(prefix: string, folder: typeof top, depth: number): AsyncGenerator<Rows> {
    const rows = rowsOfFolderPage(folder, depth).sort((a, b) => b.memoryBytes - a.memoryBytes);
    for (const row of rows) {
      yield [row];
      const isLarge = row.memoryBytes > top.memoryBytes / 2;
      if ("prefix" in row && isLarge && depth < DEPTH_MAX && isValidRequestPrefix(row.prefix)) {
        yield* inside(row.prefix, await read(row.prefix), depth + 1);
      }
    }
    const restOf = (name: keyof KeyCountAndBytes) =>
      rows.reduce((rest, row) => rest - row[name], folder[name]);
    if (restOf("count") === 0) return;
    yield [{
      restOf: prefix,
      count: restOf("count"),
      sizeBytes: restOf("sizeBytes"),
      memoryBytes: restOf("memoryBytes"),
      depth,
    }];
  }
}

/** Yields the entries of a folder at one revision, in the order of their names. */
export async function* rowsByName(
  client: Client,
  listing: FolderListOptions,
): AsyncGenerator<Rows> {
  const wanted = { ...listing, collapse: true, details: true, sizes: true };
  let position = {};
  for (let left = listing.limit; left > 0;) {
    const page = await client.folder({ ...wanted, ...position, limit: Math.min(PAGE_ROWS, left) });
    const rows = rowsOfFolderPage(page, 0);
    if (rows.length > 0) yield rows.sort((a, b) => compareKeys(nameOf(a), nameOf(b)));
    if (page.next === null) return;
    left -= rows.length;
    position = { startAfter: page.next, revision: page.revision };
  }
}

function rowsOfFolderPage(
  { folders, items }: Pick<Awaited<ReturnType<Client["folder"]>>, "folders" | "items">,
  depth: number,
): Exclude<Row, { readonly restOf: string }>[] {
  return [
    ...folders.map((folder) => ({ prefix: folder.prefix, ...sizesWithDefaults(folder), depth })),
    ...items.map((item) => ({ key: item.key, ...sizesWithDefaults(item), depth })),
  ];
}

function sizesWithDefaults(
  { count = 1, sizeBytes = 0, memoryBytes = 0 }: Partial<KeyCountAndBytes>,
): KeyCountAndBytes {
  return { count, sizeBytes, memoryBytes };
}

function nameOf(row: { readonly prefix: string } | { readonly key: string }): string {
  return "key" in row ? row.key : row.prefix;
}

/** Whether a request can name a prefix. Keys of etcd and Deno KV may be longer, or not UTF-8. */
function isValidRequestPrefix(prefix: string): boolean {
  return prefix.isWellFormed() && Buffer.byteLength(prefix) <= LIMITS.keyBytesMax;
}
