// Today's nodes respond to programs as the last release did: http.ndjson has each request
// and its response, as recorded by `deno task record responses`.

import { assertGreater } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { assertAsNoted, readNoted } from "./noted.ts";
import { promised } from "./release.ts";
import { heavy } from "../support/heavy.ts";

/**
 * Fields that differ because the node has another address or time, or that are meaningful only to the node
 * itself.
 */
const PASSING = [
  "clusterId",
  "storeId",
  "incarnation",
  "url",
  "id",
  "cursor",
  "token",
  "expires",
  "time",
  "sizeBytes",
  "session",
  "databaseId",
  "expiresAt",
  "cluster_id",
  "member_id",
];

/** Applies the changes of responses that the changelog lists. */
function withBreaks(recorded: string): string {
  return recorded.replace(
    /("code":"session_expired"[^}]{0,300}"outcome":)"not_applied"/g,
    '$1"unknown"',
  );
}

Deno.test(
  "every HTTP route responds as in the last release, apart from additions",
  heavy,
  async () => {
    const all = readNoted(withBreaks(await Deno.readTextFile(promised("http.ndjson"))));
    assertGreater(all.length, 80);
    await using cluster = await Cluster.start([], { size: 1 });
    const node = await cluster.leader();
    for (const noted of all) await assertAsNoted(node.url, { ...noted, passing: PASSING });
  },
);
