// Restarts on a directory, collects the garbage, and prints how many segments are still in memory.
// Its arguments are the subject and an empty directory.

import type { Storage } from "@raftkv/core";
import {
  configurationOf,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type DurableState,
  isCorrupt,
  iterateRecoveredEntries,
  type NodeId,
} from "@raftkv/core/raft";
import { KvStateMachine } from "@raftkv/core/kv";
import { Replica } from "@raftkv/core/replica";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { loadNodeConfig, startNodeOn, systemHost } from "@raftkv/server";
import { openStore, readIdentity } from "@raftkv/storage";
import { ProgramMachine } from "../../../server/machine/program_machine.ts";
import type { ReplicaLoopParts } from "../../../server/node/node_options.ts";
import { startMachine } from "../../../server/node/start_machine.ts";
import { batchOf } from "../../support/storage/fixtures.ts";

declare const gc: () => void;

const [subject, directory = ""] = Deno.args;
const LIMIT = { timeoutMs: 60_000 };
const flags = { data: directory, listen: "127.0.0.1:0" };
const config = loadNodeConfig({ flags, env: {}, file: null });
const notes = {
  initial: (): string[] => [],
  apply: (state: string[], note: string) => ({ state: [...state, note], result: null }),
  query: (state: string[]) => state.length,
};

const segments: WeakRef<ArrayBufferLike>[] = [];
/** Stands for a closure that shares its scope with the recovered state. */
const kept: DurableState[] = [];

if (subject === "store") await restartStore();
else if (subject === "machine") await restartMachine();
else await restartReplica();

async function restartStore(): Promise<void> {
  await writeKeys();
  const node = await startNodeOn(systemHost, config, { beforeRun: keepRecovered });
  await node.service.readable(LIMIT);
  await report();
  await node.close();
}

async function restartMachine(): Promise<void> {
  {
    await using group = await RaftKV.openMachine(defineStateMachine(notes), {
      directory,
      ...LIMIT,
    });
    await group.propose("note");
  }
  const options = { beforeRun: keepRecovered };
  const { node, readable } = await startMachine(new ProgramMachine(notes), config, options);
  await readable(LIMIT);
  await report();
  await node.close();
}

/** Combines store and replica as a program with its own event loop does. */
async function restartReplica(): Promise<void> {
  await writeKeys();
  const identity = (await readIdentity(directory))!;
  const store = await openStore(directory, identity);
  const replica = createReplica(store, identity.nodeId);
  await store.append(batchOf([]));
  await report();
  // The replica must outlive the collection.
  replica.status();
  await store.close();
}

/** An async function would keep the recovered state in its frame while it waits. */
function createReplica(store: Storage, id: NodeId): Replica<unknown> {
  watchSegments(store.recovered);
  return new Replica({
    id: id,
    machine: new KvStateMachine(),
    random: () => 0.5,
    now: { monotonicMs: 0, wallMs: 0 },
    timing: DEFAULT_TIMING,
    windows: DEFAULT_FLOW_CONTROL,
    snapshotLogBytesMin: 1 << 20,
    initialConfiguration: configurationOf([]),
    recovered: store.recovered,
  });
}

async function writeKeys(): Promise<void> {
  await using kv = await RaftKV.open({ directory, ...LIMIT });
  await kv.put("small", "value");
  await kv.put("large", new Uint8Array(10_000));
}

function keepRecovered({ store }: ReplicaLoopParts): void {
  kept.push(store.recovered);
  watchSegments(store.recovered);
}

function watchSegments(recovered: DurableState): void {
  const buffers = iterateRecoveredEntries(recovered)
    .flatMap((entry) => isCorrupt(entry) ? [] : [entry.payload.buffer]);
  for (const buffer of new Set(buffers)) segments.push(new WeakRef(buffer));
  if (segments.length === 0) throw new Error("The log has no entries");
}

async function report(): Promise<void> {
  // A weak reference keeps its target until the end of the task that made it.
  await new Promise((resolve) => setTimeout(resolve));
  gc();
  console.log(segments.filter((segment) => segment.deref() !== undefined).length);
}
