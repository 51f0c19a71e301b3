// A scenario for `deploy/compose.yaml`: `up`, clients with and without credentials, and `up` again.

import { readdirSync } from "node:fs";
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { readBlocks } from "../support/harness/checkout.ts";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";
import { type Container, Engine } from "./engine.ts";
import { shell } from "./namespaces.ts";
import type { Stage } from "./scenario.ts";

const { image, services, volumes }: Stage = JSON.parse(Deno.args[0] ?? "");
const engine = new Engine(image, { services, volumes });
const nodes = new Map<string, Container>();

try {
  await engine.open();
  await engine.runDependenciesOf("n1");
  for (const name of ["n1", "n2", "n3"]) nodes.set(name, await engine.start(name));
  const { ca, token } = await fetchCredentials();
  for (const [name, node] of nodes) await checkClosed(name, { node, ca });
  const put = await nodes.get("n1")?.exec(["deno", "-A", "/raftkv.js", "put", "name", "RaftKV"]);
  assertEquals(put?.code, 0, put?.output);
  await until("a backup", () => readdirSync(`${volumes}/backups`).join().includes(".backup"));
  const secrets = readSecrets();
  await engine.runDependenciesOf("n1");
  assertEquals(readSecrets(), secrets);
  for (const name of nodes.keys()) {
    assertMatch((await ask(`https://${hostOf(name)}/kv/name`, { ca, token })).text, /"RaftKV"/);
  }
} catch (error) {
  for (const [name, { log }] of nodes) console.error(`${name}:\n${log}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

/** Follows the manual's lines after `up`, and returns the files that they fetch. */
async function fetchCredentials(): Promise<{ readonly ca: string; readonly token: string }> {
  for (const name of nodes.keys()) {
    await until(
      `${name} to be ready`,
      async () => (await ask(`http://${hostOf(name)}/readyz`)).status === 200,
    );
  }
  const block = readBlocks("docs/containers.md").find((lines) => lines.startsWith("cd deploy"))!;
  const exec = nodes.get("n1")!.execPrefix.map((word) => `'${word}'`).join(" ");
  const lines = block.split("--wait\n")[1]!
    .replace("docker compose exec -T n1", exec)
    .replace("docker compose cp n1:", `cp /proc/${nodes.get("n1")!.pid}/root`);
  const directory = Deno.makeTempDirSync({ dir: volumes });
  assertMatch(await shell(lines, directory), /"leaderId"/);
  const read = (name: string) => Deno.readTextFileSync(`${directory}/pki/${name}`);
  return { ca: read("ca.crt"), token: read("root.token") };
}

/** Returns the secret and the root token, which only the nodes' user can read. */
function readSecrets(): readonly string[] {
  const names = readdirSync(`${volumes}/pki`).sort();
  assertEquals(names, ["root.token", "secret"]);
  const texts = names.map((name) => {
    const { mode, uid, gid } = Deno.statSync(`${volumes}/pki/${name}`);
    assertEquals([(mode ?? 0) & 0o777, `${uid}:${gid}`], [0o600, image.user]);
    return Deno.readTextFileSync(`${volumes}/pki/${name}`);
  });
  assertNotEquals(texts[0], texts[1]);
  return texts;
}

async function checkClosed(
  name: string,
  { node, ca }: { readonly node: Container; readonly ca: string },
): Promise<void> {
  const host = hostOf(name);
  assertEquals(await node.exec(image.healthcheck), { code: 0, output: "" });
  assertMatch((await ask(`http://${host}/kv/name`)).text, /tls_required/);
  assertEquals((await ask(`https://${host}/kv/name`, { ca })).status, 401);
}

function hostOf(name: string): string {
  return `localhost:${services[name]?.ports[0]?.split(":")[1]}`;
}
