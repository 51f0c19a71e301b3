import { assertEquals, assertStringIncludes } from "@std/assert";
import { findYamlSyntaxFault } from "../../../cli/sources/yaml_syntax.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test("findYamlSyntaxFault accepts valid YAML, even if it cannot be represented as JSON", () => {
  const texts = [
    "",
    "a: 1\n---\na: 2\n---\n- b\n--- text\n...\n",
    "a: 01234\nb: .inf\nc: 0x1F",
    "a: !Ref b\nc: !GetAtt [d, e]\nf: !!binary '?'\ng: !!set {h}\ni: !!timestamp j",
    "%YAML 1.1\n---\na: no\nb: !!omap [c: 1]",
    "a: &a {b: *a}\nc: {<<: *a, <<: *a}",
    "1: a\n'1': b\n? [c]\n: d\ne: {{ f }}",
    "a: |\n  <<<<<<< HEAD\n  =======\n  >>>>>>> main\n",
    "\uFEFFa: 1\rb: 2\r",
  ];
  for (const text of texts) assertEquals(findYamlSyntaxFault(text), null, text);
});

Deno.test("findYamlSyntaxFault reports invalid YAML with its line number, without quoting the value", () => {
  const cases = {
    "\tb: hunter2": "Tabs",
    "b: hunter2: c": "Nested mappings",
    'b: "hunter2\\q"': "escape",
    "b: |hunter2": "header",
    "b: *hunter2": "alias",
    "'a': hunter2": "twice",
    "b: [{c: 1, c: hunter2}]": "twice",
    "--- *x": "alias",
    "--- [hunter2": "]",
    "<<<<<<< HEAD\nb: hunter2\n=======\nb: 2\n>>>>>>> main": "conflict markers",
  };
  for (const [text, says] of Object.entries(cases)) {
    const { line, reason = "" } = findYamlSyntaxFault(`a: &x 1\n${text}`) ?? {};
    assertStringIncludes(reason, says);
    assertEquals([line, reason.includes("hunter2")], [2, false], text);
  }
});

Deno.test("findYamlSyntaxFault reports Git conflict markers even if they parse as a valid scalar", () => {
  assertEquals(
    findYamlSyntaxFault("<<<<<<< HEAD\r\na\r\n=======\r\nb\r\n>>>>>>> main\r\n")?.line,
    1,
  );
});

Deno.test(
  "findYamlSyntaxFault reports no error for YAML that is too complex to check",
  heavy,
  () => {
    const texts = ["[".repeat(900_000), "[".repeat(20_000), `${"- ".repeat(20_000)}1\n]`];
    for (const text of texts) assertEquals(findYamlSyntaxFault(text), null);
  },
);
