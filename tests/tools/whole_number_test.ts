import { assertEquals, assertThrows } from "@std/assert";
import { parseInteger } from "../../tools/whole_number.ts";

Deno.test("parseInteger returns a flag's value or default, and throws a RangeError naming the flag for invalid input", () => {
  assertEquals(parseInteger("clients", { text: undefined, base: 64 }), 64);
  assertEquals(parseInteger("clients", { text: "0", base: 64 }), 0);
  assertEquals(parseInteger("clients", { text: "7", base: 64, min: 7 }), 7);
  for (const text of ["", " ", "many", "1.5", "-1", "1e3", "0x10", "Infinity", "9".repeat(20)]) {
    assertThrows(() => parseInteger("clients", { text, base: 64 }), RangeError, "--clients");
  }
  assertThrows(
    () => parseInteger("rounds", { text: "0", base: 1, min: 1 }),
    RangeError,
    "--rounds",
  );
});
