// A scenario in which three hosts join, write, back up and heal, while their network is recorded.

import { fileURLToPath } from "node:url";
import { assertArrayIncludes, assertEquals, assertStringIncludes } from "@std/assert";
import { connect, type Kv } from "@raftkv/client";
import { deriveCa } from "@raftkv/server/derived-ca";
import { deriveMemberToken } from "../../server/auth/tokens.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";
import { Capture } from "./capture.ts";
import { HOSTS } from "./hosts.ts";
import { addToNetwork, openNetwork } from "./namespaces.ts";

/** Input of the scenario, as JSON in its first argument. */
export interface Recording {
  readonly way: "serve" | "startMember";
  /** Whether the nodes get `--tls-mode off`. The capture must then show what it otherwise must not. */
  readonly isPlain: boolean;
  /** The URL of the program `raftkv`. */
  readonly main: string;
  /** An empty directory. */
  readonly directory: string;
}

const SECRET = "the-secret-from-which-the-nodes-derive";
const ROOT_TOKEN = "the-root-token-of-the-test";
const VALUE = "the-value-that-nobody-may-see";
const CONFIDENTIAL = {
  "value": VALUE,
  "root token": ROOT_TOKEN,
  "members' token": deriveMemberToken(SECRET),
  "secret": SECRET,
};
const MEMBER = fileURLToPath(new URL("./capture_member.ts", import.meta.url));

const { way, isPlain, main, directory }: Recording = JSON.parse(Deno.args[0] ?? "");
const [first, second, third] = HOSTS;
const urls = HOSTS.map((host) => `${isPlain ? "http" : "https"}://${host}:8001`);
const tls = isPlain ? {} : { tls: { ca: deriveCa(SECRET) } };
const nodes = new Map<string, Program>();

try {
  await openNetwork("10.0.0.100");
  for (const host of HOSTS) await addToNetwork(host, host);
  const capture = await Capture.start();
  await found();
  const phases = [
    [join, ["value", "root token", "members' token"]],
    [write, ["value", "root token"]],
    [backUp, ["value", "root token"]],
    [heal, ["value", "root token", "members' token"]],
  ] as const;
  for (const [phase, inPlainText] of phases) {
    await phase();
    const traffic = await capture.take({ from: second, to: `${first}:8001` });
    const seen = Object.entries(CONFIDENTIAL).filter(([, text]) => traffic.includes(text))
      .map(([name]) => name);
    if (isPlain) assertArrayIncludes(seen, inPlainText, phase.name);
    else assertEquals(seen, [], phase.name);
  }
} catch (error) {
  for (const [host, { stdout, stderr }] of nodes) console.error(`${host}:\n${stdout}${stderr}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

/** The first node gets its data on loopback, and then an address, as in the embedding guide. */
async function found(): Promise<void> {
  const alone = start(first, { RAFTKV_LISTEN: "127.0.0.1:8001" });
  const put = `curl -fsS -X PUT -H "Authorization: Bearer ${ROOT_TOKEN}" \
    -d '{"value":"${VALUE}"}' http://127.0.0.1:8001/v1/kv/first`;
  await until("the first write", async () => {
    return (await new Program("ip", ["netns", "exec", first, "sh", "-c", put]).ended).code === 0;
  });
  alone.signal("SIGTERM");
  assertEquals((await alone.ended).code, 0);
  start(first);
  await untilReady(first);
}

async function join(): Promise<void> {
  for (const host of [second, third]) startJoining(host);
  await untilThreeVoters();
}

async function write(): Promise<void> {
  for (const url of urls) {
    for (const webSocket of [false, true]) {
      await using kv = clientOf(url, { webSocket });
      await kv.put(url, VALUE);
      assertEquals((await kv.get("first"))?.value, VALUE);
    }
  }
}

async function backUp(): Promise<void> {
  const file = `${directory}/backup`;
  const env = { RAFTKV_ENDPOINTS: urls.join(), RAFTKV_TOKEN: ROOT_TOKEN, RAFTKV_SECRET: SECRET };
  const save = new Program(Deno.execPath(), ["run", "-A", main, "snapshot", "save", file], { env });
  assertEquals((await save.ended).code, 0, save.stderr);
  assertStringIncludes(Deno.readTextFileSync(file), VALUE);
}

async function heal(): Promise<void> {
  const before = await untilThreeVoters();
  await nodes.get(third)!.kill();
  Deno.removeSync(`${directory}/${third}`, { recursive: true });
  startJoining(third);
  await untilReady(third);
  await until("the new member", async () => await untilThreeVoters() !== before);
  await using kv = clientOf(urls[2]!);
  assertEquals((await kv.get("first", { consistency: "stale" }))?.value, VALUE);
}

function start(host: string, settings: Readonly<Record<string, string>> = {}): Program {
  const env = {
    RAFTKV_LISTEN: `${host}:8001`,
    RAFTKV_DATA: `${directory}/${host}`,
    RAFTKV_SECRET: SECRET,
    RAFTKV_ROOT_TOKEN: ROOT_TOKEN,
    ...isPlain ? { RAFTKV_TLS_MODE: "off" } : {},
    ...settings,
  };
  const program = [Deno.execPath(), "run", "-A", ...way === "serve" ? [main, "serve"] : [MEMBER]];
  const node = new Program("ip", ["netns", "exec", host, ...program], { env });
  nodes.set(host, node);
  return node;
}

function startJoining(host: string): void {
  start(host, { RAFTKV_JOIN: urls.join(), RAFTKV_HEAL: "on" });
}

async function untilReady(host: string): Promise<void> {
  const isReady = async () => (await ask(`http://${host}:8001/readyz`)).status === 200;
  await until(`${host} to be ready`, isReady);
}

/** Waits until three voters are the only members, and returns their ids as one text. */
async function untilThreeVoters(): Promise<string> {
  await using kv = clientOf(urls[0]!, { webSocket: false });
  return await until("three voters", async () => {
    const { members } = await kv.members();
    const isSettled = members.length === 3 && members.every(({ role }) => role === "voter");
    return isSettled && members.map(({ id }) => id).sort().join();
  });
}

function clientOf(url: string, { webSocket = true } = {}): Kv {
  const options = {
    endpoints: [url],
    discover: false,
    token: ROOT_TOKEN,
    timeoutMs: 60_000,
    ...tls,
  };
  return connect(webSocket ? options : { ...options, webSocket });
}
