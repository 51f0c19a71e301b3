// Operations for people who look through the store: folders, sizes, search, changes and differences.

import * as z from "zod";
import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { unescapeBytes } from "@raftkv/core/codec";
import { type Key, KEY_FIRST, STORED_KEY_BYTES_MAX } from "@raftkv/core/kv";
import { readChanges, readDiff } from "./changes.ts";
import { readFolder } from "./folder.ts";
import { foldersField, itemsFields, pagingFields } from "./listing.ts";
import { valueSearcher } from "./matcher.ts";
import { type Position, takePage } from "./paging.ts";
import { Scan } from "./scan.ts";
import { matchesOf } from "./search.ts";
import { readLargest } from "./sizes.ts";
import { bound, callOptionsOf, errorMessage, flag, integer, revision } from "../fields.ts";
import { RANGE_FIELDS, rangeOf } from "../keys.ts";
import { operation, type Parsed } from "../operation.ts";
import {
  limit,
  rangeReadPermission,
  READ_FIELDS,
  readableRevision,
  readCall,
  type ReadFields,
} from "../read.ts";
import type { ReadCall } from "../../service/calls/service_call.ts";

const SCAN_FIELDS = { prefix: RANGE_FIELDS.prefix, revision, limit, ...READ_FIELDS };
const failures = ["compacted", "future_revision"] as const;
// A page may end at a key of Deno KV or etcd, which can be longer than `bound` allows, and need not
// be UTF-8.
const pageBound = z.string(errorMessage("must be a string")).transform(unescapeBytes).refine(
  (bytes) => bytes !== null && bytes.length <= STORED_KEY_BYTES_MAX,
  errorMessage("must not exceed the maximum key length"),
).transform((bytes) => bytes as Key).optional();
const nonEmptyBound = bound.refine((bytes) => bytes !== "", errorMessage("must not be empty"));

const PAGING_FIELDS = {
  startAfter: pageBound.meta({ description: "The `next` of the previous page." }),
  endBefore: pageBound.meta({ description: "The `previous` of the next page." }),
  details: flag.optional().meta({
    description: "Whether each key has a preview of its value, its sizes and its time.",
  }),
};

const FOLDER_FIELDS = {
  delimiter: nonEmptyBound.optional().meta({
    description:
      "The end of a folder's name; by default `/`, except within a string of a Deno KV key.",
  }),
  collapse: flag.optional().meta({
    description: "Whether to list the only child of a folder in the place of that folder.",
  }),
};

/** Lists one page of the keys and subfolders directly below a prefix. */
export const folder = operation("folder", {
  fields: {
    ...SCAN_FIELDS,
    ...PAGING_FIELDS,
    ...FOLDER_FIELDS,
    sizes: flag.optional().meta({
      description: "Whether each folder has its sizes. The node then reads all their keys.",
    }),
  },
  failures,
  call: ({ delimiter, collapse = false, sizes = false, details = false, ...request }) => {
    const bounds = boundsOf(request);
    return scanCall(request, async (scan, scope) => {
      const page = await readFolder(scan, { ...scope, ...bounds, delimiter, collapse, sizes });
      const folders = foldersField(page.children);
      const items = await itemsFields(scan, page.children, { ...scope, details });
      return `{${folders},"count":${page.count},${items},${pagingFields(page)}}`;
    });
  },
});

/** Finds the largest keys and folders. */
export const sizes = operation("sizes", {
  fields: { ...SCAN_FIELDS, ...FOLDER_FIELDS },
  failures,
  call: ({ delimiter, collapse = false, ...request }) =>
    scanCall(request, async (scan, scope) => {
      const { total, children } = await readLargest(scan, { ...scope, delimiter, collapse });
      const items = await itemsFields(scan, children, { ...scope, details: true });
      return `{${foldersField(children)},${items},${JSON.stringify(total).slice(1)}`;
    }),
});

/** Searches keys and values. */
export const search = operation("search", {
  fields: {
    ...SCAN_FIELDS,
    ...PAGING_FIELDS,
    contains: nonEmptyBound.meta({
      description:
        "The string to find, compared by bytes. Deno KV data is also searched as people see it.",
    }),
    values: flag.optional().meta({ description: "Whether to search the values too." }),
    wholeKey: flag.optional().meta({
      description:
        "Whether a match may start inside `prefix`, so that a search for a full key finds it.",
    }),
    ignoreCase: flag.optional().meta({
      description: "Whether to ignore the case of Latin, Greek and Cyrillic letters.",
    }),
  },
  failures,
  call: (fields) => {
    const {
      contains,
      values = false,
      wholeKey = false,
      ignoreCase = false,
      details = false,
      ...request
    } = fields;
    const bounds = boundsOf(request);
    return scanCall(request, async (scan, scope) => {
      const wanted = { ...scope, ...bounds, contains, values, wholeKey, ignoreCase };
      const page = await takePage(matchesOf(scan, wanted), wanted);
      const indexIn = values ? valueSearcher(wanted) : undefined;
      const items = await itemsFields(scan, page.entries, { ...scope, details, indexIn });
      return `{${items},${pagingFields(page)}}`;
    });
  },
});

/** Lists the latest revisions that changed keys with a prefix. */
export const changes = operation("changes", {
  fields: SCAN_FIELDS,
  failures,
  call: (request) =>
    scanCall(
      request,
      async (scan, { revision: to, limit }) =>
        JSON.stringify(await readChanges(scan, rangeOf(request), { to, limit })),
    ),
});

/** Lists the keys with a prefix that differ between two revisions. */
export const diff = operation("diff", {
  fields: { ...SCAN_FIELDS, from: integer(1).meta({ description: "The earlier revision." }) },
  failures,
  call: (request) =>
    scanCall(request, async (scan, { revision: to, limit }) => {
      const from = readableRevision(scan.view, request.from);
      if (from > to) throw new ApiError("invalid_argument", `Revision ${from} is after ${to}.`);
      return JSON.stringify(await readDiff(scan, rangeOf(request), { from, to, limit }));
    }),
});

/** The fields that every browse request has, with their defaults filled in. */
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
  return readCall(
    request,
    rangeReadPermission(rangeOf({ prefix })),
    async (reader, { service }) => {
      const revision = readableRevision(reader, request.revision);
      const scan = new Scan(reader, service, callOptionsOf(request));
      return { json: await respond(scan, { prefix, revision, limit }), revision };
    },
  );
}

function boundsOf(
  { startAfter, endBefore }: Partial<Parsed<typeof PAGING_FIELDS>>,
): Omit<Position, "limit"> {
  if (startAfter !== undefined && endBefore !== undefined) {
    throw new ApiError("invalid_argument", "Specify either startAfter or endBefore, not both.");
  }
  return { after: startAfter, before: endBefore };
}
