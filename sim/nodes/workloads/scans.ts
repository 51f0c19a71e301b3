// The workload that tests the routes for browsing the store (I23): all views of one revision must
// agree, even while other workloads keep writing. `workload.ts` explains how workloads run.
//
// Each step lists the keys of the other workloads at one revision, as newline-delimited JSON. It
// compares that list with the responses of `/v1/folder`, `/v1/search`, `/v1/diff` and `/v1/changes`
// for the same revision.
//
// A violation:
// 1. The list at revision 20 contains 5 keys under a prefix.
// 2. Another workload adds a key under that prefix.
// 3. `/v1/folder` at revision 20 counts 6 keys.

import { assert, assertEquals } from "@std/assert";
import type {
  ChangesAnswer,
  DiffAnswer,
  FolderAnswer,
  KeyJson,
  SearchAnswer,
} from "@raftkv/core/api";
import { noResponseFailure } from "../clients/store_client.ts";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const PREFIX = "data/";
const BROWSE_PAGE_SIZE = 50;

/**
 * The workload that tests that the routes for browsing the store agree at one revision. It only
 * reads.
 */
export const SCANS_WORKLOAD: Workload = {
  rule: "serializable",
  users: 3,
  pauseMs: 2_000,
  create: () => ({
    async step(user) {
      const revision = await user.revision();
      const at = `prefix=${PREFIX}&revision=${revision}`;
      const keys = await listKeysViaNdjson(user, at);
      const browse = <T>(route: string, query = "") =>
        user.plain().request<T>("GET", `/v1/${route}?${at}&limit=${BROWSE_PAGE_SIZE}${query}`);

      for (const { prefix, count } of (await browse<FolderAnswer>("folder")).folders) {
        assertEquals(count, keys.filter(({ key }) => key.startsWith(prefix)).length, prefix);
      }

      // The search text contains a slash, and no value does. So the search has to read the values,
      // but only keys can match.
      const number = user.draw.between(0, 200);
      const [text, start, flags] = number % 2 === 0
        ? [`/${number}`, PREFIX.length, ""]
        : [`${PREFIX}${number}`.toUpperCase(), 0, "&wholeKey=true&ignoreCase=true"];
      const { items } = await browse<SearchAnswer>(
        "search",
        `&contains=${text}&values=true${flags}`,
      );
      const matches = keys.filter(({ key }) => key.includes(text.toLowerCase(), start)).slice(
        0,
        BROWSE_PAGE_SIZE,
      );
      assertEquals(items.map(({ key }) => key), matches.map(({ key }) => key));

      const from = Math.max(1, revision - user.draw.size(500));
      const diff = await browse<DiffAnswer>("diff", `&from=${from}`);
      const [latest] = (await browse<ChangesAnswer>("changes")).revisions;
      assert(diff.count >= keys.filter(({ modRevision }) => modRevision > from).length);
      for (const { key, after } of [...diff.changes, ...latest?.changes ?? []]) {
        assertEquals(after, keys.find((each) => each.key === key)?.modRevision ?? 0, key);
      }
    },
  }),
};

async function listKeysViaNdjson(user: User, query: string): Promise<KeyJson[]> {
  const headers = { accept: "application/x-ndjson" };
  const response = await user.plain().fetch(`/v1/kv?${query}&keysOnly=true`, { headers });
  const lines = (await response.text()).split("\n").slice(0, -1).map((line) => JSON.parse(line));
  const count = lines.pop()?.count;
  if (count === undefined) throw noResponseFailure("The list broke off");
  assertEquals(lines.length, count);
  return lines;
}
