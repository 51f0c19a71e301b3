// A scenario for `deploy/kubernetes.yaml` and docs/containers.md: start, lost volumes, a restore.

import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../support/harness/until.ts";
import { readBlocks } from "../support/harness/checkout.ts";
import { ask } from "./ask.ts";
import { type Container, Engine } from "./engine.ts";
import { shell } from "./namespaces.ts";
import type { Stage } from "./scenario.ts";
import type { StatefulSet } from "./stateful_set.ts";

const { image, services, volumes, template }: Stage & StatefulSet = JSON.parse(Deno.args[0] ?? "");
const blocks = readBlocks("docs/containers.md", "Kubernetes");
const [start = ""] = blocks;
const { fsGroup } = template.securityContext;
const engine = new Engine(image, { services, volumes });
const hosts = Object.keys(services);
const [first = "", second = "", third = ""] = hosts;
const pods = new Map<string, Container>();

try {
  await engine.open();
  await createSecret();
  for (const host of hosts) {
    await createVolume(host);
    pods.set(host, await engine.start(host));
  }
  for (const host of hosts) await untilReady(host);
  await raftkv(first, ["put", "name", "RaftKV"]);
  await checkClosed();
  await healSecond();
  await recoverFirst();
  await restoreAll();
} catch (error) {
  for (const [name, { log }] of pods) console.error(`${name}:\n${log}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

async function createSecret(): Promise<void> {
  const mode = template.volumes[0].secret.defaultMode.toString(8);
  const script = `
    ${start.split("\nkubectl ")[0]}
    install -D -m ${mode} -g ${fsGroup} -t secret ${
    start.match(/(?<=--from-file=)\S+/g)?.join(" ")
  }`;
  await shell(script, volumes);
}

async function createVolume(host: string): Promise<void> {
  await shell(`install -d -m 2775 -g ${fsGroup} ${host} ${host}/lost+found`, volumes);
}

async function untilReady(host: string): Promise<void> {
  const { port, path } = template.containers[0].readinessProbe.httpGet;
  const url = `http://${engine.addressOf(host)}:${port}${path}`;
  await until(`${host} to be ready`, async () => (await ask(url)).status === 200);
}

async function raftkv(host: string, args: readonly string[]): Promise<string> {
  const { code, output } = await pods.get(host)!.exec(["deno", "-A", "/raftkv.js", ...args]);
  assertEquals(code, 0, output);
  return output;
}

/** Asks by the name of the service for clients, which the certificate must have. */
async function checkClosed(): Promise<void> {
  const [, command = "", file = ""] = /raftkv\.js (.*) > (\S+)/.exec(start) ?? [];
  Deno.writeTextFileSync(`${volumes}/${file}`, await raftkv(first, command.split(" ")));
  const service = "kv.raftkv.svc:8001";
  const curl = `curl -sS --cacert pki/ca.crt --resolve ${service}:${engine.addressOf(first)}`;
  assertMatch(await shell(`${curl} http://${service}/kv/name`, volumes), /tls_required/);
  assertMatch(await shell(`${curl} https://${service}/kv/name`, volumes), /unauthenticated/);
}

async function loseVolume(host: string): Promise<void> {
  await pods.get(host)?.end("SIGKILL");
  Deno.removeSync(`${volumes}/${host}`, { recursive: true });
  await createVolume(host);
  pods.set(host, await engine.start(host));
}

async function healSecond(): Promise<void> {
  await loseVolume(second);
  await untilReady(second);
  await until(
    "the old member to leave",
    async () => !(await raftkv(first, ["member", "list", "--json"])).includes('"raftkv-1"'),
  );
  assertEquals(await raftkv(second, ["get", "name", "--raw"]), "RaftKV");
}

/** Follows the manual's `restart` and `pod`. */
async function recoverFirst(): Promise<void> {
  const lines = blocks.find((block) => block.includes(" recover "))!;
  for (const host of [second, third]) await loseVolume(host);
  await until("advice", () => pods.get(third)!.log.includes("raftkv recover"));
  await pauseAll(lines);
  const directory = (await evaluate(first, lines)).trim();
  const [, command = ""] = /raftkv\.js (recover .*)/.exec(lines) ?? [];
  await raftkv(first, command.replace('"$data"', directory).split(" "));
  await restartAll();
  for (const host of hosts) await untilReady(host);
  assertEquals(await raftkv(third, ["get", "name", "--raw"]), "RaftKV");
}

async function pauseAll(lines: string): Promise<void> {
  const [, name = "", value = ""] = /restart (RAFTKV_\w+)=(\S+)/.exec(lines) ?? [];
  await restartAll({ [name]: value });
  for (const host of hosts) await until("an idle pod", () => /^paused/m.test(pods.get(host)!.log));
}

/** Runs the program that a recipe gives to `deno eval`. */
async function evaluate(host: string, lines: string): Promise<string> {
  const [, program = ""] = / eval "([^"]+)"/.exec(lines) ?? [];
  const { code, output } = await pods.get(host)!.exec(["deno", "eval", program]);
  assertEquals(code, 0, output);
  return output;
}

async function restartAll(changes = {}): Promise<void> {
  for (const host of hosts) await pods.get(host)?.end("SIGTERM");
  for (const host of hosts) pods.set(host, await engine.start(host, changes));
}

/** All pods lose their data, and come back from their backup volumes by the manual's variable. */
async function restoreAll(): Promise<void> {
  const [, variable = ""] =
    /statefulset\/raftkv (\w+)=/.exec(readBlocks("docs/backup.md").join()) ?? [];
  await raftkv(first, ["put", "name", "restored"]);
  const { storeId } = JSON.parse(await raftkv(first, ["status", "--json"]));
  await until(
    "the write to be backed up",
    async () => (await raftkv(first, ["status"])).includes("up to date"),
  );
  for (const host of hosts) await pods.get(host)!.end("SIGKILL");
  for (const host of hosts) {
    Deno.removeSync(`${volumes}/${host}`, { recursive: true });
    await createVolume(host);
    pods.set(host, await engine.start(host, { [variable]: storeId }));
  }
  for (const host of hosts) await untilReady(host);
  assertEquals(await raftkv(second, ["get", "name", "--raw"]), "restored");
}
