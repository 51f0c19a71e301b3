/**
 * Makes `Deno.openKv()` open a database of a cluster, in a program that is not changed:
 *
 * ```text
 * RAFTKV_ENDPOINTS=http://localhost:8001 deno run -A --preload jsr:@raftkv/denokv/preload app.ts
 * ```
 *
 * It also reads `RAFTKV_DATABASE`, `DENO_KV_ACCESS_TOKEN`, and the files of `RAFTKV_CACERT`,
 * `RAFTKV_CLIENT_CERT` and `RAFTKV_CLIENT_KEY`. A path still opens a local database.
 * Without `DENO_KV_ACCESS_TOKEN` it reads the file of `RAFTKV_TOKEN_FILE`, and reads it again when a node
 * refuses the token.
 *
 * Deno does not preload modules in workers. A worker opens the same database with Deno's own client,
 * unless it imports this module.
 *
 * @module
 */

import type { TokenSource } from "@raftkv/client";
import { AtomicBuilder } from "./atomic_builder.ts";
import { ClusterKv } from "./cluster_kv.ts";
import { KvU64 } from "./kv_u64.ts";
import { ListIterator } from "./list_iterator.ts";
import { openKv, type OpenKvOptions } from "./open_kv.ts";

const TLS_VARIABLES = { ca: "RAFTKV_CACERT", cert: "RAFTKV_CLIENT_CERT", key: "RAFTKV_CLIENT_KEY" };

const variable = (name: string) => Deno.env.get(name)?.trim() || undefined;
const endpoints = variable("RAFTKV_ENDPOINTS")?.split(",")
  .map((url) => url.trim().replace(/\/$/, "")).filter((url) => url !== "") ?? [];
if (endpoints.length === 0) {
  throw new TypeError(
    "Cannot replace Deno.openKv: Set RAFTKV_ENDPOINTS, for example to http://localhost:8001",
  );
}
const defaultUrl = `${endpoints[0]}/deno/${variable("RAFTKV_DATABASE") ?? "default"}`;
const builtIn: ((path: string) => Promise<unknown>) | undefined = Reflect.get(Deno, "openKv");

// Without this, a worker or a child process would silently get a local file.
Deno.env.set("DENO_KV_DEFAULT_PATH", defaultUrl);
define("openKv", open);
// Without --unstable-kv the runtime lacks these.
const classes = {
  Kv: ClusterKv,
  AtomicOperation: AtomicBuilder,
  KvListIterator: ListIterator,
  KvU64,
};
for (const [name, own] of Object.entries(classes)) if (!(name in Deno)) define(name, own);

async function open(path?: string | null): Promise<unknown> {
  const database = databaseAt(path ?? defaultUrl);
  if (database !== undefined) return await openKv({ ...connectOptions(), database });
  if (builtIn !== undefined) return await builtIn(path!);
  throw new TypeError(`Cannot open "${path}": A database outside the cluster needs --unstable-kv`);
}

/** Returns the name of the database if a path is a URL of one at an endpoint. */
function databaseAt(path: string): string | undefined {
  const url = path.replace(/\/$/, "");
  if (endpoints.includes(url)) return "default";
  const folder = endpoints.map((each) => `${each}/deno/`).find((each) => url.startsWith(each));
  return folder === undefined ? undefined : url.slice(folder.length);
}

function connectOptions(): OpenKvOptions<TokenSource> {
  const tls = Object.entries(TLS_VARIABLES).flatMap(([field, name]) => {
    const file = variable(name);
    return file === undefined ? [] : [[field, Deno.readTextFileSync(file)]];
  });
  const token = variable("DENO_KV_ACCESS_TOKEN") ?? tokenFileReader();
  return { endpoints, token, ...tls.length === 0 ? {} : { tls: Object.fromEntries(tls) } };
}

function tokenFileReader(): TokenSource | undefined {
  // A program may have permission for the other variables only.
  const { state } = Deno.permissions.querySync({ name: "env", variable: "RAFTKV_TOKEN_FILE" });
  const file = state === "granted" ? variable("RAFTKV_TOKEN_FILE") : undefined;
  return file === undefined ? undefined : () => Deno.readTextFile(file);
}

function define(name: string, value: unknown): void {
  Object.defineProperty(Deno, name, { value, enumerable: true, configurable: true });
}
