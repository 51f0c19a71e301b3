import { assertEquals } from "@std/assert";
import type { Storage } from "@raftkv/core";
import { encodeConfiguration } from "@raftkv/core/codec";
import { configurationOf, type Entry, type NodeId } from "@raftkv/core/raft";
import { clearUnusedLog, openIncarnation, openStore, readIdentity } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { batchOf, entryOf, hardStateOf } from "../support/storage/fixtures.ts";

const PATH = "data";
const IDENTITY = { clusterId: "c1", nodeId: "n1" as NodeId };

const noop: Entry = { ...entryOf(1, 1), kind: "noop", payload: new Uint8Array() };

function configuration(...ids: string[]): Entry {
  const members = ids.map((id) => ({ id: id as NodeId, url: `http://${id}.test:8001` }));
  const payload = encodeConfiguration(configurationOf(members));
  return { ...entryOf(2, 1), kind: "configuration", payload };
}

async function directoryWith(write: (store: Storage) => Promise<void>): Promise<MemoryVfs> {
  const vfs = new MemoryVfs();
  const store = await openStore(PATH, { ...IDENTITY, vfs });
  await openIncarnation(PATH, { vfs });
  await write(store);
  await store.close();
  return vfs;
}

const UNUSED: Readonly<Record<string, (store: Storage) => Promise<void>>> = {
  "is new": async () => {},
  "voted for itself": (store) => store.append(batchOf([], hardStateOf(3, "n1"))),
  "led only a single-node cluster": (store) =>
    store.append(batchOf([noop, configuration("n1")], hardStateOf(1, "n1"))),
};

const USED: Readonly<Record<string, (store: Storage) => Promise<void>>> = {
  "voted for another node": (store) => store.append(batchOf([], hardStateOf(3, "n2"))),
  "had other members": (store) => store.append(batchOf([noop, configuration("n1", "n2")])),
  "stored a client write": (store) => store.append(batchOf([entryOf(1, 1)])),
};

for (const [what, write] of Object.entries(UNUSED)) {
  Deno.test(`clearUnusedLog durably clears the log of a node that ${what}`, async () => {
    const vfs = await directoryWith(write);
    assertEquals(await clearUnusedLog(PATH, { ...IDENTITY, vfs }), true);
    vfs.crash();
    assertEquals(await readIdentity(PATH, { vfs }), null);
    const other = { clusterId: "c2", nodeId: "n2" as NodeId };
    await (await openStore(PATH, { ...other, vfs })).close();
    assertEquals(await readIdentity(PATH, { vfs }), other);
  });
}

for (const [what, write] of Object.entries(USED)) {
  Deno.test(`clearUnusedLog keeps the log of a node that ${what}`, async () => {
    const vfs = await directoryWith(write);
    const names = vfs.fileNames(PATH);
    assertEquals(await clearUnusedLog(PATH, { ...IDENTITY, vfs }), false);
    assertEquals(vfs.fileNames(PATH), names);
    assertEquals(await readIdentity(PATH, { vfs }), IDENTITY);
  });
}
