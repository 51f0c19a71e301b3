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
 * refuses the token, as it does the CA after a refused certificate. Handles that are opened with the same
 * credentials share their connections.
 *
 * Deno does not preload modules in workers. A worker opens the same database with Deno's own client,
 * unless it imports this module.
 *
 * @module
 */

import type { TokenSource } from "@raftkv/client";
import { isTestRun } from "@raftkv/client/runtime";
import { findMistakenVariable, variableNamesToCheck } from "@raftkv/core/api/variables";
import { AtomicBuilder } from "./atomic_builder.ts";
import { ClusterKv } from "./cluster_kv.ts";
import type { DenoKv } from "./deno_kv.ts";
import { KvU64 } from "./kv_u64.ts";
import { ListIterator } from "./list_iterator.ts";
import { openKv, type OpenKvOptions, openKvWithClient } from "./open_kv.ts";
import { SharedClient } from "./shared_client.ts";

const TLS_VARIABLES = { ca: "RAFTKV_CACERT", cert: "RAFTKV_CLIENT_CERT", key: "RAFTKV_CLIENT_KEY" };

const readNonBlankEnv = (name: string) => Deno.env.get(name)?.trim() || undefined;
const endpoints = readNonBlankEnv("RAFTKV_ENDPOINTS")?.split(",")
  .map((url) => url.trim().replace(/\/$/, "")).filter((url) => url !== "") ?? [];
if (endpoints.length === 0) {
  throw new TypeError(
    "Cannot replace Deno.openKv: Set RAFTKV_ENDPOINTS, for example to http://localhost:8001",
  );
}
const mistake = findMistakenVariable(variableNamesToCheck(Deno), (name) => Deno.env.get(name));
if (mistake !== null) throw new TypeError(`${mistake.variable}: ${mistake.reason}`);
const defaultUrl = `${endpoints[0]}/deno/${Deno.env.get("RAFTKV_DATABASE")?.trim() ?? "default"}`;
const builtInOpenKv: ((path: string) => Promise<unknown>) | undefined = Reflect.get(Deno, "openKv");
/**
 * The shared client of the most recently opened handle. Earlier clients live on for as long as
 * their handles do.
 */
let latestSharedClient: { readonly credentials: string; readonly client: SharedClient } | undefined;

// Without this, a worker or a child process would silently get a local file.
Deno.env.set("DENO_KV_DEFAULT_PATH", defaultUrl);
defineOnDeno("openKv", patchedOpenKv);
// Without --unstable-kv the runtime lacks these.
const kvClassPolyfills = {
  Kv: ClusterKv,
  AtomicOperation: AtomicBuilder,
  KvListIterator: ListIterator,
  KvU64,
};
for (const [name, own] of Object.entries(kvClassPolyfills)) {
  if (!(name in Deno)) defineOnDeno(name, own);
}

async function patchedOpenKv(path?: string | null): Promise<unknown> {
  const database = clusterDatabaseNameOf(path ?? defaultUrl);
  if (database !== undefined) return await openInCluster(database);
  if (builtInOpenKv !== undefined) return await builtInOpenKv(path!);
  throw new TypeError(`Cannot open "${path}": A database outside the cluster needs --unstable-kv`);
}

function openInCluster(database: string): DenoKv | Promise<DenoKv> {
  const read = readConnectOptionsFromEnv();
  const file = readNonBlankEnv(TLS_VARIABLES.ca);
  let text = `${read.tls?.ca}`;
  const ca = () => text = tryReadRegularFile(file!) ?? text;
  // A file without a certificate fails now, instead of each call.
  const options = text.includes("-----BEGIN ") ? { ...read, tls: { ...read.tls, ca } } : read;
  // The sanitizer expects a test's close() to free all that the test has opened, and nothing else.
  if (isTestRun()) return openKv({ ...options, database });
  return openKvWithClient(database, () => {
    const credentials = credentialsCacheKey(read);
    if (latestSharedClient?.credentials !== credentials || !latestSharedClient.client.isReusable) {
      latestSharedClient = { credentials, client: new SharedClient(options) };
    }
    return latestSharedClient.client.acquire();
  });
}

/** Returns a text that changes whenever the token or a certificate does. */
function credentialsCacheKey({ token, tls }: OpenKvOptions<TokenSource>): string {
  const file = typeof token === "function" ? readNonBlankEnv("RAFTKV_TOKEN_FILE") : undefined;
  return JSON.stringify([tls, file, file === undefined ? token : tryReadRegularFile(file)]);
}

function tryReadRegularFile(file: string): string | null {
  try {
    // A pipe can be read only once, and the client needs that read.
    return Deno.statSync(file).isFile ? Deno.readTextFileSync(file) : null;
  } catch {
    // The client reports the cause if a node asks for a token, or keeps its CA.
    return null;
  }
}

/**
 * Returns the database's name if the argument of `Deno.openKv` is one of `RAFTKV_ENDPOINTS`, either
 * alone (for `default`) or followed by `/deno/NAME`; else undefined.
 */
function clusterDatabaseNameOf(path: string): string | undefined {
  const url = path.replace(/\/$/, "");
  if (endpoints.includes(url)) return "default";
  const folder = endpoints.map((each) => `${each}/deno/`).find((each) => url.startsWith(each));
  return folder === undefined ? undefined : url.slice(folder.length);
}

function readConnectOptionsFromEnv(): OpenKvOptions<TokenSource> {
  const tls = Object.entries(TLS_VARIABLES).flatMap(([field, name]) => {
    const file = readNonBlankEnv(name);
    return file === undefined ? [] : [[field, Deno.readTextFileSync(file)]];
  });
  const token = readNonBlankEnv("DENO_KV_ACCESS_TOKEN") ?? tokenFileReader();
  return { endpoints, token, ...tls.length === 0 ? {} : { tls: Object.fromEntries(tls) } };
}

function tokenFileReader(): TokenSource | undefined {
  // A program may have permission for the other variables only.
  const { state } = Deno.permissions.querySync({ name: "env", variable: "RAFTKV_TOKEN_FILE" });
  const file = state === "granted" ? readNonBlankEnv("RAFTKV_TOKEN_FILE") : undefined;
  return file === undefined ? undefined : () => Deno.readTextFile(file);
}

function defineOnDeno(name: string, value: unknown): void {
  Object.defineProperty(Deno, name, { value, enumerable: true, configurable: true });
}
