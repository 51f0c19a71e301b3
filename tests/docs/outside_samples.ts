// The programs that a user copies: those of the guides and READMEs, and the examples. They are found by
// their paths, so a new one needs no entry.

import { assert, assertEquals } from "@std/assert";
import { type Block, blocksOf } from "../support/harness/code_blocks.ts";
import type { Project } from "../support/harness/install/project.ts";
import { Ports } from "../support/harness/ports.ts";
import { killGroup } from "../support/harness/process_group.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { readTree } from "../../tools/tidy/tree.ts";
import type { DocumentsStage } from "./stage.ts";

const TREE = readTree(new URL("../../", import.meta.url));

/** A project, and the cluster that its programs use. */
export interface Site {
  readonly project: Project;
  readonly stage: DocumentsStage;
}

/** A TypeScript block of a document. */
export interface Snippet extends Block {
  /** Its name in a project, without an extension. */
  readonly file: string;
}

/** A file or folder of `examples/`. */
export interface Example {
  readonly path: string;
  /** The texts of its files. */
  readonly texts: readonly string[];
}

/** The blocks of the guides, the first steps and the READMEs, except those for contributors. */
export const SNIPPETS: readonly Snippet[] = blocksOf(TREE)
  .filter(({ language, isIgnored }) => language === "ts" && !isIgnored)
  .filter(({ document }) => /^docs\/(?:guides\/|index)|README\.md$/.test(document))
  .filter(({ document }) => !document.startsWith("tests/"))
  .map((block) => ({ ...block, file: block.place.replaceAll(/\W/g, "_") }));

/** All examples. */
export const EXAMPLES: readonly Example[] = Array.from(
  Map.groupBy(
    [...TREE].filter(([path]) => path.startsWith("examples/") && path.endsWith(".ts")).sort(),
    ([path]) => path.split("/", 2).join("/"),
  ),
  ([path, files]) => ({ path, texts: files.map(([, text]) => text) }),
);

/**
 * Starts all `deno run` commands of an example's comments at once, with the permissions that they name.
 * Each must end with success or print a line, and none may report an error.
 */
export async function runExample(
  { path, texts }: Example,
  { project, stage }: Site,
): Promise<void> {
  const lines = texts.flatMap((text) => text.split("\n"))
    .filter((line) => line.startsWith("//     ") && line.includes("deno run "));
  assert(lines.length > 0, `The first comment of ${path} shows no "deno run"`);
  await using stack = new AsyncDisposableStack();
  const programs: Program[] = [];
  for (const line of lines) {
    const [port] = stack.use(new Ports()).numbers;
    const member = {
      RAFTKV_LISTEN: `127.0.0.1:${port}`,
      RAFTKV_DATA: `data/${port}`,
      RAFTKV_ROOT_TOKEN: "the-root-token-of-the-test",
    };
    const env = { ...project.env, ...stage.env, ...member, PORT: "0" };
    const command = await stage.placed(line.slice("//".length).replace(/&$/, ""));
    const script = `exec env ${command.replace("deno run", "deno run --quiet --no-prompt")}`;
    const program = new Program("sh", ["-c", script], {
      cwd: project.path,
      env,
      isGroupLeader: true,
    });
    stack.defer(() => killGroup(program));
    programs.push(program);
  }
  await until(
    `each command of ${path} to end or print a line`,
    () => programs.every(({ hasEnded, stdout }) => hasEnded || stdout.includes("\n")),
  );
  for (const program of programs) {
    const code = program.hasEnded ? (await program.ended).code : 0;
    // On a busy machine, an example says why it waits.
    const errors = program.stderr.replaceAll(/^Cannot use http:.*\n/gm, "");
    assertEquals([code, errors], [0, ""]);
  }
}
