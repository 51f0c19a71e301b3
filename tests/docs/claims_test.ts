// Claims of the documents about RaftKV, and for each the test that proves it.

import { assert, assertEquals } from "@std/assert";
import { FAILURES } from "@raftkv/core";
import { readTree } from "../../tools/tidy/tree.ts";
import { RULES } from "../server/monitor/deployed.ts";
import { rowsOf } from "./tables.ts";

const TREE = readTree(new URL("../../", import.meta.url));

/** The promises in bold in docs/guarantees.md, with the name of a test. */
const GUARANTEES: Readonly<Record<string, string>> = {
  "Durability.": "a follower acknowledges entries only when they are durable",
  "Total order.": "every revision has its events, in the order of the keys",
  "Order on a connection.": "keep their order, also around refused and unfinished ones",
  "Linearizable reads":
    "a paused leader is replaced, and answers no linearizable read from its past",
  "Exactly once.": "increments repeated under their key count once, whoever leads",
  "Atomic transactions": "a commit refused at any of its operations leaves the state as it was",
  "Complete watches":
    "a watch tells every revision that changed its keys, once, in order and whole",
  "Leases never end early":
    "no leader's clock ends a lease early or keeps it alive; only time within a term counts",
  "You are told when you lose a lock.":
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
    /(?:\.test|rules)\(\s*(?:\{\s*name:\s*)?(["`])((?:(?!\1)[^])*)\1/g,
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

Deno.test("every guarantee has a test that shows it", () => {
  const lists = textOf("docs/guarantees.md").split("\n## ")
    .filter((section) => /^(?:Guarantees|Watches)\n/.test(section));
  const promised = Array.from(lists.join().matchAll(/^- \*\*([^*]+)/gm), ([, name]) => name);
  assertEquals(promised, Object.keys(GUARANTEES));
  assertShown(GUARANTEES);
});

Deno.test("the failures of the troubleshooting have the status that nodes answer", () => {
  const codes = rowsOf(textOf("docs/troubleshooting.md"))
    .flatMap(([cell = ""]) => /^\d{3} `\w+`$/.test(cell) ? [cell] : []);
  const known = Object.entries(FAILURES).map(([code, { status }]) => `${status} \`${code}\``);
  assert(codes.length > 5);
  assertEquals(codes.filter((code) => !known.includes(code)), []);
});

Deno.test("the manual names each alert of alerts.yml", () => {
  const named = textOf("docs/monitoring.md").match(/\bRaftKV[A-Z]\w+/g) ?? [];
  assertEquals(named.toSorted(), RULES.map(({ alert }) => alert).sort());
});
