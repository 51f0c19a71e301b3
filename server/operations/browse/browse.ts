// Operations for people who look through the store: folders, sizes, search, changes and differences.

import * as z from "zod";
import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { unescapeBytes } from "@raftkv/core/codec";
import { type Key, KEY_FIRST, STORED_KEY_BYTES_MAX } from "@raftkv/core/kv";
import { readChanges, readDiff } from "./changes.ts";
import { readFolder } from "./folder.ts";
import { foldersField, itemsJsonFields, pagingFields } from "./listing.ts";
import { valueSearcher } from "./matcher.ts";
import { type PageBounds, takePage } from "./paging.ts";
import { Scan } from "./scan.ts";
import { findMatchingKeys } from "./search.ts";
import { readLargestChildren } from "./sizes.ts";
import {
  callOptionsOf,
  integerSchema,
  rangeBoundSchema,
  revision,
  strictBooleanSchema,
  zodErrorOption,
} from "../fields.ts";
import { parseKeyRange, RANGE_FIELDS } from "../keys.ts";
import { type ParsedFields, storeOperation } from "../operation.ts";
import {
  limit,
  rangeReadPermission,
  READ_FIELDS,
  readCall,
  type ReadFields,
  requireReadableRevision,
} from "../read.ts";
import type { ReadCall } from "../../service/calls/service_call.ts";

const SCAN_FIELDS = { prefix: RANGE_FIELDS.prefix, revision, limit, ...READ_FIELDS };
const SCAN_FAILURES = ["compacted", "future_revision"] as const;
// A page may end at a key of Deno KV or etcd, which can be longer than `rangeBoundSchema` allows, and need not
// be UTF-8.
const pageBoundSchema = z.string(zodErrorOption("must be a string")).transform(unescapeBytes)
  .refine(
    (bytes) => bytes !== null && bytes.length <= STORED_KEY_BYTES_MAX,
    zodErrorOption("must not exceed the maximum key length"),
  ).transform((bytes) => bytes as Key).optional();
const nonEmptyBoundSchema = rangeBoundSchema.refine(
  (bytes) => bytes !== "",
  zodErrorOption("must not be empty"),
);

const PAGING_FIELDS = {
  startAfter: pageBoundSchema.meta({ description: "The `next` of the previous page." }),
  endBefore: pageBoundSchema.meta({ description: "The `previous` of the next page." }),
  details: strictBooleanSchema.optional().meta({
    description: "Whether each key has a preview of its value, its sizes and its time.",
  }),
};

const FOLDER_GROUPING_FIELDS = {
  delimiter: nonEmptyBoundSchema.optional().meta({
    description:
      "The end of a folder's name; by default `/`, except within a string of a Deno KV key.",
  }),
  collapse: strictBooleanSchema.optional().meta({
    description: "Whether to list the only child of a folder in the place of that folder.",
  }),
};

/** Lists one page of the keys and subfolders directly below a prefix. */
export const folder = storeOperation("folder", {
  fields: {
    ...SCAN_FIELDS,
    ...PAGING_FIELDS,
    ...FOLDER_GROUPING_FIELDS,
    sizes: strictBooleanSchema.optional().meta({
      description: "Whether each folder has its sizes. The node then reads all their keys.",
    }),
  },
  failures: SCAN_FAILURES,
  call: ({ delimiter, collapse = false, sizes = false, details = false, ...request }) => {
    const bounds = parsePageBounds(request);
    return scanCall(request, async (scan, scope) => {
      const page = await readFolder(scan, { ...scope, ...bounds, delimiter, collapse, sizes });
      const folders = foldersField(page.children);
      const items = await itemsJsonFields(scan, page.children, { ...scope, details });
      return `{${folders},"count":${page.count},${items},${pagingFields(page)}}`;
    });
  },
});

