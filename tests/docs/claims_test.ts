// Claims of the documents about RaftKV, and for each the test that proves it.

import { assert, assertEquals } from "@std/assert";
import { FAILURES, LIMITS } from "@raftkv/core";
import { readTree } from "../../tools/tidy/tree.ts";
import { rowsOf } from "./tables.ts";

const TREE = readTree(new URL("../../", import.meta.url));

/** The features that docs/comparison.md lists, with the name of a test. */
const FEATURES: Readonly<Record<string, string>> = {
  "Survives the loss of a node":
    "acknowledged writes survive kill -9 of the leader and of all nodes while members change, each once",
  "Client authentication":
    "every route but the probes needs a token, and what the store keeps of one is none",
  "Permissions for keys or roles": "a million random requests are decided as the model says",
  "TLS": "HTTP/1.1, WebSockets and HTTP/2 carry large values over TLS",
  "Prometheus metrics": "a node that can ask neither peers nor disk serves its other metrics",
  "Largest value":
    "random requests of every route, right ones and wrong ones, are answered as the model says",
  "Change members while running":
    "every member is replaced by another while clients write, and no write fails",
  "Online backup": "a backup is restored by the line of the help",
  "Runs inside your program":
    "three nodes in one process are a cluster, which outlives the one that leads",
  "Atomic transactions with conditions":
    "any commit does what it does to a plain map, or leaves no trace",
  "Nested transactions": "any commit does what it does to a plain map, or leaves no trace",
  "Compare-and-set by HTTP headers":
    "a write with a condition takes effect only if the condition holds",
  "Delete a prefix atomically":
    "a prefix or range is deleted at one revision, never everything by accident",
  "Atomic increment with bounds":
    "an increment is exact over JSON, as number or text, to the last of 64 bits",
  "Retries take effect once": "increments repeated under their key count once, whoever leads",
  "Linearizable reads on every node":
    "a lease read returns the consistency that the leader confirmed",
  "Bounded staleness": "no stale read is staler than it promises, whoever is cut off",
  "Read your own writes on any node": "read waits for its minRevision",
  "Reads of past revisions":
    "every readable revision is what it was, in pages of any size and either direction",
  "Automatic compaction by default":
    "a leader compacts what is older than the policy keeps, and only that",
  "Consistent pagination":
    "pages are of one revision, whatever is written or compacted short of it meanwhile",
  "Streamed lists of any size": "a big range streams as lines, whole and of one revision",
  "Values as plain bytes over HTTP": "bytes come back as they were sent, whatever they are",
  "Request timing":
    "a traced write returns when the leader's disk, the peers and a majority had it",
  "Watch a prefix without gaps":
    "a watch tells every revision that changed its keys, once, in order and whole",
  "Resume a watch from a revision":
    "a watch from a past revision tells the past first, and goes on with the present",
  "Bounded memory for slow watchers": "a watch that is not read costs nothing and misses nothing",
  "Watches that browsers resume":
    "an EventSource that lost its connection goes on where it was, by itself",
  "Leases": "a lease is granted, kept alive, shown with its keys, and revoked with them",
  "Time to live of one key":
    "a time to live on a put makes a lease for the key, in a transaction too",
  "Locks and elections": "whoever waits in a queue keeps the place through an outage",
  "Fencing tokens":
    "a lock is never held twice, though its holder, the leader and the whole cluster are killed",
  "Typed values, checked by a schema":
    "the types of a collection are those of its schema, whoever made it",
  "OpenAPI 3.1 document":
    "the document has every route that is served, with its methods, and no other",
};

