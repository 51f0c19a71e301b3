// A scenario for docs/deployment.md: its blocks in their order on three hosts, with clients at work.
// The operator then changes all credentials by docs/security.md, and follows docs/upgrading.md.

import { assert, assertEquals, assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import { connect } from "@raftkv/client";
import { readBlocks } from "../support/harness/checkout.ts";
import { until } from "../support/harness/until.ts";
import { type Answer, ask, type Question } from "./ask.ts";
import {
  assertSecondRefused,
  clientsWithoutRetry,
  untilAllUse,
  whileCalling,
} from "./credentials.ts";
import { bootHosts, HOSTS, logOf, operate } from "./hosts.ts";
import type { Installation } from "./installation.ts";

/** Input of the scenario, as JSON in its first argument. */
export interface Manual extends Installation {
  /** The lines of docs/guides/deno-kv.md. */
  readonly denoKvGuide: string;
}

const { checkout, blocks, denoKvGuide }: Manual = JSON.parse(Deno.args[0] ?? "");
const endpoints = HOSTS.map((host) => `https://${host}:8001`);

await bootHosts(checkout);
try {
  await followThrough("systemctl enable");
  await checkClosed();
  assertMatch(await operate(denoKvGuide), /run 1\n.*run 2\n.*KvU64\W+2\D/s);
  assertMatch(await followThrough("token create"), /"value":"yes"/);
  await checkRefusalsTellNothing();
  await operate("cp -r pki old");
  blocks.unshift(...readBlocks("docs/security.md", "Change the cluster secret"));
  await changeCredentials();
  blocks.push(...readBlocks("docs/upgrading.md"));
  await upgrade();
  assertEquals(blocks, []);
  await checkOldClientsRefused();
  await checkOldPeersRefused();
} catch (error) {
  for (const host of HOSTS) console.error(`${host}:\n${logOf(host)}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

/** Runs the next blocks, the last of which contains `text`. */
function followThrough(text: string): Promise<string> {
  const count = blocks.findIndex((block) => block.includes(text)) + 1;
  assert(count > 0, `No further block has ${text}`);
  return operate(blocks.splice(0, count).join("\n"));
}

function fileOf(name: string): string {
  return Deno.readTextFileSync(`${checkout}/../raftkv-admin/${name}`).trim();
}

async function checkClosed(): Promise<void> {
  for (const host of HOSTS) {
    assertMatch((await ask(`http://${host}:8001/v1/kv`)).text, /tls_required/);
    assertEquals(
      (await ask(`https://${host}:8001/v1/kv`, { ca: fileOf("pki/ca.crt") })).status,
      401,
    );
    assertEquals(await operate(`ssh root@${host} find /etc/raftkv -perm /o=rwx,g=w`), "");
  }
}

async function checkRefusalsTellNothing(): Promise<void> {
  const root = { ca: fileOf("pki/ca.crt"), token: fileOf("pki/root.token") };
  await ask(`${endpoints[0]}/kv/payroll/ada`, { ...root, method: "PUT", body: { value: 1 } });
  for (const url of endpoints) {
    assertEquals((await ask(`${url}/kv/payroll/ada`, root)).status, 200);
    assertEquals((await ask(`${url}/kv/payroll/bob`, root)).status, 404);
    assertEquals(await refusalsOf(url, "payroll/ada"), await refusalsOf(url, "payroll/bob"));
  }
}

/** Returns the answers to callers who have no right to a key, with its name left out. */
function refusalsOf(url: string, key: string): Promise<Answer[]> {
  const ca = fileOf("pki/ca.crt");
  const compare = [{ key, target: "version", result: "=", value: 0 }];
  const requests: readonly (readonly [string, Question?])[] = [
    [`/kv/${key}`],
    [`/v1/kv/${key}`, { method: "HEAD" }],
    [`/v1/kv/${key}?consistency=stale`],
    [`/v1/kv/${key}`, { headers: { "if-none-match": "*" } }],
    [`/v1/kv/${key}`, { method: "PUT", headers: { "if-none-match": "*" }, body: { value: 2 } }],
    [`/v1/kv/${key}`, { method: "DELETE" }],
    [`/v1/kv?prefix=${key}`],
    [`/v1/watch?key=${key}`],
    [`/v1/audit/key?key=${key}`],
    ["/v1/increment", { method: "POST", body: { key } }],
    ["/v1/txn", { method: "POST", body: { compare, success: [{ get: { key: "shop/open" } }] } }],
  ];
  const callers = [[401, {}], [401, { token: "rkv_unknown" }], [403, {
    token: fileOf("shop.token"),
  }]] as const;
  return Promise.all(
    callers.flatMap(([status, caller]) =>
      requests.map(async ([path, question]) => {
        const answer = await ask(url + path, { ca, ...caller, ...question });
        assertEquals(answer.status, status, `${path}: ${answer.text}`);
        return { ...answer, text: answer.text.replaceAll(key, "KEY") };
      })
    ),
  );
}

async function changeCredentials(): Promise<void> {
  const caller = { ca: fileOf("pki/ca.crt"), token: fileOf("shop.token") };
  const clients = clientsWithoutRetry(caller);
  const step = (text: string, parts: readonly string[] = []) =>
    untilAllUse(["certificates", "secret", ...parts], () => followThrough(text));
  await whileCalling(clients, async () => {
    await step("> pki/next");
    caller.ca = fileOf("pki/ca.crt");
  });
  await whileCalling(clients, async () => {
    await step("cat pki/next pki/secret");
    await step("mv pki/next", ["root token"]);
    caller.ca = fileOf("pki/ca.crt");
  });
  for (const host of HOSTS) assertNotMatch(logOf(host), /keeps the old/);
}

async function upgrade(): Promise<void> {
  const tls = { ca: fileOf("pki/ca.crt") };
  await using kv = connect({ endpoints, token: fileOf("shop.token"), tls });
  let acknowledged = 0;
  const increment = async () => {
    await kv.increment("shop/visits");
    acknowledged += 1;
  };
  await whileCalling([increment], () => followThrough("systemctl restart"));
  assertEquals((await kv.get("shop/visits"))?.value, acknowledged);
  for (const host of HOSTS) {
    assertNotMatch(logOf(host), /uses the new/);
    await until("both links", () => new Set(logOf(host).match(/connected to n\d/g)).size === 2);
  }
}

async function checkOldClientsRefused(): Promise<void> {
  const ca = fileOf("pki/ca.crt");
  for (const url of endpoints.map((endpoint) => `${endpoint}/v1/kv`)) {
    await assertRejects(() => ask(url, { ca: fileOf("old/ca.crt") }), TypeError);
    assertEquals((await ask(url, { ca, token: fileOf("old/root.token") })).status, 401);
    assertEquals((await ask(url, { ca, token: fileOf("pki/root.token") })).status, 200);
  }
}

/** n2 accepts both secrets and uses the old one, so it is the others that refuse it. */
async function checkOldPeersRefused(): Promise<void> {
  await operate("cat old/secret pki/secret | send 2 secret");
  await assertSecondRefused(/no connection.*(?:: 401|certificate)/i);
  await operate("send 2 secret < pki/secret; ready 2");
}
