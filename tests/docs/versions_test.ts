// The documents name the versions of the state and of the peer protocol that a node supports.

import { assertStringIncludes } from "@std/assert";
import { LATEST_VERSION, OLDEST_RUNNING_VERSION } from "../../core/versions.ts";

function read(path: string): string {
  return Deno.readTextFileSync(new URL(`../../${path}`, import.meta.url)).replaceAll("\n", " ");
}

function rangeOf(kind: "state" | "peer"): string {
  const [min, max] = [OLDEST_RUNNING_VERSION[kind], LATEST_VERSION[kind]];
  return min === max ? `version ${min},` : `versions ${min} to ${max},`;
}

Deno.test("the manual names the cluster versions at which this release runs", () => {
  assertStringIncludes(read("docs/upgrading.md"), `This release runs at ${rangeOf("state")}`);
});

Deno.test("PROTOCOL.md names the peer protocol versions that a node speaks", () => {
  assertStringIncludes(read("transport/PROTOCOL.md"), `A node speaks ${rangeOf("peer")}`);
});
