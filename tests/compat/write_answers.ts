// Records what the last release responds to `questions.ts`, and what its program does with
// `command_lines.ts`: `deno task record responses`. Run it again when there is more to ask, but never to make a
// test pass.

import { assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { COMMAND_LINES } from "./command_lines.ts";
import { note } from "./noted.ts";
import { noteCommand } from "./noted_commands.ts";
import { QUESTIONS } from "./questions.ts";
import { LAST_RELEASE, promised, withRelease } from "./release.ts";

if (Deno.args.length > 0) {
  console.error("Usage: deno task record responses");
  Deno.exit(2);
}

/** Routes whose answers are never the same. The golden sets have backups. */
const UNSTEADY = /^get \/(v1\/snapshot|v1\/node|metrics)/;
/** Routes that speak no JSON. The clients of the release use them in `clients_test.ts`. */
const BINARY = /^(get \/v1\/ws|post \/deno\/\{database\}\/)/;

await withRelease(LAST_RELEASE, async ({ main }) => {
  await noteAnswers(main);
  await noteCommands(main);
});

async function noteAnswers(main: string): Promise<void> {
  await using cluster = await Cluster.start([], { size: 1, main });
  const node = await cluster.leader();
  await assertWhole(node.url);
  let lines = "";
  for (const question of QUESTIONS) lines += await note(node.url, question);
  await Deno.writeTextFile(promised("http.ndjson"), lines);
}

async function noteCommands(main: string): Promise<void> {
  await using cluster = await Cluster.start([], { size: 1, main });
  const node = await cluster.leader();
  let lines = "";
  for (const line of COMMAND_LINES) {
    lines += await noteCommand(main, { line, url: node.url });
  }
  await Deno.writeTextFile(promised("commands.ndjson"), lines);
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
