// Tools that tell nodes apart by their memory must see all of it: a field that is left out would
// make them take two states for one, and the search of all states would pass over what follows.

import { assertEquals } from "@std/assert";
import { readdirSync } from "node:fs";
import { RaftHarness } from "../../support/harness/raft_harness.ts";

const FOLDER = new URL("../../../core/raft/", import.meta.url);

Deno.test("toJSON of each Raft core class includes all of its private fields", async () => {
  let classes = 0;
  for (const name of readdirSync(FOLDER, { recursive: true, encoding: "utf8" })) {
    if (!name.endsWith(".ts")) continue;
    const source = await Deno.readTextFile(new URL(name, FOLDER));
    const fields = [...source.matchAll(/^ {2}(?:readonly )?(#\w+)(?:: [^(]*|\s*=.*);$/gm)];
    if (fields.length === 0) continue;
    classes++;
    const body = source.split("toJSON()")[1]?.split("\n  }\n")[0] ?? "";
    const missing = fields.map(([, field]) => field as string).filter((field) =>
      !body.includes(`this.${field}`)
    );
    assertEquals(missing, [], name);
  }
  assertEquals(classes, 11);
});

Deno.test("a node's toJSON output differs before and after its write batch is persisted", () => {
  const memoryOf = (harness: RaftHarness) => JSON.stringify(harness.node);
  const writing = new RaftHarness().becomeLeader();
  const synced = new RaftHarness().becomeLeader().sync();
  assertEquals(memoryOf(writing), memoryOf(new RaftHarness().becomeLeader()));
  assertEquals(memoryOf(writing) === memoryOf(synced), false);
});
