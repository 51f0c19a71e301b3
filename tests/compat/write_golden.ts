// Writes a golden set: `deno task record files COMMIT ARCHIVE`. To be run once for each format that a
// release writes, with that release, into an archive of its own in `tests/storage/golden`.
//
// Three members live through puts, deletes, leases, sessions, a compaction, snapshots and the
// replacement of a member. One is killed before the end, so that its log is torn off and behind.
// Tokens and Deno KV are used before and after the last snapshot. With `--large-replies`,
// that snapshot has cached replies of more than a megabyte. With `--etcd`, the set also has the commands of
// etcd's API.

import { basename, dirname } from "node:path";
import { assertEquals } from "@std/assert";
import type { openKv } from "@raftkv/denokv";
import { Program } from "../support/harness/program.ts";
import { ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { GoldenArchiveWriter } from "../support/harness/golden_archive.ts";
import { GOLDEN_PORTS } from "./golden_set.ts";
import { ask, note, type Question } from "./noted.ts";
import { ODD_KEYS, VALUES } from "./odd_content.ts";
import { fillDatabase, TEN_YEARS_MS } from "./golden_database.ts";
import { fillThroughEtcd } from "./golden_etcd.ts";
import { importBundled, unpackRelease } from "./release.ts";

const [commit = "", path = ""] = Deno.args;
if (path === "") {
  console.error("Usage: deno task record files COMMIT ARCHIVE [--large-replies] [--etcd]");
  Deno.exit(2);
}

const URLS = GOLDEN_PORTS.slice(1).map((port) => `http://127.0.0.1:${port}`);
const [FIRST = "", SECOND = "", THIRD = "", FOURTH = ""] = URLS;
/** Small enough for two snapshots and a log after them. */
const SMALL_LOG = ["--snapshot-log-bytes-min", "30000"];
const HAS_ETCD = Deno.args.includes("--etcd");
const ROUNDS = 12;
/** The first revision kept by the compaction. */
const COMPACTED = 150;

await Deno.mkdir(dirname(path), { recursive: true });
const archive = new GoldenArchiveWriter();
const directory = await Deno.makeTempDir({ prefix: "raftkv_" });
const main = unpackRelease(commit, `${directory}/release`);
// A cluster with tokens needs a secret, which is not part of its files.
const secretFile = `${directory}/secret`;
await Deno.writeTextFile(secretFile, crypto.randomUUID(), { mode: 0o600 });
const founders = [FIRST, SECOND, THIRD].map((url, index) => `n${index + 1}=${url}`).join(",");
const first = nodeOf("n1", FIRST);
const second = nodeOf("n2", SECOND);
const third = nodeOf("n3", THIRD);
const fourth = nodeOf("n4", FOURTH, ["--join", FIRST, "--replaces", "n3"]);
/** The headers of all requests, once the cluster requires a token. */
let authorization: Readonly<Record<string, string>> = {};
/** Requests about tokens and the audit, which are noted at the end. */
const accessQuestions: Question[] = [];

try {
  for (const node of [first, second, third]) node.start();
  await until("a leader", () => second.client.leader());
  await writeAll();
  fourth.start();
  await third.expelled();
  await lockAndDie("invoices");
  await writeWithTokens();
  await write({ method: "PUT", path: "/v1/kv/last/seen-by-all", body: '{"value":"yes"}' });
  await first.kill();
  await write({ method: "PUT", path: "/v1/kv/last/missed-by-one", body: '{"value":"yes"}' });
  await noteAll();
  await packAll();
} finally {
  for (const node of [first, second, third, fourth]) await node[Symbol.asyncDispose]();
  await Deno.remove(directory, { recursive: true });
}

function nodeOf(id: string, url: string, origin?: readonly string[]): ServedNode {
  return new ServedNode({
    id,
    url,
    dataDir: `${directory}/${id}`,
    origin: origin ?? ["--id", id, "--cluster", founders],
    flags: [...SMALL_LOG, "--secret-file", secretFile],
    main,
  });
}

/** Sends a request, by default to the second node, which runs all the time. */
async function write(
  question: Question,
  url = SECOND,
): Promise<{ readonly [name: string]: unknown }> {
  const { status, json } = await ask(url, authorized(question));
  assertEquals(status, 200, json);
  return JSON.parse(json);
}

function authorized(question: Question): Question {
  return { ...question, headers: { ...authorization, ...question.headers } };
}

function post(path: string, fields: object): ReturnType<typeof write> {
  return write({ method: "POST", path, body: JSON.stringify(fields) });
}

function put(key: string, value: string, parameters = ""): Promise<unknown> {
  const path = `/v1/key?key=${encodeURIComponent(key)}${parameters}`;
  return write({ method: "PUT", path, body: `{"value":${value}}` });
}

/** Makes all writes up to the membership change. */
async function writeAll(): Promise<void> {
  if (HAS_ETCD) await post("/v1/raise-revision", { revision: 10 });
  for (let round = 0; round < ROUNDS; round++) {
    for (const [place, key] of ODD_KEYS.entries()) {
      await put(key, VALUES[(place + round) % VALUES.length] ?? "null");
    }
  }
  await write({ method: "DELETE", path: "/v1/kv/gone" });
  await write({ method: "DELETE", path: "/v1/kv/back-again" });
  await put("back-again", '"a second life"');
  const bytes = { value: "AP/+gMMoAAo=", encoding: "base64" };
  const body = JSON.stringify({ success: [{ put: { key: "bytes", ...bytes } }] });
  await write({ method: "POST", path: "/v1/txn", body });
  await write({ method: "POST", path: "/v1/leases", body: '{"ttl":86400,"lease":"7"}' });
  await put("leased/a", "1", "&lease=7");
  await put("leased/b", "2", "&lease=7");
  await put("leased/alone", "3", "&ttl=1000000000");
  if (HAS_ETCD) await post("/v3/kv/compaction", { revision: COMPACTED - 10 });
  await write({ method: "POST", path: "/v1/compact", body: `{"revision":${COMPACTED}}` });
}

/** Closes the cluster, and uses roles, audit and Deno KV on both sides of a snapshot. */
async function writeWithTokens(): Promise<void> {
  const root = () => post("/v1/tokens", { name: "root", roles: ["root"] });
  const token = String((await until("all members to be connected", root))["token"]);
  archive.addText("token.txt", token);
  authorization = { Authorization: `Bearer ${token}` };
  await post("/v1/auth", { enabled: true, audit: true });
  const then: { openKv: typeof openKv } = await importBundled(main, "client/denokv/mod.ts");
  await using database = await then.openKv({ endpoints: [SECOND], token });
  await writeAccess("snapshot");
  await fillDatabase(database, "snapshot");
  if (Deno.args.includes("--large-replies")) await cacheLargeReplies();
  for (const url of [FIRST, SECOND, FOURTH]) {
    // The read makes the node apply all of the above.
    await write({ path: "/v1/auth" }, url);
    await write({ method: "POST", path: "/v1/snapshot" }, url);
  }
  await writeAccess("log");
  await fillDatabase(database, "log");
  accessQuestions.push({ path: "/v1/auth" }, { path: "/v1/roles" }, { path: "/v1/tokens" });
}

/** Makes a role, a deleted role, a token that writes a key, and a revoked token. */
async function writeAccess(name: string): Promise<void> {
  const body = JSON.stringify({ read: [`${name}/`], write: [`${name}/`], rights: ["metrics"] });
  const roles = [name, "deleted"];
  for (const role of roles) await write({ method: "PUT", path: `/v1/roles/${role}`, body });
  const kept = await post("/v1/tokens", { name, roles });
  const revoked = await post("/v1/tokens", { name: "revoked", roles });
  await post("/v1/tokens", { name: `${name}-expiring`, roles, ttl: TEN_YEARS_MS / 1_000 });
  await write({ method: "DELETE", path: "/v1/tokens/revoked" });
  await write({ method: "DELETE", path: "/v1/roles/deleted" });
  const headers = { Authorization: `Bearer ${kept["token"]}` };
  const path = `/v1/kv/${name}/a`;
  const once = { ...headers, "Idempotency-Key": name };
  const repeated = { method: "PUT", path, headers: once, body: '{"value":1}' };
  await write(repeated);
  if (HAS_ETCD) {
    await post("/v1/certificates", { name: `${name}-certificate`, roles: [name] });
    await fillThroughEtcd(post, name);
  }
  accessQuestions.push(
    repeated,
    { path: `/v1/audit/key?key=${name}/a` },
    { path: "/v1/kv/bytes", headers },
    { path, headers: { Authorization: `Bearer ${revoked["token"]}` } },
  );
}

/** Leaves 1.2 MB of replies in a session, and as much under an idempotency key. */
async function cacheLargeReplies(): Promise<void> {
  await put("large", `"${"x".repeat(30_000)}"`);
  const { session } = await write({ method: "POST", path: "/sessions" });
  const body = JSON.stringify({ success: Array(40).fill({ get: { key: "large" } }) });
  for (const key of ["large", `${session}/1`]) {
    await write({ method: "POST", path: "/v1/txn", headers: { "Idempotency-Key": key }, body });
  }
  await write({ method: "DELETE", path: "/v1/kv/large" });
}

/** Acquires a lock with the release's own command, which is killed before it releases the lock. */
async function lockAndDie(name: string): Promise<void> {
  const args = ["lock", name, "--ttl", "86400", "--json", "--node", SECOND];
  await using holder = new Program(Deno.execPath(), ["run", "--allow-all", main, ...args]);
  const held = await until("the lock to be held", () => {
    if (holder.hasEnded) throw new Error(holder.stderr);
    return holder.stdout.endsWith("\n") && holder.stdout;
  });
  archive.addText("lock.ndjson", held);
}

/**
 * Returns writes with idempotency keys, which get the same responses when repeated; one of them is
 * refused.
 */
async function repeatable(): Promise<readonly Question[]> {
  const { session } = await write({ method: "POST", path: "/sessions" });
  const increment = (key: string, body: string): Question => ({
    method: "POST",
    path: "/v1/increment",
    headers: { "Idempotency-Key": key },
    body,
  });
  return [
    increment("order-4711", '{"key":"orders"}'),
    increment(`${session}/1`, '{"key":"orders","delta":10}'),
    increment("one-too-many", '{"key":"orders","delta":100,"max":50}'),
  ];
}

async function noteAll(): Promise<void> {
  const repeated = await repeatable();
  for (const question of repeated) await ask(SECOND, authorized(question));
  const { revision } = await write({ path: "/v1/kv?countOnly=true" });
  const past = Array.from(
    { length: 4 },
    (_, part) => COMPACTED + Math.floor((Number(revision) - COMPACTED) * part / 4),
  );
  const paths = [
    "/v1/kv?limit=1000",
    ...past.map((each) => `/v1/kv?limit=1000&revision=${each}`),
    `/v1/kv?revision=${COMPACTED - 1}`,
    "/v1/key?key=..",
    "/kv?prefix=leased/",
    "/v1/leases",
    "/v1/leases/7",
    "/cluster/members",
  ];
  let lines = "";
  for (const question of [...paths.map((path) => ({ path })), ...repeated, ...accessQuestions]) {
    lines += await note(SECOND, authorized(question));
  }
  archive.addText("noted.ndjson", lines);
}

async function packAll(): Promise<void> {
  await archive.addBackup(SECOND, authorization);
  await Promise.all([second.stop(), fourth.stop()]);
  for (const { dataDir } of [first, second, fourth]) {
    await archive.addDirectory(basename(dataDir), dataDir);
  }
  await archive.save(path);
}
