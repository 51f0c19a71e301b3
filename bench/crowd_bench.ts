// The latency of writes while 5,000 other clients of the leader send nothing, send slowly, or read
// nothing: `deno run -A bench/crowd_bench.ts`. It needs wrk. All limits have their defaults. The same
// crowd at another cluster shows what it costs the machine rather than the node.

import { setTimeout as pause } from "node:timers/promises";
import { Cluster } from "../tests/support/harness/cluster.ts";
import { rawConnect, writeAll } from "../tests/support/harness/raw_http.ts";
import type { ServedNode } from "../tests/support/harness/served_node.ts";
import { closedLoop } from "./compare/wrk.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const CLIENTS = 5_000;
/** Each greedy client has megabytes in the kernel's buffers. */
const GREEDY_EVERY = 25;
const ARRIVAL_SECONDS = 8;
/** The limits have closed the last client by then. */
const SECONDS = 72;

const bytesOf = (text: string) => new TextEncoder().encode(text);
const GREEDY = bytesOf("GET /v1/kv/large HTTP/1.1\r\nHost: h\r\n\r\n".repeat(1_000));
const SLOW = [
  "",
  "GET / HTTP/1.1\r\nX: ",
  "PUT /kv/k HTTP/1.1\r\nHost: h\r\nContent-Length: 999\r\n\r\n",
]
  .map(bytesOf);

await using cluster = await Cluster.start();
await using other = await Cluster.start();
const leader = await cluster.leader();

async function p99Ms(seconds: number): Promise<number> {
  const calls = [{ method: "PUT", path: "/v1/kv/k", body: '{"value":1}' }];
  return (await closedLoop({ url: leader.url, calls, clients: 4, seconds })).p99Ms;
}

/** Returns the p99 of four writers over the whole time, and that of four more in each part of it. */
async function measure(): Promise<string> {
  const whole = p99Ms(SECONDS);
  const parts: string[] = [];
  while (parts.length < SECONDS / ARRIVAL_SECONDS) {
    parts.push((await p99Ms(ARRIVAL_SECONDS)).toFixed(1));
  }
  return `p99 ${(await whole).toFixed(1)} ms; in each ${ARRIVAL_SECONDS} s: ${parts.join(", ")}`;
}

async function measureWithCrowdAt({ url, pid, client }: ServedNode): Promise<string> {
  await client.put("large", "v".repeat(65_536));
  const openFiles = () => [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
  const filesBefore = openFiles();
  const startMs = performance.now();
  const measured = measure();
  using crowd = new DisposableStack();
  for (let number = 0; number < CLIENTS; number++) {
    const earlyMs = startMs + number * ARRIVAL_SECONDS * 1_000 / CLIENTS - performance.now();
    if (earlyMs > 0) await pause(earlyMs);
    const connection = crowd.use(await rawConnect(Number(new URL(url).port)));
    const bytes = number % GREEDY_EVERY === 0 ? GREEDY : SLOW[number % SLOW.length]!;
    await writeAll(connection, bytes);
    if (bytes === GREEDY || bytes.length === 0) continue;
    crowd.adopt(setInterval(() => writeAll(connection, bytesOf("x")), 3_000), clearInterval);
  }
  const opened = openFiles() - filesBefore;
  return `${await measured}; open files: ${opened} more, then ${openFiles() - filesBefore}`;
}

await p99Ms(10);
console.log(`No crowd: ${await measure()}`);
console.log(`At the leader: ${await measureWithCrowdAt(leader)}`);
console.log(`At another cluster: ${await measureWithCrowdAt(await other.leader())}`);
