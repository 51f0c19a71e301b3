// A scenario for `deploy/compose.yaml`: `up`, clients with and without credentials, and `up` again.

import { readdirSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";
import { type Container, Engine } from "./engine.ts";
import type { Stage } from "./scenario.ts";

const { image, services, volumes }: Stage = JSON.parse(Deno.args[0] ?? "");
const engine = new Engine(image, { services, volumes });
const nodes = new Map<string, Container>();

try {
  await engine.open();
  await runDependenciesOf("n1");
  for (const name of ["n1", "n2", "n3"]) nodes.set(name, await engine.start(name));
  const ca = Deno.readTextFileSync(`${volumes}/n1-secret/ca.crt`);
  const token = Deno.readTextFileSync(`${volumes}/n1-secret/root.token`);
  for (const [name, node] of nodes) await checkClosed(name, { node, ca });
  const put = await nodes.get("n1")?.exec(["deno", "-A", "/raftkv.js", "put", "name", "RaftKV"]);
  assertEquals(put?.code, 0, put?.output);
  await until("a backup", () => readdirSync(`${volumes}/backups`).join().includes(".backup"));
  await runDependenciesOf("n1");
  for (const [name, node] of nodes) {
    await until("renewed certificates", () => node.log.includes("uses the new certificates"));
    assertMatch((await ask(`https://${hostOf(name)}/kv/name`, { ca, token })).text, /"RaftKV"/);
  }
} catch (error) {
  for (const [name, { log }] of nodes) console.error(`${name}:\n${log}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

async function runDependenciesOf(service: string): Promise<void> {
  for (const name of Object.keys(services[service]?.depends_on ?? {})) {
    await runDependenciesOf(name);
    const { code, output } = await (await engine.start(name)).ended();
    assertEquals(code, 0, output);
  }
}

async function checkClosed(
  name: string,
  { node, ca }: { readonly node: Container; readonly ca: string },
): Promise<void> {
  const host = hostOf(name);
  await until(
    `${name} to be ready`,
    async () => (await ask(`http://${host}/readyz`)).status === 200,
  );
  assertEquals(await node.exec(image.healthcheck), { code: 0, output: "" });
  assertMatch((await ask(`http://${host}/kv/name`)).text, /tls_required/);
  assertEquals((await ask(`https://${host}/kv/name`, { ca })).status, 401);
  const files = readdirSync(`${volumes}/${name}-secret`).sort();
  assertEquals(files, ["ca.crt", "node.pem", "root.token", "secret"]);
}

function hostOf(name: string): string {
  return `localhost:${services[name]?.ports[0]?.split(":")[1]}`;
}
