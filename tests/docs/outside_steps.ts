// The steps that try the guides and examples in a user's project. The repository's compiler options,
// imports and lock file have no effect there.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import manifest from "../../deno.json" with { type: "json" };
import { read, readBlocks } from "../support/harness/checkout.ts";
import { EMBEDDED } from "../support/harness/install/programs.ts";
import { packagesImportedBy, type Project } from "../support/harness/install/project.ts";
import { LINUX, needs } from "../support/needs.ts";
import {
  type Example,
  EXAMPLES,
  runExample,
  type Site,
  type Snippet,
  SNIPPETS,
} from "./outside_samples.ts";
import { useMember } from "./member_steps.ts";
import { checkProgram } from "./run_program.ts";
import { DocumentsStage, type Launcher } from "./stage.ts";

/** The command that runs a snippet with Deno. */
export const DENO_RUN: readonly string[] = ["deno", "run", "--quiet", "--allow-all"];

const APP_TEST = `import { RaftKV } from "@raftkv/raftkv";
Deno.test("an embedded node and the preload", async () => {
  await using embedded = await RaftKV.open({ directory: ":memory:" });
  using kv = await Deno.openKv();
  await kv.set(["tested"], (await embedded.put("a", "b")).version);
});
`;

/** A program for Deno KV that knows nothing of RaftKV. Deno's own client would refuse its `enqueue`. */
const UNCHANGED_APP = `const kv = await Deno.openKv();
await kv.enqueue("delivered");
await new Promise((resolve) => kv.listenQueue(resolve)).then(console.log);
kv.close();
`;

/**
 * Checks and runs everything in a Deno project that has all packages.
 *
 * @param options `flags` go to `deno test` and `deno compile`, whose files `deno check` has seen.
 */
export async function useWithDeno(
  t: Deno.TestContext,
  { project, flags = "" }: { readonly project: Project; readonly flags?: string },
): Promise<void> {
  await using stage = await DocumentsStage.open();
  const site = { project, stage };
  project.write("app_test.ts", APP_TEST);
  project.write("embedded.ts", EMBEDDED);
  const guide = SNIPPETS.find(({ text }) => text.includes('from "hono"'))!;
  project.write("hono_4.ts", guide.text.replaceAll('from "hono', 'from "npm:hono@4'));
  const all = { snippets: SNIPPETS, examples: EXAMPLES };
  await t.step("deno check passes, with Hono 4 too", () => checkTypes(project, all));
  for (const snippet of SNIPPETS) {
    await t.step(snippet.place, () => runSnippet(snippet, { ...site, command: DENO_RUN }));
  }
  for (const example of EXAMPLES) await t.step(example.path, () => runExample(example, site));
  await t.step("the preload gives queues", () => runPreloaded("docs/guides/deno-kv.md", site));
  await t.step("deno test passes, with the preload of the guide", () => runTest(site, flags));
  await t.step({
    ...needs(LINUX).step("deno compile takes an embedded node"),
    fn: async () => {
      // Any executable replaces the runtime that Deno would download, so the result cannot run.
      await project.run(
        `DENORT_BIN=/bin/sh deno compile ${flags} -A embedded.ts`,
        "test -x embedded",
      );
    },
  });
  await useMember(t, { project, flags });
  await t.step("the lock file has no package of our tests", () => checkLockFile(project));
}

/** Returns the packages that programs import. */
export function packagesOf(snippets: readonly Snippet[], examples: readonly Example[]): string[] {
  const texts = [...snippets.map(({ text }) => text), ...examples.flatMap(({ texts }) => texts)];
  return packagesImportedBy(texts);
}

/** Copies programs into a project, and checks their types. */
export async function checkTypes(
  project: Project,
  { snippets, examples }: {
    readonly snippets: readonly Snippet[];
    readonly examples: readonly Example[];
  },
): Promise<void> {
  for (const { file, text } of snippets) project.write(`${file}.ts`, text);
  for (const { path } of examples) project.copy(path);
  await project.run("deno check .");
}

/** Runs a snippet with Deno, or with Node what `tsc` has made of it. */
export function runSnippet(
  snippet: Snippet,
  { project, stage, command }: Site & Pick<Launcher, "command">,
): Promise<void> {
  const name = `${snippet.file}.${command[0] === "node" ? "js" : "ts"}`;
  const launcher = { command, file: `${project.path}/${name}`, env: project.env };
  return checkProgram(snippet, {
    stage,
    run: (enough) => stage.launch(project.read(name), launcher, enough),
  });
}

async function runPreloaded(document: string, { project, stage }: Site): Promise<void> {
  const command = readBlocks(document).find((text) => text.includes(" --preload ")) ?? "";
  project.write("app.ts", UNCHANGED_APP);
  assertEquals(await project.run(await stage.placed(command)), "delivered\n");
}

async function runTest({ project, stage }: Site, flags: string): Promise<void> {
  const [, command] = /`(deno test [^`]+)`/.exec(read("docs/guides/deno-kv.md")) ?? [];
  const endpoints = stage.env.RAFTKV_ENDPOINTS;
  const said = await project.run(`RAFTKV_ENDPOINTS=${endpoints} ${command} ${flags}`);
  assertStringIncludes(said, "1 passed");
  await using database = await openKv({ endpoints: endpoints.split(",") });
  assertEquals((await database.get(["tested"])).value, 1);
}

async function checkLockFile(project: Project): Promise<void> {
  await project.run("deno install");
  const locked = Object.keys(JSON.parse(project.read("deno.lock")).specifiers);
  // The local registry's `@std` imports `deno-std`.
  const needed = [...Object.keys(manifest.imports), ...packagesOf(SNIPPETS, EXAMPLES), "deno-std"];
  const isNeeded = (specifier: string) => needed.some((name) => specifier.includes(`:${name}@`));
  assertEquals(locked.filter((specifier) => !isNeeded(specifier)), []);
}
