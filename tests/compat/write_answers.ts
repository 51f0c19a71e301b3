// Notes what a release answers to `questions.ts`, and what its program does of `command_lines.ts`:
// `deno task record responses COMMIT`. To be run again, with that release, when there is more to ask; never to
// make a test pass.

import { assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { commandLinesFor } from "./command_lines.ts";
import { note } from "./noted.ts";
import { noteCommand } from "./noted_commands.ts";
import { questionsFor } from "./questions.ts";
import { promisedBy, unpackRelease } from "./release.ts";

const [commit = ""] = Deno.args;
if (commit === "") {
  console.error("Usage: deno task record responses COMMIT");
  Deno.exit(2);
}

const QUESTIONS = questionsFor(commit);
/** Routes whose answers are never the same. The golden sets have backups. */
const UNSTEADY = /^get \/(v1\/snapshot|v1\/node|metrics)/;
/** Routes that speak no JSON. The clients of the release use them in `old_programs.ts`. */
const BINARY = /^(get \/v1\/ws|post \/deno\/\{database\}\/)/;

const directory = await Deno.makeTempDir({ prefix: "raftkv_" });
try {
  const main = unpackRelease(commit, `${directory}/release`);
  await noteAnswers(main);
  await noteCommands(main);
} finally {
  await Deno.remove(directory, { recursive: true });
}

async function noteAnswers(main: string): Promise<void> {
  await using cluster = await Cluster.start([], { size: 1, main });
  const node = await cluster.leader();
  await assertWhole(node.url);
  let lines = "";
  for (const question of QUESTIONS) lines += await note(node.url, question);
  await Deno.writeTextFile(promisedBy(commit, "http.ndjson"), lines);
}

async function noteCommands(main: string): Promise<void> {
  await using cluster = await Cluster.start([], { size: 1, main });
  const node = await cluster.leader();
  let lines = "";
  for (const line of commandLinesFor(commit)) {
    lines += await noteCommand(main, { line, url: node.url });
  }
  await Deno.writeTextFile(promisedBy(commit, "commands.ndjson"), lines);
}

/**
 * Compares the requests with the release's own API document: no route or parameter may be missing.
 */
async function assertWhole(url: string): Promise<void> {
  const { paths }: {
    readonly paths: Readonly<Record<string, Readonly<Record<string, DocumentedMethod>>>>;
  } = await (await fetch(`${url}/openapi.json`)).json();
  const missing: string[] = [];
  for (const [path, methods] of Object.entries(paths)) {
    // A short path has the operation of the long one.
    const pattern = new RegExp(
      `^(/v1)?${path.replace("{key}", ".+").replace(/\{\w+\}/, "[^/]+")}$`,
    );
    for (const [method, { parameters = [] }] of Object.entries(methods)) {
      const asked = QUESTIONS.filter((each) =>
        each.method === method.toUpperCase() && pattern.test(each.path.replace(/\?.*/, ""))
      );
      if (asked.length === 0) missing.push(`${method} ${path}`);
      for (const { name, in: place } of parameters) {
        const isAsked = asked.some((each) =>
          place === "path" || Object.hasOwn(each.headers ?? {}, name) ||
          new URL(each.path, url).searchParams.has(name)
        );
        if (!isAsked) missing.push(`${method} ${path}: ${name}`);
      }
    }
  }
  assertEquals(missing.filter((each) => !UNSTEADY.test(each) && !BINARY.test(each)), []);
}

interface DocumentedMethod {
  readonly parameters?: readonly { readonly name: string; readonly in: string }[];
}
