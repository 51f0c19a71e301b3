// Every code block of the documents and of the docstrings is run, as a reader would run it.
// So are the examples in Python and Go.
// A block marked `sh ignore` is left to guide_commands_test.ts or tests/deploy.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { cliPage } from "../../tools/docs_site/cli_page.ts";
import { readTree } from "../../tools/tidy/tree.ts";
import { parseCommandLine } from "../cli/parse.ts";
import { type Block, blocksOf, commandsOf, isFragment } from "../support/harness/code_blocks.ts";
import { COMMANDS, PROGRAMS } from "./expected.ts";
import { checkProgram } from "./run_program.ts";
import { RUNNERS, scriptsOf } from "./runners.ts";
import { DocumentsStage } from "./stage.ts";
import { needs } from "../support/needs.ts";

const ROOT = new URL("../../", import.meta.url);
const TREE = readTree(ROOT);
// tests/client/package/examples_test.ts runs the examples of the client's methods.
const BLOCKS = [...blocksOf(TREE), ...scriptsOf(TREE)].filter((each) =>
  !each.document.startsWith("client/") || !isFragment(each)
);
const of = (language: string) =>
  BLOCKS.filter((block) => block.language === language && !block.isIgnored);

Deno.test("every code block in the docs is tagged with a known language", () => {
  const known = ["ts", "python", "go", "sh", "json", "yaml", "ini", "text"];
  const others = BLOCKS.filter(({ language }) => !known.includes(language));
  assertEquals(others.map(({ place, language }) => `${place}: ${language}`), []);
  assert(of("ts").length > 15 && of("sh").length > 10, "they were found");
});

Deno.test("every entry in the PROGRAMS and COMMANDS expectation tables matches a code block in the docs", () => {
  for (const { document, has = "" } of PROGRAMS) {
    const meant = BLOCKS.filter((each) => each.document === document && each.text.includes(has));
    assertEquals(meant.length, 1, `${document}: ${has}`);
  }
  const lines = of("sh").flatMap(({ text }) => commandsOf(text));
  for (const { begins, elsewhere } of COMMANDS) {
    assert(lines.some((line) => line.startsWith(begins)), begins);
    if (elsewhere === undefined) continue;
    assertStringIncludes(Deno.readTextFileSync(new URL(elsewhere.file, ROOT)), elsewhere.says);
  }
});

/** Errors of a command that a sentence names without its arguments. */
const LEFT_OUT = /^Too few arguments|needs a value/;

Deno.test("every inline raftkv command in the docs and --help is accepted by the command-line parser", async () => {
  const wrong: string[] = [];
  const documents = [...TREE].filter(([path]) => path.endsWith(".md"));
  documents.push(["--help", await cliPage()]);
  for (const [path, text] of documents) {
    for (const [, line = ""] of text.matchAll(/`(?:deno task )?(raftkv [^`]+)`/g)) {
      await parseCommandLine(line.replaceAll(/\s+/g, " ").replace(/ …$/, "")).catch(
        ({ message }) => {
          if (!LEFT_OUT.test(message)) wrong.push(`${path}: ${line}: ${message}`);
        },
      );
    }
  }
  assertEquals(wrong, []);
});

Deno.test(
  "[system] every runnable code block in the docs runs and produces the expected output",
  needs("bash", "curl"),
  async (t) => {
    await using stage = await DocumentsStage.open();
    for (const block of of("ts")) await t.step(block.place, () => runProgram(stage, block));
    for (const language of ["python", "go"] as const) {
      const runner = RUNNERS[language];
      for (const block of of(language)) {
        await t.step({
          ...needs(runner.program).step(block.place),
          fn: () => runProgram(stage, block),
        });
      }
    }
    for (const block of of("sh")) await t.step(block.place, () => runCommands(stage, block));
  },
);

function runProgram(stage: DocumentsStage, block: Block): Promise<void> {
  const { document, language, text } = block;
  return checkProgram(block, {
    stage,
    run: (enough) =>
      language === "python" || language === "go"
        ? stage.script(text, RUNNERS[language], enough)
        : stage.program(text, document, enough),
  });
}

/** Runs a shell block. A text block right after it shows its output, with any numbers and ids. */
async function runCommands(stage: DocumentsStage, { document, text }: Block): Promise<void> {
  let output = "";
  for (const command of commandsOf(text)) output += await runCommand(stage, command);
  const [, after = ""] = TREE.get(document)?.split(text + "\n```\n\n```text\n") ?? [];
  const [shown = ""] = after.split("```");
  for (const word of shown.split(/\W/)) {
    if (!/\d/.test(word)) assertStringIncludes(output, word);
  }
}

async function runCommand(stage: DocumentsStage, line: string): Promise<string> {
  const { endlessUntil, elsewhere } = COMMANDS.find(({ begins }) => line.startsWith(begins)) ?? {};
  if (elsewhere !== undefined) return "";
  const enough = endlessUntil === undefined
    ? undefined
    : (stdout: string) => endlessUntil.test(stdout);
  const { code, stdout, stderr } = await stage.command(line, enough);
  assertEquals(code, 0, `${line}\n${stdout}${stderr}`);
  return stdout + stderr;
}
