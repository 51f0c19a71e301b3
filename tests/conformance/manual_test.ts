// The table "Transports" of docs/guarantees.md, against the exceptions of the adapters.

import { assertEquals } from "@std/assert";
import { rowsOf } from "../docs/tables.ts";
import type { OptionalGuarantee } from "./transport.ts";
import { TRANSPORTS } from "./transports.ts";

/** The guarantees in the columns after the transport's name. */
const COLUMNS: readonly OptionalGuarantee[] = ["exactlyOnce", "writeOrder", "joinsTrace"];

Deno.test("the transports table in docs/guarantees.md matches the conformance checks that each transport skips", async () => {
  const page = await Deno.readTextFile(new URL("../../docs/guarantees.md", import.meta.url));
  const section = page.split("\n## ").find((text) => text.startsWith("Transports")) ?? "";
  assertEquals(
    rowsOf(section).map(([name, ...cells]) => [
      name,
      ...COLUMNS.map((_, at) => /^(?:yes|no)\b/.exec(cells[at] ?? "")?.[0]),
    ]),
    TRANSPORTS.map(({ name, exceptions }) => [
      name,
      ...COLUMNS.map((guarantee) => guarantee in exceptions ? "no" : "yes"),
    ]),
  );
});
