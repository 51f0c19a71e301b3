import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import * as z from "zod";
import { REFERENCE_PATH, referenceMarkdown } from "../../tools/docs_site/reference.ts";
import { read } from "../support/harness/checkout.ts";

Deno.test("the checked-in API reference matches the generated one", async () => {
  assertEquals(read(REFERENCE_PATH), await referenceMarkdown(), "Run: deno task build reference");
});

Deno.test("the reference has a line for each method of the client", async () => {
  await using kv = connect({ endpoints: ["http://localhost"] });
  const owners = { kv, "kv.auth": kv.auth, txn: kv.txn(), collection: kv.collection("", z.int()) };
  const page = read(REFERENCE_PATH);
  for (const [name, owner] of Object.entries(owners)) {
    const methods = [owner, Object.getPrototypeOf(owner)].flatMap(Object.getOwnPropertyNames)
      .filter((key) => !(key in {}) && typeof Reflect.get(owner, key) === "function");
    assertEquals(methods.filter((key) => !page.includes(`\n- \`${name}.${key}\`: `)), []);
  }
});
