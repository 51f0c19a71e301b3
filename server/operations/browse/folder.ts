// Lists keys as folders. The store's tree counts the keys of a folder without visiting each, and
// the listing skips over them. Counting at an earlier revision reads either the changes since then or
// all keys, whichever is cheaper.

import type { Key } from "@raftkv/core/kv";
import {
  childrenOf,
  collapseSingleChildFolders,
  deepestFolderWithAllKeys,
  type ParentFolder,
  rangeOfPrefix,
  subfolderContaining,
} from "./children.ts";
import type { ListedChild } from "./listing.ts";
import { type AdjacentPageBounds, type PageBounds, takePage } from "./paging.ts";
import type { Scan } from "./scan.ts";
import { measureFolder } from "./sizes.ts";

/** A request for one page of a folder. */
interface FolderRequest extends ParentFolder, PageBounds {
  /** Whether to skip folders that have one child. */
  readonly collapse: boolean;
  /** Whether to add up the sizes of the page's folders. */
  readonly sizes: boolean;
}

/** One page of a folder. */
interface FolderPage extends AdjacentPageBounds {
  readonly children: readonly ListedChild[];
  /** The number of all keys with the prefix. */
  readonly count: number;
}

/** The number of keys below each of some prefixes. */
type KeyCountsByPrefix = Map<Key, number>;

/** Reading one change from the history takes about as long as scanning this many keys. */
const CHANGE_COST_IN_SCANNED_KEYS = 20;
/**
 * How many changes `countKeysByUndoingChanges` may read even for a tiny folder, since so few take negligible time.
 */
const UNDONE_CHANGES_BUDGET_MIN = 16;

/** Reads one page of a folder. */
export async function readFolder(scan: Scan, asked: FolderRequest): Promise<FolderPage> {
  const { prefix } = asked.collapse ? await deepestFolderWithAllKeys(scan, asked) : asked;
  const request = { ...asked, prefix };
  const { entries, ...neighbours } = await takePage(childrenOf(scan, request), request);
  const folders = entries.filter(({ record }) => record === null).map(({ key }) => key);
  const wanted = { ...request, prefixes: [prefix, ...folders] };
  const counts = await countKeysByUndoingChanges(scan, wanted) ??
    await countKeysByScanning(scan, wanted);
  const children: ListedChild[] = [];
  for (const entry of entries) {
    const child = request.collapse ? await collapseSingleChildFolders(scan, entry, request) : entry;
    const sizes = request.sizes && child.record === null
      ? await measureFolder(scan, { ...request, prefix: child.key })
      : { count: counts.get(entry.key) ?? 1 };
    children.push({ ...child, sizes });
  }
  return { children, count: counts.get(prefix)!, ...neighbours };
}

type FolderKeyCountRequest = ParentFolder & { readonly prefixes: readonly Key[] };

/**
 * Counts the keys of folders at a past revision, by undoing the later changes in the current
 * counts. Returns null if there are too many changes.
 */
async function countKeysByUndoingChanges(
  scan: Scan,
  request: FolderKeyCountRequest,
): Promise<KeyCountsByPrefix | null> {
  const { view } = scan;
  const { prefix, prefixes, revision } = request;
  const counts: KeyCountsByPrefix = new Map();
  for (const each of prefixes) counts.set(each, await scan.count(rangeOfPrefix(each)));
  const add = createKeyCountUpdater(counts, request);
  let budget = UNDONE_CHANGES_BUDGET_MIN + counts.get(prefix)! / CHANGE_COST_IN_SCANNED_KEYS;
  const since = { from: revision, to: view.revision };
  for await (const { events } of scan.revisions(rangeOfPrefix(prefix), since)) {
    budget -= events.length;
    if (budget < 0) return null;
    for (const event of events) {
      if (event.kind === "delete") add(event.key, 1);
      else if (event.before === null) add(event.record.key, -1);
    }
  }
  return counts;
}

async function countKeysByScanning(
  scan: Scan,
  request: FolderKeyCountRequest,
): Promise<KeyCountsByPrefix> {
  const { prefix, prefixes, revision } = request;
  const counts = new Map(prefixes.map((each) => [each, 0]));
  const add = createKeyCountUpdater(counts, request);
  const all = { ...rangeOfPrefix(prefix), revision, keysOnly: true, limit: 1_000 };
  for await (const page of scan.pages(all)) for (const { key } of page) add(key, 1);
  return counts;
}

/**
 * Returns a function that adds `delta` to the counts of the listed folder and of the subfolder that
 * contains a key.
 */
function createKeyCountUpdater(
  counts: KeyCountsByPrefix,
  request: ParentFolder,
): (key: Key, delta: number) => void {
  return (key, delta) => {
    for (const prefix of [request.prefix, subfolderContaining(key, request)]) {
      if (prefix !== null && counts.has(prefix)) counts.set(prefix, counts.get(prefix)! + delta);
    }
  };
}
