// A scenario for `compose.yaml`, from `up` to a lost majority and a restore; `compose_test.ts` runs it in
// namespaces of its own.

import { readdirSync } from "node:fs";
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { connect, type Kv } from "@raftkv/client";
import { until } from "../support/harness/until.ts";
import { readBlocks } from "../support/harness/checkout.ts";
import type { Service } from "./compose_file.ts";
import { type Container, Engine } from "./engine.ts";
import type { Image } from "./image.ts";
import { shell } from "./namespaces.ts";

/** Input of the scenario, as JSON in its first argument. */
export interface Stage {
  readonly image: Image;
  readonly services: Readonly<Record<string, Service>>;
  /** An empty directory. */
  readonly volumes: string;
}

const { image, services, volumes }: Stage = JSON.parse(Deno.args[0] ?? "");
const engine = new Engine(image, { services, volumes });
const nodes = new Map<string, Container>();

try {
  await engine.open();
  await makeSecretOnce();
  await startNodes();
  await writeHereAndReadThere();
  const [leader, left, other] = await stopLeader();
  await loseMajority(left, other);
  await tellNonsense(leader, { proxy: left });
  await comeBack(left, [leader, other]);
  await restore();
} catch (error) {
  for (const [name, { log }] of nodes) console.error(`${name}:\n${log}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

async function makeSecretOnce(): Promise<void> {
  const path = `${volumes}/secret/cluster`;
  assertEquals(await (await engine.start("secret")).ended(), { code: 0, output: "" });
  const secret = Deno.readTextFileSync(path);
  assertEquals(await (await engine.start("secret")).ended(), { code: 0, output: "" });
  assertEquals(Deno.readTextFileSync(path), secret);
  const { mode, uid, gid } = Deno.statSync(path);
  assertEquals([(mode ?? 0) & 0o777, `${uid}:${gid}`], [0o600, image.user]);
}

/** Starts all nodes at once, as soon as there is a secret. */
async function startNodes(): Promise<void> {
  for (const [name, { depends_on }] of Object.entries(services)) {
    if ("secret" in depends_on) nodes.set(name, await engine.start(name));
  }
  await until("the nodes to elect a leader", () => clientOf("n1").leader());
}

async function writeHereAndReadThere(): Promise<void> {
  const ports = [...nodes.keys()].map((name) => new URL(urlOf(name)).port);
  assertEquals(ports, ["8001", "8002", "8003"]);
  await clientOf("n1").put("name", "RaftKV");
  assertEquals((await clientOf("n2").get("name"))?.value, "RaftKV");
  const shown = await nodes.get("n3")?.exec(["deno", "-A", "/raftkv.js", "get", "name", "--raw"]);
  assertEquals(shown, { code: 0, output: "RaftKV" });
}

/** Stops the leader, and waits until another node leads. */
async function stopLeader(): Promise<readonly [leader: string, left: string, other: string]> {
  const { id } = await clientOf("n1").leader();
  const stopped = await nodes.get(id)?.end("SIGTERM");
  assertEquals(stopped?.code, 0);
  assertMatch(stopped?.output ?? "", / stopped\n$/);
  const [left = "", other = ""] = [...nodes.keys()].filter((name) => name !== id);
  assertNotEquals((await clientOf(left).leader()).id, id);
  return [id, left, other];
}

/** Stops another node; the last one cannot serve, but stays healthy. */
async function loseMajority(left: string, other: string): Promise<void> {
  await nodes.get(other)?.end("SIGKILL");
  await until("the last node to have no leader", async () => {
    const { status, body } = await fetch(`${urlOf(left)}/health`);
    await body?.cancel();
    return status === 503;
  });
  assertEquals(await nodes.get(left)?.exec(image.healthcheck), { code: 0, output: "" });
}

/**
 * Checks that a misconfigured container keeps running, is unhealthy and can be stopped. Docker may
 * set a proxy for containers: a response of the proxy must not count as one of the node.
 */
async function tellNonsense(
  name: string,
  { proxy }: { readonly proxy: string },
): Promise<void> {
  const HTTP_PROXY = `http://${proxy}:${new URL(urlOf(proxy)).port}`;
  const node = await engine.start(name, { RAFTKV_HEARTBEAT_MS: "soon", HTTP_PROXY });
  nodes.set(name, node);
  await until("the node to stay", () => node.log.includes("waits to be stopped"));
  assertEquals((await node.exec(image.healthcheck)).code, 1);
  assertEquals((await node.end("SIGTERM")).code, 2);
  assertMatch(node.log, /RAFTKV_HEARTBEAT_MS: Expected/);
}

/** Starts the nodes again with the data in their volumes. */
async function comeBack(left: string, others: readonly string[]): Promise<void> {
  for (const name of others) nodes.set(name, await engine.start(name));
  await until("the nodes to elect a leader again", () => clientOf(left).leader());
  assertEquals((await clientOf(left).get("name"))?.value, "RaftKV");
}

/** Restores a file. A node that waits is healthy. The old files then go. */
async function restore(): Promise<void> {
  const [save, copyIn, removeOld] = readBlocks("docs/containers.md", "Files in a container")[0]!
    .split(/^(?=\(umask|docker compose)/m);
  const follow = (line: string) => {
    const exec = nodes.get("n1")!.execPrefix.map((word) => `'${word}'`).join(" ");
    return shell(line.replace("docker compose exec -T n1", () => exec), volumes);
  };
  await follow(save!);
  await follow(copyIn!);
  await clientOf("n1").put("name", "a mistake");
  await Promise.all(nodes.values().map((node) => node.end("SIGTERM")));
  for (const name of nodes.keys()) {
    const node = await engine.start(name, { RAFTKV_RESTORE: "/raftkv/backups/monday.backup" });
    nodes.set(name, node);
    await until("a healthy container", async () => (await node.exec(image.healthcheck)).code === 0);
  }
  assertEquals(
    (await until("the restored store", () => clientOf("n3").get("name"))).value,
    "RaftKV",
  );
  const hasOldFiles = () => readdirSync(`${volumes}/n1`).some((name) => name.includes(".before-"));
  await until("n1 to serve", () => clientOf("n1").get("name"));
  assert(hasOldFiles());
  await follow(removeOld!);
  assert(!hasOldFiles());
}

/** Returns the URL of a node's published port. */
function urlOf(name: string): string {
  const [host, port] = services[name]?.ports[0]?.split(":") ?? [];
  return `http://${host}:${port}`;
}

function clientOf(name: string): Kv {
  return connect({ endpoints: [urlOf(name)], discover: false });
}
