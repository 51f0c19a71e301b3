import { assertEquals } from "@std/assert";
import { REFERENCE_PATH, referenceMarkdown } from "../../tools/docs_site/reference.ts";
import { read } from "../../tools/harness/checkout.ts";

Deno.test("the committed reference is current", async () => {
  assertEquals(read(REFERENCE_PATH), await referenceMarkdown(), "Run: deno task build reference");
});
