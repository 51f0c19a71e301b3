/**
 * A scenario for `deploy/kubernetes.yaml` and docs/kubernetes.md: start, a lost volume, an update.
 *
 * @module
 */

import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../../tools/harness/until.ts";
import { readBlocks } from "../../tools/harness/checkout.ts";
import { ask } from "./ask.ts";
import { type Container, Engine } from "./engine.ts";
import { shell } from "./namespaces.ts";
import type { Stage } from "./scenario.ts";
import type { StatefulSet } from "./stateful_set.ts";

const { image, services, volumes, template }: Stage & StatefulSet = JSON.parse(Deno.args[0] ?? "");
const [start = "", replace = ""] = readBlocks("docs/kubernetes.md");
const { fsGroup } = template.securityContext;
const engine = new Engine(image, { services, volumes });
const hosts = Object.keys(services);
const [first = "", second = ""] = hosts;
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
  await replaceSecond();
} catch (error) {
  for (const [name, { log }] of pods) console.error(`${name}:\n${log}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

async function createSecret(): Promise<void> {
  const mode = template.volumes[0].secret.defaultMode.toString(8);
  const script = `
    raftkv() { "${Deno.execPath()}" -A "${image.root}/raftkv.js" "$@"; }
    ${start.split("\n")[0]}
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
  const service = "kv.raftkv.svc:8001";
  const curl = `curl -sS --cacert pki/ca.crt --resolve ${service}:${engine.addressOf(first)}`;
  assertMatch(await shell(`${curl} http://${service}/kv/name`, volumes), /tls_required/);
  assertMatch(await shell(`${curl} https://${service}/kv/name`, volumes), /unauthenticated/);
}

/** Replaces a node with the variables of `kubectl set env`, which all pods get in the end. */
async function replaceSecond(): Promise<void> {
  const changes = Object.fromEntries(
    [...replace.matchAll(/(RAFTKV_\w+)(?:-|=(\S+))/g)].map((
      [, name, value],
    ) => [name, value ?? null]),
  );
  await pods.get(second)?.end("SIGKILL");
  Deno.removeSync(`${volumes}/${second}`, { recursive: true });
  await createVolume(second);
  pods.set(second, await engine.start(second, changes));
  await untilReady(second);
  await until(
    "the old member to leave",
    async () => !(await raftkv(first, ["member", "list", "--json"])).includes('"raftkv-1"'),
  );
  for (const host of hosts.toReversed()) {
    assertEquals((await pods.get(host)?.end("SIGTERM"))?.code, 0);
    pods.set(host, await engine.start(host, { ...changes, RAFTKV_REPLACES: null }));
    await untilReady(host);
  }
  assertEquals(await raftkv(second, ["get", "name", "--raw"]), "RaftKV");
}
