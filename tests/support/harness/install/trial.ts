// Follows a way to install RaftKV, from an empty home to the first response.

import { assert, assertEquals } from "@std/assert";
import { V8_FLAGS } from "../../../../cli/program.ts";
import { CHECKOUT } from "../checkout.ts";
import { Home, type Started } from "./home.ts";
import { LocalJsr } from "./local_jsr.ts";
import { Shell } from "./shell.ts";
import type { Way } from "./ways.ts";

/** A copy of this checkout with its packages built, and a release on a local JSR. */
export interface Sources extends AsyncDisposable {
  readonly env: { readonly REPO: string; readonly JSR_URL: string };
}

/** Builds the sources from the working tree, with what is not committed yet. */
export async function buildSources(): Promise<Sources> {
  await using stack = new AsyncDisposableStack();
  const jsr = stack.use(new LocalJsr());
  const home = stack.use(new Home({ CHECKOUT }));
  const REPO = `${home.path}/raftkv`;
  await home.run(
    "git init -q raftkv && cd raftkv",
    'git --work-tree="$CHECKOUT" add -A',
    "git -c user.name=test -c user.email=test@localhost commit -qm copy && git checkout -q .",
  );
  jsr.addLinks();
  const results = await Promise.all([
    new Shell(REPO).run("sh -c 'deno task build bundle && deno task build npm'"),
    jsr.release("--publish --no-check"),
  ]);
  for (const [code, said] of results) assertEquals(code, 0, said);
  jsr.passDay();
  const kept = stack.move();
  return { env: { REPO, JSR_URL: jsr.url }, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Installs RaftKV in one way, and checks that a written value can be read back. */
export async function follow({ lines, program }: Way, { env }: Sources): Promise<void> {
  using home = new Home(env);
  home.hide(lines.some((line) => /^np[mx] /.test(line)) ? ["deno"] : ["node", "npm", "npx"]);
  if (program === undefined) await tryCluster(home, lines);
  else await tryProgram(home, { lines, program, env });
}

/** Returns the command lines of the running nodes of a cluster. */
export async function nodesOf(home: Home, { program }: Started): Promise<string[]> {
  const processes = (await home.run("ps -A -ww -o pgid= -o args=")).split("\n");
  return processes.filter((line) => parseInt(line) === program.pid && line.includes(" serve "));
}

async function tryCluster(home: Home, lines: readonly string[]): Promise<void> {
  await using cluster = await home.startCluster(lines);
  const [first, , third] = cluster.urls;
  await (await fetch(`${first}/kv/a`, { method: "PUT", body: '{"value":"b"}' })).text();
  assertEquals((await (await fetch(`${third}/kv/a`)).json()).value, "b");
  const nodes = await nodesOf(home, cluster);
  assertEquals(nodes.map((line) => line.includes(V8_FLAGS)), [true, true, true], `${nodes}`);
}

async function tryProgram(
  home: Home,
  { lines, program, env }: Required<Omit<Way, "name">> & Pick<Sources, "env">,
): Promise<void> {
  using host = new Home(env);
  await using cluster = await host.startCluster(['deno run -A "$REPO/dist/raftkv.js" cluster']);
  home.write("main.mjs", program);
  const said = await home.run(`${lines.join(" && ")} ${cluster.urls[0]}`);
  assert(/^b$/m.test(said), said);
}
