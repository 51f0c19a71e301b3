/**
 * Operations for people who look through the store: folders, search, changes and differences.
 *
 * @module
 */

import * as z from "zod";
import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { unescapeBytes } from "@raftkv/core/codec";
import { type Key, KEY_FIRST, type KvRecord, STORED_KEY_BYTES_MAX } from "@raftkv/core/kv";
import { readChanges, readDiff } from "./changes.ts";
import { readFolder } from "./folder.ts";
import { Scan } from "./scan.ts";
import { searchKeys } from "./search.ts";
import { keyItemJson, keyJson } from "../../json/kv_json.ts";
import { bound, callOf, flag, integer, revision, rule } from "../fields.ts";
import { RANGE, rangeOf } from "../keys.ts";
import { operation } from "../operation.ts";
import { limit, READ, readableRevision, readCall, type ReadFields, toRead } from "../read.ts";
import type { ReadCall } from "../service_call.ts";

const SCAN = { prefix: RANGE.prefix, revision, limit, ...READ };
const failures = ["compacted", "future_revision"] as const;
// A page may end at a key of Deno KV or etcd, which can be longer than a bound, and need not be UTF-8.
const startAfter = z.string(rule("must be a string")).transform(unescapeBytes).refine(
  (bytes) => bytes !== null && bytes.length <= STORED_KEY_BYTES_MAX,
  rule("must not exceed the maximum key length"),
).transform((bytes) => bytes as Key).optional().meta({
  description: "The `next` of the previous page.",
});
const part = bound.refine((bytes) => bytes !== "", rule("must not be empty"));

/** Lists a folder. */
export const folder = operation("folder", {
  fields: {
    ...SCAN,
    startAfter,
    delimiter: part.optional().meta({
      description:
        "The end of a folder's name; by default `/`, except within a string of a Deno KV key.",
    }),
  },
  failures,
  call: ({ startAfter: after, delimiter, ...request }) =>
    scanCall(request, async (scan, scope) => {
      const page = await readFolder(scan, { ...scope, after, delimiter });
      const folders = [...page.folders].map(([prefix, count]) =>
        `{"prefix":${keyJson(prefix)},"count":${count}}`
      );
      return `{"folders":[${folders}],"count":${page.count},${pageFields(page, scope)}}`;
    }),
});

/** Searches keys and values. */
export const search = operation("search", {
  fields: {
    ...SCAN,
    startAfter,
    contains: part.meta({
      description:
        "The string to find, compared by bytes. Deno KV data is also searched as people see it.",
    }),
    values: flag.optional().meta({ description: "Whether to search the values too." }),
  },
  failures,
  call: ({ startAfter: after, contains, values = false, ...request }) =>
    scanCall(request, async (scan, scope) => {
      const page = await searchKeys(scan, { ...scope, after, contains, values });
      return `{${pageFields(page, scope)}}`;
    }),
});

/** Lists the latest revisions. */
export const changes = operation("changes", {
  fields: SCAN,
  failures,
  call: (request) =>
    scanCall(
      request,
      async (scan, { revision: to, limit }) =>
        JSON.stringify(await readChanges(scan, rangeOf(request), { to, limit })),
    ),
});

/** Compares two revisions. */
export const diff = operation("diff", {
  fields: { ...SCAN, from: integer(1).meta({ description: "The earlier revision." }) },
  failures,
  call: (request) =>
    scanCall(request, async (scan, { revision: to, limit }) => {
      const from = readableRevision(scan.view, request.from);
      if (from > to) throw new ApiError("invalid_argument", `Revision ${from} is after ${to}.`);
      return JSON.stringify(await readDiff(scan, rangeOf(request), { from, to, limit }));
    }),
});

/** The fields of every scan, with their defaults. */
interface Scope {
  readonly prefix: Key;
  readonly revision: number;
  readonly limit: number;
}

function scanCall(
  request: ReadFields & { readonly [Name in keyof Scope]?: Scope[Name] | undefined },
  respond: (scan: Scan, scope: Scope) => Promise<string>,
): ReadCall {
  const { prefix = KEY_FIRST, limit = LIMITS.listItemsDefault } = request;
  return readCall(request, toRead(rangeOf({ prefix })), async (reader, { service }) => {
    const revision = readableRevision(reader, request.revision);
    const scan = new Scan(reader, service, callOf(request));
    return { json: await respond(scan, { prefix, revision, limit }), revision };
  });
}

function pageFields(
  { records, next }: { readonly records: readonly KvRecord[]; readonly next: Key | null },
  { revision }: Scope,
): string {
  const items = records.map(keyItemJson);
  return `"items":[${items}],"next":${next === null ? null : keyJson(next)},"revision":${revision}`;
}
