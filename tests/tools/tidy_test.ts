import { assertEquals } from "@std/assert";
import { deadLinks } from "../../tools/tidy/doc_links.ts";
import { unusedExports } from "../../tools/tidy/exports.ts";
import { circles, deadFiles, importsOfTests } from "../../tools/tidy/imports.ts";
import { strayModuleTags } from "../../tools/tidy/comments.ts";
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

Deno.test("fileNames reports generic file names and names that are not snake case", () => {
  const names = ["core/utils.ts", "core/index.ts", "core/FileVfs.ts", "core/file-vfs.ts"];
  const tree = treeOf(Object.fromEntries([...names, "core/byte_string.ts"].map((n) => [n, ""])));
  assertEquals(pathsOf(fileNames(tree)), names);
});

Deno.test("fileNames reports a test file outside tests/", () => {
  const tree = treeOf({ "core/log_test.ts": "", "tests/core/log_test.ts": "" });
  assertEquals(pathsOf(fileNames(tree)), ["core/log_test.ts"]);
});

Deno.test("an import cycle is reported once, with its path", () => {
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

Deno.test("diamond-shaped imports are not reported as a cycle", () => {
  const tree = treeOf({
    "a.ts": 'import "./b.ts";\nimport "./c.ts";',
    "b.ts": 'import "./d.ts";',
    "c.ts": 'import "./d.ts";',
    "d.ts": "",
  });
  assertEquals(circles(tree), []);
});

Deno.test("the import cycle check ignores imports in comments and strings", () => {
  const tree = treeOf({
    "a.ts": '/**\n * import { b } from "./b.ts";\n */\nexport const x = "./b.ts";',
    "b.ts": 'import "./a.ts";',
  });
  assertEquals(circles(tree), []);
});

Deno.test("deadFiles reports only files unreachable from exports, tasks, lint plugins and URL references", () => {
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

Deno.test("deadFiles reports production code that only tests import, and test helpers that nothing imports", () => {
  const tree = treeOf({
    "core/a.ts": "",
    "tests/a_test.ts": 'import "../core/a.ts";\nimport "./world.ts";',
    "tests/world.ts": "",
    "tests/orphan.ts": "",
  });
  assertEquals(pathsOf(deadFiles(tree)), ["core/a.ts", "tests/orphan.ts"]);
});

Deno.test("unusedExports reports a name that nothing imports from its file, unless the entry point is public", () => {
  const tree = treeOf({
    "core/deno.json": JSON.stringify({ name: "@raftkv/core", exports: "./mod.ts" }),
    "client/deno.json": JSON.stringify({ name: "@raftkv/client", exports: "./mod.ts" }),
    "core/a.ts": "export const used = 1;\nexport type Listed = 1;\nexport function unused() {}",
    "core/mod.ts": 'export { used as renamed, type Listed } from "./a.ts";',
    "core/lazy.ts": "export const mentioned = 1;\nexport const forgotten = 2;",
    "core/table.ts": "export const row = 1;",
    "core/b.ts": 'import * as all from "./table.ts";\n(await import("./lazy.ts")).mentioned;',
    "client/mod.ts": "export const promised = 1;",
    "README.md": 'import { renamed } from "@raftkv/core";',
  });
  assertEquals(unusedExports(tree).map(({ path, name }) => `${path} ${name}`), [
    "core/a.ts unused",
    "core/mod.ts Listed",
    "core/lazy.ts forgotten",
  ]);
});

Deno.test("deadLinks reports Markdown links to missing files and headings", () => {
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

Deno.test("deadLinks reports a missing document named in a comment, and accepts a numeric prefix as its name", () => {
  const tree = treeOf({
    "a.ts": "// docs/adr/0001 says why, docs/adr/0002 says how.",
    "docs/adr/0001-why.md": "",
  });
  assertEquals(deadLinks(tree), [
    { path: "a.ts", message: "A mentioned document does not exist: docs/adr/0002" },
  ]);
});

Deno.test("deadLinks checks heading anchors named in messages and deployment files", () => {
  const tree = treeOf({
    "a.ts": 'fail("see docs/a.md#a-full-disk.");',
    "deploy/a.yml": "# docs/a.md#a-full",
    "docs/a.md": "## A full disk",
  });
  assertEquals(deadLinks(tree), [
    { path: "deploy/a.yml", message: "A mentioned document does not exist: docs/a.md#a-full" },
  ]);
});

Deno.test("bannedWords reports to-do notes without an issue, home paths and registry hosts, with line numbers", () => {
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

Deno.test("an @module tag is reported in any file that is not a package entry point", () => {
  const header = "/**\n * A module.\n *\n * @module\n */\n";
  const tree = treeOf({
    "a/deno.json": '{ "name": "@raftkv/a", "exports": "./mod.ts" }',
    "a/mod.ts": header,
    "a/inner.ts": header,
    "a/plain.ts": "// A module.\n",
  });
  assertEquals(pathsOf(strayModuleTags(tree)), ["a/inner.ts"]);
});

Deno.test("importsOfTests reports a file outside tests/ that imports from tests/", () => {
  const text = 'import "../tests/a.ts";';
  const tree = new Map([["tests/a.ts", ""], ["tests/b.ts", text], ["bench/c.ts", text]]);
  assertEquals(importsOfTests(tree).map(({ path }) => path), ["bench/c.ts"]);
});

Deno.test("importsOfTests allows a benchmark to import the test harness", () => {
  const path = "tests/support/harness/a.ts";
  assertEquals(importsOfTests(treeOf({ [path]: "", "bench/c.ts": `import "../${path}";` })), []);
});
