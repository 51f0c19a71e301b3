// State machines that `defineStateMachine` has not made, and the directories that they wrote.

import { assertEquals, assertRejects } from "@std/assert";
import { encodeConfiguration } from "@raftkv/core/codec";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import { RaftKV } from "@raftkv/embed";
import { DirectoryUnusableError } from "@raftkv/server";
import { openStore } from "@raftkv/storage";
import { batchOf, entryOf } from "../../support/storage/fixtures.ts";
import { JournalMachine, line } from "../../support/core/journal_machine.ts";
import { accountOf, Places } from "./releases.ts";

/** Writes the directory of a single node with one command, and perhaps a snapshot after it. */
async function writeDirectory(path: string, payload: Uint8Array, state?: Uint8Array) {
  const nodeId = "n1" as NodeId;
  const store = await openStore(path, { clusterId: "0".repeat(32), nodeId });
  const configuration = configurationOf([{ id: nodeId, url: "http://embedded.invalid" }]);
  const first = {
    ...entryOf(1, 1),
    kind: "configuration",
    payload: encodeConfiguration(configuration),
  } as const;
  const entry = { ...entryOf(2, 1), payload };
  await store.append({
    ...batchOf([first, entry]),
    hardState: { term: entry.term, votedFor: nodeId },
  });
  const last = { index: entry.index, term: entry.term };
  if (state !== undefined) await store.saveSnapshot({ last, configuration }, [state]);
  await store.close();
}

/** Returns the bytes and the inode of each file, by its name. */
function filesIn(path: string): Map<string, unknown> {
  return new Map(Array.from(Deno.readDirSync(path), ({ name }) => {
    const file = `${path}/${name}`;
    return [name, [Deno.readFileSync(file).toHex(), Deno.statSync(file).ino]];
  }));
}

const OTHER_DATA: Record<string, readonly [command: Uint8Array, state?: Uint8Array]> = {
  "text that begins like JSON": [line("first line")],
  "bytes that begin like a command of the store": [Uint8Array.of(1, 1, 255)],
  "other bytes": [Uint8Array.of(7)],
  "a snapshot in JSON": [line("first line"), line('["first line"]')],
  "a snapshot that resembles the first format": [
    Uint8Array.of(7),
    Uint8Array.fromHex("0100000000000000" + "00000000" + "35"),
  ],
};

Deno.test("the store and a defined machine refuse the directory of another machine, and leave it unchanged", async () => {
  for (const [name, data] of Object.entries(OTHER_DATA)) {
    await using places = new Places();
    const options = places.alone();
    await writeDirectory(options.directory, ...data);
    const before = filesIn(options.directory);
    const opens = [() => RaftKV.open(options), () => RaftKV.openMachine(accountOf([1]), options)];
    for (const open of opens) {
      await assertRejects(open, DirectoryUnusableError, "of another state machine", name);
      assertEquals(filesIn(options.directory), before, name);
    }
  }
});

Deno.test("a defined machine opens an old log of JSON commands, with or without a snapshot of the first format", async () => {
  const snapshot = Uint8Array.fromHex("0100000000000000" + "00000000" + line("90").toHex());
  for (const state of [undefined, snapshot]) {
    await using places = new Places();
    await writeDirectory(places.alone().directory, line("10"), state);
    await using group = await RaftKV.openMachine(accountOf([1]), places.alone());
    assertEquals(await group.query(), 90);
  }
});

Deno.test("openMachine refuses a machine that defineStateMachine has not made, before it creates a directory", async () => {
  await using places = new Places();
  const handmade = { encode: line, create: () => new JournalMachine() as never };
  const open = () => RaftKV.openMachine(handmade, places.alone());
  await assertRejects(open, TypeError, "Make it with defineStateMachine");
  assertEquals([...Deno.readDirSync(places.root)], []);
});
