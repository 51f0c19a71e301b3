import { assertEquals } from "@std/assert";
import { API_TYPES_PATH, apiTypesModule } from "../../tools/api_types/module.ts";
import { read } from "../support/harness/checkout.ts";

Deno.test("the checked-in types of the API are those that the table of operations generates", () => {
  assertEquals(read(API_TYPES_PATH), apiTypesModule(), "Run: deno task build reference");
});
