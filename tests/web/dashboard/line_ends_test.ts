import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { withLineEndsOf } from "../../../web/dashboard/keys/line_ends.ts";

Deno.test("withLineEndsOf keeps each existing line's LF or CRLF, and gives new lines the most common ending", () => {
  const cases = {
    "a\nb\nc\nd": "a\r\nb\nc\r\nd",
    "A\nB\nc\nd\n": "A\r\nB\nc\r\nd\r\n",
    "x\na\nb\nd": "x\r\na\r\nb\nd",
    "b\nc\nd\na": "b\nc\r\nd\r\na",
    "": "",
  };
  for (const [text, stored] of Object.entries(cases)) {
    assertEquals(withLineEndsOf("a\r\nb\nc\r\nd", text), stored);
  }
});

Deno.test("withLineEndsOf keeps the line endings of the remaining lines when others are deleted", async () => {
  const line = fc.record({ end: fc.constantFrom("\n", "\r\n"), stays: fc.boolean() });
  await fc.assert(fc.property(fc.array(line), (lines) => {
    const all = lines.map(({ end }, at) => `${at}${end}`);
    const rest = all.filter((_, at) => lines[at]!.stays).join("");
    assertEquals(withLineEndsOf(all.join(""), rest.replaceAll("\r", "")), rest);
  }));
});

Deno.test("withLineEndsOf keeps each line ending when a word is replaced in 5,000 lines", () => {
  const original = Array.from({ length: 5_000 }, (_, at) => `old ${at}${at % 3 ? "" : "\r"}\n`)
    .join("");
  const changed = original.replaceAll("old", "new");
  assertEquals(withLineEndsOf(original, changed.replaceAll("\r", "")), changed);
});
