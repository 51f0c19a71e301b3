// The budget of the dashboard.

import { assertLess } from "@std/assert";
import { FILES } from "../../../server/page/built/dashboard.ts";

Deno.test("all files of the dashboard take less than 30 KB over the wire", () => {
  const sizes = Object.values(FILES).map((packed) => Uint8Array.fromBase64(packed).length);
  assertLess(sizes.reduce((sum, size) => sum + size), 30_000);
});
