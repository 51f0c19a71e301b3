import { assertEquals } from "@std/assert";
import { connect, type ConnectedClient, type ConnectOptions, type Kv } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { CASES } from "./cases.ts";
import { CLIENT_CASES } from "./client_cases.ts";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";

let sockets = 0;

const counted = (url: string, protocol: string): WebSocket => {
  sockets += 1;
  return new WebSocket(url, protocol);
};

/** Returns a store that is reached through a port of this machine. */
async function remote(options: Partial<ConnectOptions>): Promise<ConnectedClient> {
  const site = new InProcessCluster(IN_MEMORY);
  const node = await site.start();
  return connect({ endpoints: [node.url], ...options, onClose: () => site[Symbol.asyncDispose]() });
}

/** Returns a store in this process, whose directory is removed with it. */
async function onDisk(): Promise<Kv> {
  const directory = await Deno.makeTempDir();
  const kv = await RaftKV.open({ directory: `${directory}/data` });
  const { close } = kv;
  return Object.assign(kv, {
    close: async () => {
      await close.call(kv);
      await Deno.remove(directory, { recursive: true });
    },
  });
}

const TRANSPORTS: Readonly<Record<string, { open(): Promise<Kv>; readonly sockets: number }>> = {
  "over HTTP": { open: () => remote({ webSocket: false }), sockets: 0 },
  "over a WebSocket": { open: () => remote({ webSocket: counted }), sockets: 1 },
  "embedded in memory": { open: () => RaftKV.open({ directory: ":memory:" }), sockets: 0 },
  "embedded on disk": { open: onDisk, sockets: 0 },
};

for (const [transport, { open, sockets: expected }] of Object.entries(TRANSPORTS)) {
  for (const { name, run } of CASES) {
    Deno.test(`${transport}, ${name}`, async () => {
      const before = sockets;
      const kv = await open();
      try {
        await run({ kv, root: kv, prefix: "case/" });
        assertEquals(sockets - before, expected, "one socket for all");
      } finally {
        await kv.close();
      }
    });
  }
}

for (const { name, run } of CLIENT_CASES) {
  Deno.test(`over HTTP, ${name}`, async () => {
    await using kv = await remote({ webSocket: false });
    await run({ kv, root: kv, prefix: "case/" });
  });
}
