// An app of the memory benchmark: it holds 100 MiB of objects, and embeds a node. Its arguments are the
// options of `RaftKV.open` as JSON, and the memory limit that it seems to have. It prints the kind of
// each event.

import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { RaftKV } from "@raftkv/embed";

const OWN_BYTES = 100 * 2 ** 20;

process.constrainedMemory = () => Number(Deno.args[1]);

const objects: unknown[] = [];
const endBytes = getHeapStatistics().used_heap_size + OWN_BYTES;
while (getHeapStatistics().used_heap_size < endBytes) {
  objects.push(Array.from({ length: 1_000 }, (_, id) => ({ id, name: `user ${id}` })));
}

await RaftKV.open({ ...JSON.parse(Deno.args[0]!), onEvent: ({ kind }) => console.log(kind) });
// The objects must stay reachable. The app ends with the benchmark, which holds its input open.
await Deno.stdin.readable.pipeTo(new WritableStream());
Deno.exit(objects.length > 0 ? 0 : 1);