/** The promises in bold in docs/guarantees.md, with the name of a test. */
const GUARANTEES: Readonly<Record<string, string>> = {
  "Durability.": "a follower acknowledges entries only when they are durable",
  "Total order.": "every revision has its events, in the order of the keys",
  "Linearizable reads":
    "a paused leader is replaced, and answers no linearizable read from its past",
  "Exactly once.": "increments repeated under their key count once, whoever leads",
  "Atomic transactions": "a commit refused at any of its operations leaves the state as it was",
  "Complete watches":
    "a watch tells every revision that changed its keys, once, in order and whole",
  "Leases never end early":
    "no leader's clock ends a lease early or keeps it alive; only time within a term counts",
  "A holder learns of a loss.":
    "a holder learns how it has lost, embedded, over HTTP and over a WebSocket",
  "Known outcomes.": "in any weather, callers are told the truth about their writes",
  "Checksums":
    "a byte flipped on one node while it is down costs the cluster nothing, and the node is whole again",
  "Ordered": "a watch tells every revision that changed its keys, once, in order and whole",
  "Unique": "an EventSource that lost its connection goes on where it was, by itself",
  "Reliable": "what was compacted before it was told is said to be, and nothing comes after",
  "Atomic":
    "a revision that is compacted while it is read reaches a watch that was up to date whole, and no other in part",
  "Resumable": "a watch from a past revision tells the past first, and goes on with the present",
  "Bookmarked": "bookmarks go on while nothing that is watched happens, and never overtake events",
  "Bounded": "a watch that is not read holds no memory, misses nothing and catches up",
};

/** The names of all tests; of those made for several cases, without the variable part. */
const TESTS: readonly string[] = [...TREE].flatMap(([path, source]) => {
  if (!path.startsWith("tests/") || path === "tests/docs/claims_test.ts") return [];
  const calls = source.matchAll(
    /(?:\.test|rules?)\(\s*(?:\{\s*name:\s*)?(["`])((?:(?!\1)[^])*)\1/g,
  );
  return [...calls].map(([, , name = ""]) => name);
});

function assertShown(claims: Readonly<Record<string, string>>): void {
  for (const [claim, test] of Object.entries(claims)) {
    assert(TESTS.some((name) => name.includes(test)), `${claim}: no test is named "${test}"`);
  }
}

function textOf(path: string): string {
  const text = TREE.get(path);
  assert(text !== undefined, path);
  return text;
}

Deno.test("every feature that the comparison claims has a test that shows it", () => {
  const [, features = ""] = textOf("docs/comparison.md").split("\n## What RaftKV offers\n");
  const claimed = rowsOf(features).map(([feature]) => feature);
  assertEquals(claimed, Object.keys(FEATURES));
  assertShown(FEATURES);
});

Deno.test("every guarantee has a test that shows it", () => {
  const rows = rowsOf(textOf("docs/guarantees.md"));
  const promised = rows.flatMap(([cell = ""]) => /^\*\*(.+?)\*\*/.exec(cell)?.[1] ?? []);
  assertEquals(promised, Object.keys(GUARANTEES));
  assertShown(GUARANTEES);
});

Deno.test("the limits of the guarantees are those of the store", () => {
  const count = (limit: number) => limit.toLocaleString("en-US");
  const limits = [
    `${LIMITS.keyBytesMax / 1_024} KiB`,
    `${LIMITS.valueBytesMax / 1_048_576} MiB`,
    `${count(LIMITS.commitOperationsMax)} operations`,
    count(LIMITS.commitRangeKeysMax),
    count(LIMITS.sessionsMax),
  ];
  const [, table = ""] = textOf("docs/guarantees.md").split("\n## Limits\n");
  const shown = rowsOf(table).slice(0, limits.length).map(([, limit = ""]) => limit.split(";")[0]);
  assertEquals(shown, limits);
});

Deno.test("the failures of the troubleshooting have the status that nodes answer", () => {
  const codes = rowsOf(textOf("docs/troubleshooting.md"))
    .flatMap(([cell = ""]) => /^\d{3} `\w+`$/.test(cell) ? [cell] : []);
  const known = Object.entries(FAILURES).map(([code, { status }]) => `${status} \`${code}\``);
  assert(codes.length > 5);
  assertEquals(codes.filter((code) => !known.includes(code)), []);
});
