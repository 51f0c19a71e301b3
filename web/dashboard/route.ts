// The view that the fragment of the URL names. Every view is a link.

import { folderOf } from "./keys/names.ts";

/** The titles of the pages. */
export const PAGE_TITLES = {
  cluster: "Cluster",
  keys: "Keys",
  changes: "Changes",
  queues: "Queues",
  leases: "Leases",
  access: "Access",
} as const;

/** The characters at which folders can end, besides the usual slash. */
export const EXTRA_FOLDER_DELIMITERS = [":", "."] as const;

/** The page and its parameters, as the URL fragment encodes them. */
export interface Route {
  readonly page: keyof typeof PAGE_TITLES;
  /** `explained` opens "How this cluster works" on the Cluster page. */
  readonly view?: string | undefined;
  /** The path of the queue that is open. */
  readonly queue?: string | undefined;
  readonly prefix?: string | undefined;
  /** The key to show on the Keys page, or whose history to show on the Changes page. */
  readonly key?: string | undefined;
  /** The text to search for. */
  readonly search?: string | undefined;
  /** Set if the search is case-sensitive. */
  readonly match?: "case" | undefined;
  /** The character that separates folders in keys; a slash if undefined. */
  readonly delimiter?: typeof EXTRA_FOLDER_DELIMITERS[number] | undefined;
  /**
   * The cursor for paging forward: the list continues after this item. On the Changes page, it is
   * the newest revision to list.
   */
  readonly after?: string | undefined;
  /** The cursor for paging back: the list ends before this item. */
  readonly before?: string | undefined;
  /** The order of a list of keys; by name if undefined. */
  readonly sort?: "size" | undefined;
  /** The revision to show; the present one if undefined. */
  readonly revision?: number | undefined;
  /** The earlier revision of a diff, which is compared with `revision`. */
  readonly from?: number | undefined;
}

/** The parameters of a URL query string. */
type QueryParameters = Readonly<Record<string, string | number | boolean | undefined>>;

/** Parses a URL fragment. Invalid or missing parameters get their defaults. */
export function parseRoute(fragment: string): Route {
  const [, page = "", query] = /^#(\w*)(.*)/s.exec(fragment) ?? [];
  const fields = new URLSearchParams(query);
  const text = (name: string) => fields.get(name) || undefined;
  const revision = (name: string) =>
    /^[1-9]\d{0,15}$/.test(text(name) ?? "") ? Number(text(name)) : undefined;
  return {
    page: Object.hasOwn(PAGE_TITLES, page) ? page as Route["page"] : "cluster",
    view: text("view"),
    queue: text("queue"),
    prefix: text("prefix"),
    key: text("key"),
    search: text("search"),
    match: text("match") === "case" ? "case" : undefined,
    delimiter: EXTRA_FOLDER_DELIMITERS.find((each) => each === text("delimiter")),
    after: text("after"),
    before: text("before"),
    sort: text("sort") === "size" ? "size" : undefined,
    revision: revision("revision"),
    from: revision("from"),
  };
}

/** Returns the URL fragment for a route. */
export function hrefOf({ page, ...fields }: Route): string {
  return `#${page}${formatQueryString(fields)}`;
}

/** Returns the link to a key in its folder. */
export function hrefOfKey(key: string, delimiter?: Route["delimiter"]): string {
  return hrefOf({ page: "keys", prefix: folderOf(key, delimiter), key, delimiter });
}

/**
 * Returns a query string with its leading `?`, omitting undefined and empty fields; "" if none is
 * left.
 */
export function formatQueryString(fields: QueryParameters): string {
  const given = Object.entries(fields).filter(([, value = ""]) => value !== "");
  const query = new URLSearchParams(given.map(([name, value]) => [name, `${value}`]));
  return given.length === 0 ? "" : `?${query}`.replaceAll("%2F", "/");
}
