import { assertEquals } from "@std/assert";
import {
  groupPartsForWrites,
  JOINED_WRITE_BYTES_MAX as MAX,
} from "../../../server/listener/joined_parts.ts";

Deno.test("groupPartsForWrites groups consecutive buffers in order, up to the maximum joined size", () => {
  const runs = [[0, 1, MAX - 1], [2], [MAX + 1], [3, MAX / 2], [MAX / 2]];
  const parts = runs.flat().map((sizeBytes) => new Uint8Array(sizeBytes));
  assertEquals(groupPartsForWrites(parts).map((run) => run.map(({ length }) => length)), runs);
});
