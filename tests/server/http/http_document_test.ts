import { assertEquals } from "@std/assert";
import { FAILURES, LIMITS } from "@raftkv/core";
import { BODY_DEPTH_MAX } from "../../../server/json/json_reader.ts";
import { REQUEST_PARTS_MAX } from "../../../server/json/json_builder.ts";
import { ROUTES } from "../../../server/operations/routes.ts";
import { VALUE_DEPTH_MAX } from "@raftkv/core";
import { appUnderTest } from "../app_under_test.ts";
import { isFailureCode } from "./failure_codes.ts";

const DOCUMENT = Deno.readTextFileSync(new URL("../../../docs/HTTP.md", import.meta.url));

/** The cells of the table under a heading, without its first two rows. */
function tableUnder(heading: string): string[][] {
  const section = DOCUMENT.split(`\n## ${heading}\n`)[1]?.split("\n## ")[0] ?? "";
  const rows = section.split("\n").filter((line) => line.startsWith("|"));
  return rows.slice(2).map((row) => row.split("|").slice(1, -1).map((cell) => cell.trim()));
}

Deno.test("the document's failures are the failure table", () => {
  const section = DOCUMENT.split("\n## Failures\n")[1]?.split("\n## ")[0] ?? "";
  const [, ...items] = section.replaceAll(/\s+/g, " ").trim().split(/ ?- (?=`\w+` \()/);
  const expected = Object.keys(FAILURES).filter(isFailureCode).map((code) => {
    const { status, retryable, outcome, meaning } = FAILURES[code];
    const notes = [`${status}`];
    if (retryable) notes.push("retryable");
    if (outcome === "unknown") notes.push("outcome `unknown`");
    return `\`${code}\` (${notes.join(", ")}): ${meaning}`;
  });
  assertEquals(items, expected);
});

Deno.test("the document's limits are the limits", () => {
  const limits = tableUnder("Limits").map(([, limit]) => limit?.replaceAll(",", "").split(" ")[0]);
  assertEquals(
    limits,
    [
      LIMITS.keyBytesMax,
      LIMITS.valueBytesMax,
      LIMITS.requestBytesMax,
      VALUE_DEPTH_MAX,
      BODY_DEPTH_MAX,
      LIMITS.listItemsMax,
      LIMITS.listBytesMax,
      REQUEST_PARTS_MAX,
      LIMITS.commitOperationsMax,
      LIMITS.commitDepthMax,
      LIMITS.commitRangeKeysMax,
      LIMITS.commitRangeKeyBytesMax,
      LIMITS.commitCompareBytesMax,
      LIMITS.commitAnswerBytesMax,
      LIMITS.commitAnswerRecordsMax,
      LIMITS.leaseKeysMax,
      LIMITS.leaseKeyBytesMax,
      LIMITS.leaseTtlMsMax / 1_000,
    ].map(String),
  );
});

Deno.test("the document explains every query parameter and no others", () => {
  const documented = tableUnder("Query parameters").flatMap(([names = ""]) =>
    [...names.matchAll(/`([\w-]+)`/g)].map(([, name]) => name ?? "")
  );
  const accepted = ROUTES.flatMap(({ schema }) => Object.keys(schema.groups.query));
  assertEquals(documented.sort(), [...new Set(accepted)].sort());
});

Deno.test("the document's routes are those of the table of operations", () => {
  const documented = tableUnder("Routes").map(([route]) => route)
    // The two that are documents themselves are none of the interface's.
    .filter((route) => !/openapi.json|reference/.test(route ?? ""));
  const expected = ROUTES.filter(({ isShort }) => !isShort).map(({ method, path }) =>
    `\`${method.toUpperCase()} ${path.replace("{lease}", ":id").replace(/\{(\w+)\}/, ":$1")}\``
  );
  assertEquals(documented.sort(), expected.sort());
});

Deno.test("the document's routes are served, and no others", async () => {
  const { request } = appUnderTest();
  const documented = new Map<string, string[]>();
  for (const [route] of tableUnder("Routes")) {
    const [method = "", path = ""] = route?.replaceAll("`", "").split(" ") ?? [];
    documented.set(path, [...documented.get(path) ?? [], method]);
  }
  for (const [path, methods] of documented) {
    const { headers } = await request(path.replace(/:\w+/, "1"), { method: "OPTIONS" });
    const served = headers.get("allow")?.split(", ") ?? [];
    assertEquals(served.filter((method) => !/^(?:HEAD|OPTIONS)$/.test(method)), methods.sort());
  }
});
