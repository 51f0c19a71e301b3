import { assertEquals } from "@std/assert";
import type { ContentHash, LogIndex, Term } from "@raftkv/core/raft";
import { systemHost } from "../../../server/host/system_host.ts";
import { ContentHasher } from "../../../server/node/content_hasher.ts";

function* unreadable(): Generator<number, string> {
  yield 1;
  throw new RangeError("A record ends beyond its block");
}

Deno.test("ContentHasher returns a node-specific unreadable hash instead of throwing on unreadable data", async () => {
  const round = { term: 1 as Term, number: 1, index: 5 as LogIndex };
  const results = await Promise.all(
    ["n1", "n2"].map((nodeId) =>
      new Promise<ContentHash>((onHashed) =>
        new ContentHasher(systemHost, { nodeId, onHashed }).add({
          kind: "hash_contents",
          round,
          steps: unreadable(),
        })
      )
    ),
  );
  assertEquals(results.map(({ hash }) => hash), [
    "unreadable (n1: RangeError)",
    "unreadable (n2: RangeError)",
  ]);
});
