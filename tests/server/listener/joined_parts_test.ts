import { assertEquals } from "@std/assert";
import { JOINED_BYTES_MAX as MAX, runsToJoin } from "../../../server/listener/joined_parts.ts";

Deno.test("parts are joined in their order, and only up to the bound", () => {
  const runs = [[0, 1, MAX - 1], [2], [MAX + 1], [3, MAX / 2], [MAX / 2]];
  const parts = runs.flat().map((sizeBytes) => new Uint8Array(sizeBytes));
  assertEquals(runsToJoin(parts).map((run) => run.map(({ length }) => length)), runs);
});
