// The count of instructions reads callgrind's dumps, and compares the lowest rounds.

import { assertEquals, assertThrows } from "@std/assert";
import { parseDump } from "../../bench/instructions/callgrind.ts";
import { countTable, isConfirmed } from "../../bench/instructions/count_table.ts";

Deno.test("A dump gives its summary, and is refused if it counts nothing", () => {
  assertEquals(parseDump("events: Ir\nsummary: 5300000000\n\nfn=(1) main\n0 12\n"), 5_300_000_000);
  for (const dump of ["", "events: Ir\nsummary: 0\n"]) {
    assertThrows(() => parseDump(dump), Error, "counts nothing");
  }
});

Deno.test("The table compares the lowest rounds of two builds", () => {
  const table = countTable([
    { work: "put", build: "old", rounds: [900_000, 400_000] },
    { work: "get", build: "old", rounds: [200_000] },
    { work: "put", build: "new", rounds: [300_020, 950_000] },
    { work: "get", build: "new", rounds: [205_000] },
  ]);
  assertEquals(table.split("\n"), [
    "| Instructions | old | new | Change |",
    "| - | -: | -: | -: |",
    "| put | 400,000 | 300,000 | -25.0% |",
    "| get | 200,000 | 205,000 | +2.5% |",
  ]);
});

Deno.test("The table of one build shows no change", () => {
  const table = countTable([{ work: "put", build: "new", rounds: [1_000] }]);
  assertEquals(table, "| Instructions | new |\n| - | -: |\n| put | 1,000 |");
});

Deno.test("Only a second round close to the lowest confirms it", () => {
  assertEquals([[200, 102, 100], [110, 110, 100], [100]].map(isConfirmed), [true, false, false]);
});
