import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { openInput } from "../../../cli/sources/input.ts";
import { readYaml } from "../../../cli/sources/yaml.ts";
import { BadLine } from "../../../cli/failures.ts";
import { run } from "../../../tools/run.ts";
import { MAIN } from "../../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { withNode } from "../in_process_node.ts";
import { heavy } from "../../support/heavy.ts";

const read = (text: string) => readYaml(text).map(({ key, value }) => `${key}=${value.json}`);

Deno.test("readYaml preserves the digits of numbers and the literal text of keys and strings", () => {
  const cases = {
    "a: 12345678901234567890\nb: 1.10\nc: -1e3": ["a=12345678901234567890", "b=1.10", "c=-1e3"],
    "a: no\nb: '01234'\nc: 2024-01-02\nd: 22:22": [
      'a="no"',
      'b="01234"',
      'c="2024-01-02"',
      'd="22:22"',
    ],
    "01: True\n1.0: ~\nnull:\n__proto__: 1": ["01=true", "1.0=null", "null=null", "__proto__=1"],
    "a:\r\n  2: [x, {y: 1}]\r\n  1: |\r\n    l\r\n": ['a={"2":["x",{"y":1}],"1":"l\\n"}'],
    "a: &x {p: 1, q: 2}\nb: {<<: *x, q: 3}": ['a={"p":1,"q":2}', 'b={"q":3,"p":1}'],
    "a: &x {p: 1}\nb: {<<: [*x, {p: 2, r: 3}]}": ['a={"p":1}', 'b={"p":1,"r":3}'],
    "# old Mac\ra: 1\rb: 2\r": ["a=1", "b=2"],
    "a: !!str 007": ['a="007"'],
    "# nothing\n": [],
  };
  for (const [text, pairs] of Object.entries(cases)) assertEquals(read(text), pairs);
});

Deno.test(
  "readYaml rejects YAML that JSON cannot represent exactly, giving the line but not the value",
  heavy,
  () => {
    const levels = Array.from(
      { length: 30 },
      (_, at) => `k${at + 1}: &a${at + 1} [*a${at}, *a${at}]`,
    );
    const cases = {
      "b: 01234": "quotes",
      "b: [0x1F]": "quotes",
      "b: +49301234": "quotes",
      "b: 123e4567": "quotes",
      "b: .inf": "quotes",
      "b: !secret hunter2": "tag",
      "b: !!binary aHVudGVyMg==": "tag",
      'b: "hunter2\\q"': "escape",
      "b: *hunter2": "alias",
      "b: &b [*b]": "alias",
      "b: {{ name }}": "template",
      "a: 2": "twice",
      "---\nb: 1": "several",
      "\tb: 1": "Invalid YAML",
    };
    for (const [line, says] of Object.entries(cases)) {
      const error = assertThrows(() => read(`a: 1\n${line}`), BadLine, says);
      assertEquals([error.line, error.message.includes("hunter2")], [2, false], line);
    }
    assertThrows(() => read("%YAML 1.1\n---\na: no"), BadLine, "quotes");
    assertThrows(() => read("- a"), BadLine, "one mapping");
    assertThrows(() => read(["k0: &a0 x", ...levels].join("\n")), BadLine, "expand");
    assertThrows(() => read(`a: ${"[".repeat(50_000)}${"]".repeat(50_000)}`), BadLine);
  },
);

Deno.test("a .yaml file is read as YAML, whatever it looks like", () =>
  withNode(async ({ kv, command }) => {
    const files = { "a.yaml": "db:\n  port: 5432\n", "b.YML": "{b: 1}", "c.yaml": "c=3\n" };
    for (const name of ["a.yaml", "b.YML"]) {
      assertMatch((await command(`import ${name}`, { files })).stdout, /read as yaml\n/);
    }
    assertStringIncludes(
      (await command("import c.yaml", { files })).stderr,
      "does not hold one mapping",
    );
    await command("import - --format yaml", { stdin: "d: four" });
    const values = await Array.fromAsync(kv.list(), ({ value }) => value);
    assertEquals(values, [1, "four", { port: 5432 }]);
  }));

Deno.test(
  "YAML import works with restricted env permissions, and prints no debug output if LOG_STREAM is set",
  heavy,
  async () => {
    using files = new TemporaryDirectory();
    const line = [
      MAIN,
      "import",
      files.write("a.yaml", "a: secret"),
      "--dry-run",
      "--json",
      "--skip=1",
    ];
    for (const permission of ["--allow-env=RAFTKV_*,NO_*,WS_*", "--allow-env"]) {
      const args = ["run", "--no-prompt", "--allow-read", permission, ...line];
      const { stdout, stderr } = await run(Deno.execPath(), args, { env: { LOG_STREAM: "1" } });
      assertEquals(stdout, '{"count":0,"leased":0,"format":"yaml"}\n', stderr);
    }
  },
);

Deno.test("readYaml ignores empty documents before and after the real document", () => {
  const texts = [
    "a: 1\n---",
    "a: 1\r\n---\r\n",
    "---\na: 1\n...\n---\n# the end\n...\n",
    "---\n# licence\n---\na: 1\n--- # more\n---\n",
  ];
  for (const text of texts) assertEquals(read(text), ["a=1"], text);
  assertEquals(read("---\n---\n"), []);
  assertEquals(readYaml("---\n---\na: 1")[0]?.line, 3);
});

Deno.test("readYaml rejects multiple documents and suggests raftkv sync", () => {
  for (const second of ["b: 1", "null", "''", "!!str", "{}", "|"]) {
    const text = `a: 1\n---\n---\n${second}\n`;
    assertEquals(assertThrows(() => read(text), BadLine, "raftkv sync FOLDER PREFIX").line, 3);
  }
});

Deno.test("the error for an unknown YAML directive does not quote the directive", () => {
  const { message } = assertThrows(() => read("%hunter2\n---\na: 1"), BadLine, "directive");
  assertEquals(message.includes("hunter2"), false);
});

Deno.test("YAML nesting that overflows the stack is rejected as nested too deeply", () => {
  for (const text of [`a:\n${"- ".repeat(20_000)}1\nb: 1`, `a: ${"[".repeat(20_000)}`]) {
    assertThrows(() => read(text), BadLine, "nested too deeply");
  }
});

Deno.test("the caller's bytesPerPair counts against the YAML memory budget", async () => {
  const open = (bytesPerPair: number) =>
    openInput(new Blob(["a: 1\nb: 2\n"]).stream(), { format: "yaml", bytesPerPair });
  assertEquals((await open(2 ** 20)).end, 2);
  await assertRejects(() => open(2 ** 30), Error, "YAML file");
});
