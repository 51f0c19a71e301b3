// Claims of the documents about RaftKV, and for each the test that proves it.

import { assert, assertEquals } from "@std/assert";
import { FAILURES } from "@raftkv/core/api";
import { readTree } from "../../tools/tidy/tree.ts";
import { RULES } from "../server/monitor/deployed.ts";
import { rowsOf } from "./tables.ts";

const TREE = readTree(new URL("../../", import.meta.url));

/** The promises in bold in docs/guarantees.md, with the name of a test. */
const GUARANTEES: Readonly<Record<string, string>> = {
  "Durability.": "a follower acknowledges entries only when they are durable (I19)",
  "Total order.": "eventsAt returns each revision's puts and deletes in key order",
  "Order on a connection.": "commit in order, even around rejected and unfinished ones",
  "Linearizable reads":
    "a paused leader is replaced and serves no stale value to linearizable reads after it resumes",
  "Exactly once.":
    "increments retried with an idempotency key apply exactly once across leader changes",
  "Atomic transactions":
    "a transaction refused at any of its operations leaves the state unchanged",
  "Complete watches":
    "a watch emits one message with all matching events for each revision, in order",
  "Leases never end early":
    "lease expiry counts only time elapsed within a term, so leaders' clock offsets do not affect it",
  "You are told when you lose a lock.":
    "a lost lock or leadership aborts its signal with the cause: embedded, over HTTP and over a WebSocket",
  "Known outcomes.":
    "under random network faults, each write is applied at most once and its reported outcome is true",
  "Checksums":
    "a node whose log was corrupted while it was down repairs it from its peers, and no write is lost",
  "Ordered": "a watch emits one message with all matching events for each revision, in order",
  "Unique":
    "an EventSource reconnects after a dropped connection without missing or repeating events",
  "Reliable":
    "a watch that falls behind a compaction ends with a compacted message, and starting there gets 410",
  "Atomic":
    "a revision compacted mid-read reaches an up-to-date watch in full, and no watch gets only part of it",
  "Resumable":
    "a watch from an old revision replays the history and then continues with live events",
  "Bookmarked":
    "bookmarks advance while only unwatched keys change, and never get ahead of undelivered events",
  "Bounded": "an unread watch buffers a bounded amount and later delivers every event",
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

Deno.test("every guarantee in docs/guarantees.md maps to an existing test", () => {
  const lists = textOf("docs/guarantees.md").split("\n## ")
    .filter((section) => /^(?:Guarantees|Watches)\n/.test(section));
  const promised = Array.from(lists.join().matchAll(/^- \*\*([^*]+)/gm), ([, name]) => name);
  assertEquals(promised, Object.keys(GUARANTEES));
  assertShown(GUARANTEES);
});

Deno.test("the error codes in docs/troubleshooting.md have the HTTP statuses that the server uses", () => {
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
