// Floods a node of the benchmark on loopback. It gets its settings as JSON in its argument, and prints a
// line when it has connected, and one with its counts.

import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { openWire, type Wire } from "../compare/wire.ts";
import { FLOODS } from "./floods.ts";

/** The argument of the program. */
export interface FloodSettings {
  readonly name: string;
  readonly port: string;
  readonly ca: string;
  readonly connections: number;
  readonly seconds: number;
}

/** The work of the program. Sent bytes may still be in the kernel's buffers. */
export interface FloodCounts {
  connections: number;
  sentBytes: number;
  receivedBytes: number;
}

interface Connection {
  readonly wire: Wire;
  readonly closed: AbortSignal;
}

const RETRY_MS = 10;

const { name, port, ca, connections, seconds }: FloodSettings = JSON.parse(Deno.args[0]!);
const { protocol, opening, acceptance, batchOf } = FLOODS[name]!;
const counts: FloodCounts = { connections: 0, sentBytes: 0, receivedBytes: 0 };

// A failure here ends the program, so that no row passes without its flood.
const firsts = await Promise.all(Array.from({ length: connections }, connect));
console.log("connected");
for (const first of firsts) void keepFlooding(first);
await sleep(1_000 * seconds);
console.log(JSON.stringify(counts));
Deno.exit(0);

async function keepFlooding(first: Connection): Promise<never> {
  await flood(first);
  for (;;) await connect().then(flood, () => sleep(RETRY_MS));
}

async function connect(): Promise<Connection> {
  const closing = new AbortController();
  const answer = Promise.withResolvers<string>();
  const wire = await openWire(new URL(`https://127.0.0.1:${port}`), {
    tls: { ca },
    protocol,
    onBytes(bytes) {
      answer.resolve(String.fromCharCode(...bytes.subarray(0, acceptance?.length ?? 0)));
      counts.receivedBytes += bytes.length;
      return bytes.length;
    },
    onFailure(error) {
      answer.resolve(`${error}`);
      closing.abort(error);
    },
  });
  if (opening !== undefined) await wire.write(opening);
  if (acceptance !== undefined && await answer.promise !== acceptance) {
    wire[Symbol.dispose]();
    throw new Error(`Cannot open a connection: ${await answer.promise}`);
  }
  counts.connections += 1;
  return { wire, closed: closing.signal };
}

async function flood({ wire, closed }: Connection): Promise<void> {
  using _wire = wire;
  for (let number = 0; batchOf !== undefined && !closed.aborted; number++) {
    const batch = batchOf(number);
    await wire.write(batch);
    counts.sentBytes += batch.length;
    // Writes that need not wait would keep the other connections from theirs.
    await nextTurn();
  }
}