/** Finds the largest keys and folders. */
export const sizes = storeOperation("sizes", {
  fields: { ...SCAN_FIELDS, ...FOLDER_GROUPING_FIELDS },
  failures: SCAN_FAILURES,
  call: ({ delimiter, collapse = false, ...request }) =>
    scanCall(request, async (scan, scope) => {
      const { total, children } = await readLargestChildren(scan, {
        ...scope,
        delimiter,
        collapse,
      });
      const items = await itemsJsonFields(scan, children, { ...scope, details: true });
      return `{${foldersField(children)},${items},${JSON.stringify(total).slice(1)}`;
    }),
});

/** Searches keys and values. */
export const search = storeOperation("search", {
  fields: {
    ...SCAN_FIELDS,
    ...PAGING_FIELDS,
    contains: nonEmptyBoundSchema.meta({
      description:
        "The string to find, compared by bytes. Deno KV data is also searched as people see it.",
    }),
    values: strictBooleanSchema.optional().meta({
      description: "Whether to search the values too.",
    }),
    wholeKey: strictBooleanSchema.optional().meta({
      description:
        "Whether a match may start inside `prefix`, so that a search for a full key finds it.",
    }),
    ignoreCase: strictBooleanSchema.optional().meta({
      description: "Whether to ignore the case of Latin, Greek and Cyrillic letters.",
    }),
  },
  failures: SCAN_FAILURES,
  call: (fields) => {
    const {
      contains,
      values = false,
      wholeKey = false,
      ignoreCase = false,
      details = false,
      ...request
    } = fields;
    const bounds = parsePageBounds(request);
    return scanCall(request, async (scan, scope) => {
      const wanted = { ...scope, ...bounds, contains, values, wholeKey, ignoreCase };
      const page = await takePage(findMatchingKeys(scan, wanted), wanted);
      const indexIn = values ? valueSearcher(wanted) : undefined;
      const items = await itemsJsonFields(scan, page.entries, { ...scope, details, indexIn });
      return `{${items},${pagingFields(page)}}`;
    });
  },
});

/** Lists the latest revisions that changed keys with a prefix. */
export const changes = storeOperation("changes", {
  fields: SCAN_FIELDS,
  failures: SCAN_FAILURES,
  call: (request) =>
    scanCall(
      request,
      async (scan, { revision: to, limit }) =>
        JSON.stringify(await readChanges(scan, parseKeyRange(request), { to, limit })),
    ),
});

/** Lists the keys with a prefix that differ between two revisions. */
export const diff = storeOperation("diff", {
  fields: { ...SCAN_FIELDS, from: integerSchema(1).meta({ description: "The earlier revision." }) },
  failures: SCAN_FAILURES,
  call: (request) =>
    scanCall(request, async (scan, { revision: to, limit }) => {
      const from = requireReadableRevision(scan.view, request.from);
      if (from > to) throw new ApiError("invalid_argument", `Revision ${from} is after ${to}.`);
      return JSON.stringify(await readDiff(scan, parseKeyRange(request), { from, to, limit }));
    }),
});

/** The fields that every browse request has, with their defaults filled in. */
interface PrefixRevisionAndLimit {
  readonly prefix: Key;
  readonly revision: number;
  readonly limit: number;
}

function scanCall(
  request:
    & ReadFields
    & {
      readonly [Name in keyof PrefixRevisionAndLimit]?: PrefixRevisionAndLimit[Name] | undefined;
    },
  respond: (scan: Scan, scope: PrefixRevisionAndLimit) => Promise<string>,
): ReadCall {
  const { prefix = KEY_FIRST, limit = LIMITS.listItemsDefault } = request;
  return readCall(
    request,
    rangeReadPermission(parseKeyRange({ prefix })),
    async (reader, { service }) => {
      const revision = requireReadableRevision(reader, request.revision);
      using scan = new Scan(reader, service, callOptionsOf(request));
      return { json: await respond(scan, { prefix, revision, limit }), revision };
    },
  );
}

function parsePageBounds(
  { startAfter, endBefore }: Partial<ParsedFields<typeof PAGING_FIELDS>>,
): Omit<PageBounds, "limit"> {
  if (startAfter !== undefined && endBefore !== undefined) {
    throw new ApiError("invalid_argument", "Specify either startAfter or endBefore, not both.");
  }
  return { after: startAfter, before: endBefore };
}
