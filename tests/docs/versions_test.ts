// The documents name every version of the state and of the peer protocol.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { VERSIONS } from "@raftkv/core/internal";
import { PROTOCOL_VERSIONS } from "@raftkv/transport/links";
import { rowsOf } from "./tables.ts";

function read(path: string): string {
  return Deno.readTextFileSync(new URL(`../../${path}`, import.meta.url));
}

Deno.test("the manual has a row for each cluster version", () => {
  const table = read("docs/upgrading.md").split("\n\n").find((text) => /^\| Version /.test(text));
  const listed = new Set(rowsOf(table ?? "").map(([version]) => Number(version)));
  assertEquals([...listed], Object.values(VERSIONS).map(({ state }) => state));
});

Deno.test("PROTOCOL.md states the range of peer protocol versions that a node supports", () => {
  const { min, max } = PROTOCOL_VERSIONS;
  assertStringIncludes(read("transport/PROTOCOL.md"), `speaks versions ${min} to ${max}`);
});

Deno.test("PROTOCOL.md maps each peer protocol version to the same cluster version as VERSIONS", () => {
  const table = read("transport/PROTOCOL.md").split("\n\n").find((it) => /^\| Version /.test(it));
  assertEquals(
    rowsOf(table ?? "").map(([peer, state]) => ({ state: Number(state), peer: Number(peer) })),
    Object.values(VERSIONS),
  );
});
