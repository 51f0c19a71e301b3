import { assertEquals, assertThrows } from "@std/assert";
import { readYaml } from "../../../cli/sources/yaml.ts";
import { BoundedYamlParser } from "../../../cli/sources/yaml_documents.ts";
import { MemoryBudget, YamlTooComplex } from "../../../cli/sources/yaml_memory.ts";
import { heavy } from "../../support/heavy.ts";

const ADVICE = "too much memory to read: split it, or convert it to JSON";

/** A thousandth of the real budget, for a thousandth of the text. */
const smallBudget = () => new MemoryBudget(1_120_000);

Deno.test("YAML that would take too much memory is refused before it is parsed", heavy, () => {
  // The parser would refuse it for its depth.
  assertThrows(() => readYaml(`a: ${"[".repeat(900_000)}`), YamlTooComplex, ADVICE);
});

Deno.test("every memory-hungry YAML construct counts against the memory budget", () => {
  const texts = [
    `a: [${"1,".repeat(1_200)}]`,
    `a: [${"[[[[]]]],".repeat(200)}]`,
    `a: [${"*a,".repeat(900)}]`,
    `a:\n${"-\n".repeat(1_500)}`,
    `a:\n${"  - a: 1\n".repeat(480)}`,
    "?\n".repeat(1_400),
    "a:\n".repeat(850),
    "a: 1\n".repeat(850),
    "---\n".repeat(600),
    "#\n".repeat(7_000),
    `a: |\n x${"\n".repeat(7_000)} x`,
    `a: "${"x".repeat(35_000)}"`,
  ];
  for (const text of texts) {
    assertThrows(
      () => new BoundedYamlParser(text, smallBudget()),
      YamlTooComplex,
      ADVICE,
      text.slice(0, 9),
    );
  }
});

Deno.test("ordinary YAML of the maximum size fits the memory budget", () => {
  const units = [
    "service:\n  host: db.internal\n  port: 5432\n  # why\n  tags:\n    - backend\n",
    'service:\n  host: db12345.internal\n  port: 5432\n  tags: [a, b]\n  env:\n    - name: "X"\n      value: nothing\n',
    "key123456: 1\n",
    `script: |\n${"  [1,2,3,4,5,6,7,8,9]\n".repeat(20)}`,
  ];
  for (const unit of units) new BoundedYamlParser(unit.repeat(8_389 / unit.length), smallBudget());
});

Deno.test("YAML merges and nesting count against the memory budget that remains after parsing", () => {
  const members = Array.from({ length: 200 }, (_, at) => `k${at}: 1`);
  const texts = [
    `a: ${"{<<: ".repeat(30)}{${members}}${"}".repeat(30)}`,
    `a: ${"[1,".repeat(100)}${"x".repeat(8_000)}${"]".repeat(100)}`,
  ];
  for (const text of texts) {
    new BoundedYamlParser(text, smallBudget());
    assertThrows(() => readYaml(text, smallBudget()), YamlTooComplex, ADVICE);
    assertEquals(readYaml(text).length, 1);
  }
});

Deno.test("the YAML parser records only the first of many warnings", () => {
  const counts: number[] = [];
  new BoundedYamlParser(`[${"!x a,".repeat(100)}]`)
    .forEachDocument(({ warnings }) => counts.push(warnings.length));
  assertEquals(counts, [1]);
});
