// A scenario in which today's `deploy/compose.yaml` starts on the volumes of the last release's.

import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";
import { readServices } from "./compose_file.ts";
import { type Container, Engine } from "./engine.ts";
import type { Stage } from "./scenario.ts";

/** Input of the scenario, as JSON in its first argument. */
export interface ComposeUpgrade extends Omit<Stage, "services"> {
  /** The directory of the last release, with its bundle. */
  readonly release: string;
}

const FILE = "deploy/compose.yaml";
const NAMES = ["n1", "n2", "n3"];

const { image, volumes, release }: ComposeUpgrade = JSON.parse(Deno.args[0] ?? "");
const [old, today] = [readServices(FILE, release), readServices(FILE)];
const services = { ...today, ...old };
const engine = new Engine(image, { services, volumes });
const nodes = new Map<string, Container>();
const program = `${image.root}/raftkv.js`;
const todaysBundle = Deno.readFileSync(program);
const read = (name: string) => Deno.readTextFileSync(`${volumes}/pki/${name}`);

try {
  await engine.open();
  Deno.copyFileSync(`${release}/dist/raftkv.js`, program);
  await up();
  const [secret, token, ca] = [read("secret"), read("root.token"), await raftkv(["ca"])];
  await raftkv(["put", "name", "RaftKV"]);
  await stop();

  Deno.writeFileSync(program, todaysBundle);
  Object.assign(services, today);
  await up();
  assertEquals([read("secret"), read("root.token")], [secret, token]);
  await assertServed({ ca, token });
} catch (error) {
  for (const [name, { log }] of nodes) console.error(`${name}:\n${log}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);

async function up(): Promise<void> {
  await engine.runDependenciesOf("n1");
  for (const name of NAMES) nodes.set(name, await engine.start(name));
}

async function stop(): Promise<void> {
  await Promise.all(nodes.values().map((node) => node.end("SIGTERM")));
}

async function untilReady(): Promise<void> {
  for (const host of NAMES.map(hostOf)) {
    const isReady = async () => (await ask(`http://${host}/readyz`)).status === 200;
    await until(`${host} to be ready`, isReady);
  }
}

async function assertServed(
  caller: { readonly ca: string; readonly token: string },
): Promise<void> {
  await untilReady();
  for (const host of NAMES.map(hostOf)) {
    assertMatch((await ask(`https://${host}/kv/name`, caller)).text, /"RaftKV"/);
  }
}

async function raftkv(args: readonly string[]): Promise<string> {
  await untilReady();
  const { code, output } = await nodes.get("n1")!.exec(["deno", "-A", "/raftkv.js", ...args]);
  assertEquals(code, 0, output);
  return output;
}

function hostOf(name: string): string {
  return `localhost:${services[name]?.ports[0]?.split(":")[1]}`;
}
