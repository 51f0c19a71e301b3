import { assertEquals } from "@std/assert";
import { deadLinks } from "../../tools/tidy/doc_links.ts";
import { circles, deadFiles, importsOfTests } from "../../tools/tidy/imports.ts";
import { questioningComments, strayModuleTags } from "../../tools/tidy/comments.ts";
import { fileNames } from "../../tools/tidy/names.ts";
import { longFiles } from "../../tools/tidy/sizes.ts";
import type { Problem, Tree } from "../../tools/tidy/tree.ts";
import { bannedWords } from "../../tools/tidy/words.ts";

function treeOf(files: Record<string, string>): Tree {
  return new Map(Object.entries(files));
}

function pathsOf(problems: readonly Problem[]): string[] {
  return problems.map((problem) => problem.path);
}

Deno.test("a file of 800 lines passes and one of 801 does not", () => {
  const tree = treeOf({ "a.ts": "\n".repeat(800), "b.ts": "\n".repeat(801) });
  assertEquals(pathsOf(longFiles(tree)), ["b.ts"]);
});

Deno.test("a file name says something, in snake case", () => {
  const names = ["core/utils.ts", "core/index.ts", "core/FileVfs.ts", "core/file-vfs.ts"];
  const tree = treeOf(Object.fromEntries([...names, "core/byte_string.ts"].map((n) => [n, ""])));
  assertEquals(pathsOf(fileNames(tree)), names);
});

Deno.test("a test stands in tests/", () => {
  const tree = treeOf({ "core/log_test.ts": "", "tests/core/log_test.ts": "" });
  assertEquals(pathsOf(fileNames(tree)), ["core/log_test.ts"]);
});

Deno.test("a circle of imports is found once, with its way round", () => {
  const tree = treeOf({
    "a.ts": 'import { b } from "./b.ts";',
    "b.ts": 'export type {\n  C,\n} from "./sub/c.ts";',
    "sub/c.ts": 'await import("../a.ts");',
    "d.ts": 'import "./a.ts";',
  });
  assertEquals(circles(tree), [
    { path: "a.ts", message: "A circle of imports: a.ts -> b.ts -> sub/c.ts -> a.ts" },
  ]);
});

Deno.test("two ways to one file are no circle", () => {
  const tree = treeOf({
    "a.ts": 'import "./b.ts";\nimport "./c.ts";',
    "b.ts": 'import "./d.ts";',
    "c.ts": 'import "./d.ts";',
    "d.ts": "",
  });
  assertEquals(circles(tree), []);
});

Deno.test("an import in a comment or a string is none", () => {
  const tree = treeOf({
    "a.ts": '/**\n * import { b } from "./b.ts";\n */\nexport const x = "./b.ts";',
    "b.ts": 'import "./a.ts";',
  });
  assertEquals(circles(tree), []);
});

Deno.test("a file is alive when an export, a task, the linter or a spawn leads to it", () => {
  const tree = treeOf({
    "deno.json": JSON.stringify({
      name: "@x/root",
      exports: "./mod.ts",
      tasks: { run: { command: "deno run cli/main.ts serve" } },
      lint: { plugins: ["./tools/plugin.ts"] },
    }),
    "core/deno.json": JSON.stringify({ name: "@x/core", exports: { "./raft": "./raft.ts" } }),
    "mod.ts": 'export * from "@x/core/raft";',
    "core/raft.ts": "",
    "cli/main.ts": 'new URL("./node.ts", import.meta.url);',
    "cli/node.ts": "",
    "tools/plugin.ts": '// @ts-types="./plugin.d.ts"',
    "tools/plugin.d.ts": "",
    "core/forgotten.ts": "",
  });
  assertEquals(pathsOf(deadFiles(tree)), ["core/forgotten.ts"]);
});

Deno.test("a test keeps its own helpers alive, but no production code", () => {
  const tree = treeOf({
    "core/a.ts": "",
    "tests/a_test.ts": 'import "../core/a.ts";\nimport "./world.ts";',
    "tests/world.ts": "",
    "tests/orphan.ts": "",
  });
  assertEquals(pathsOf(deadFiles(tree)), ["core/a.ts", "tests/orphan.ts"]);
});

Deno.test("links of a document lead to files, folders and headings that exist", () => {
  const tree = treeOf({
    "README.md":
      "[a](docs/A.md#two-words--more) [b](docs) [c](https://example.com) [d](docs/B.md)" +
      " [e](docs/A.md#three)\n```\n[code](nowhere)\n```\n`[code](nowhere)`",
    "docs/A.md": "# A\n## Two words: & more\n[up](../README.md)",
  });
  assertEquals(deadLinks(tree).map((problem) => problem.message), [
    "A link leads nowhere: docs/B.md",
    "A link leads nowhere: docs/A.md#three",
  ]);
});

Deno.test("a document named in a comment exists; its number is enough", () => {
  const tree = treeOf({
    "a.ts": "// docs/adr/0001 says why, docs/adr/0002 says how.",
    "docs/adr/0001-why.md": "",
  });
  assertEquals(deadLinks(tree), [
    { path: "a.ts", message: "A mentioned document does not exist: docs/adr/0002" },
  ]);
});

Deno.test("a heading named in a message or a deployment file exists", () => {
  const tree = treeOf({
    "a.ts": 'fail("see docs/a.md#a-full-disk.");',
    "deploy/a.yml": "# docs/a.md#a-full",
    "docs/a.md": "## A full disk",
  });
  assertEquals(deadLinks(tree), [
    { path: "deploy/a.yml", message: "A mentioned document does not exist: docs/a.md#a-full" },
  ]);
});

Deno.test("notes without an issue, machine paths and package hosts are found with their line", () => {
  // In parts, so that this file passes the check it tests.
  const lines = [
    `// TO${"DO"}: later`,
    `// TO${"DO"}(#12): later`,
    `const path = "/ho${"me"}/ann/data";`,
    'const path = "/kv/home/x"; // https://example.com/home/ann',
    `https://regis${"try"}.example.com/ws`,
  ];
  const tree = treeOf({ "a.ts": lines.join("\n") });
  assertEquals(pathsOf(bannedWords(tree)), ["a.ts:1", "a.ts:3", "a.ts:5"]);
});

Deno.test("a doc comment does not begin with a question word, wherever its first line is", () => {
  const tree = treeOf({
    "a.ts": "/**" + " What it does. */\n/** Does it. */\n/**\n * How it does it.\n */",
    "b.ts": "/** Whether it does. */\n// What else?\n/** Says what it does. */",
  });
  assertEquals(pathsOf(questioningComments(tree)), ["a.ts:1", "a.ts:3"]);
});

Deno.test("only an entry point has module documentation", () => {
  const header = "/**\n * A module.\n *\n * @module\n */\n";
  const tree = treeOf({
    "a/deno.json": '{ "name": "@raftkv/a", "exports": "./mod.ts" }',
    "a/mod.ts": header,
    "a/inner.ts": header,
    "a/plain.ts": "// A module.\n",
  });
  assertEquals(pathsOf(strayModuleTags(tree)), ["a/inner.ts"]);
});

Deno.test("only tests import files of tests/", () => {
  const text = 'import "../tests/a.ts";';
  const tree = new Map([["tests/a.ts", ""], ["tests/b.ts", text], ["bench/c.ts", text]]);
  assertEquals(importsOfTests(tree).map(({ path }) => path), ["bench/c.ts"]);
});

Deno.test("a benchmark may import the harness", () => {
  const path = "tests/support/harness/a.ts";
  assertEquals(importsOfTests(treeOf({ [path]: "", "bench/c.ts": `import "../${path}";` })), []);
});
