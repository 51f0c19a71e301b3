// Everyday jobs, as both client libraries do them.

import process from "node:process";
import type { Client } from "./libraries.ts";
import type { Callers } from "./rate.ts";

/** The clients of a job. */
interface JobClients {
  readonly client: Client;
  /** Returns 16 further clients, which are connected. */
  readonly crowd: () => Promise<readonly Client[]>;
  /** Opens a client that the job must close. */
  readonly open: () => Client;
}

interface Job {
  /** Its name in a load. */
  readonly name: string;
  /** Its name in the table. */
  readonly work: string;
  /** Runs once in a process. */
  prepare(clients: JobClients): Callers | Promise<Callers>;
}

const VALUE = "v".repeat(100);

/** The jobs, in the order of their table. */
export const JOBS: readonly Job[] = [{
  name: "free-lock",
  work: "A free lock, 1 caller",
  prepare: ({ client }) => [() => client.takeFreeLock("free")],
}, {
  name: "free-locks",
  work: "Free locks, 16 callers",
  prepare: ({ client }) => keysOf("free-", 16).map((name) => () => client.takeFreeLock(name)),
}, {
  name: "contended-lock",
  work: "One lock, 16 clients",
  prepare: async ({ crowd }) => (await crowd()).map((each) => () => each.waitForLock("contended")),
}, {
  name: "update",
  work: "Updates of one key, 16 clients",
  prepare: async ({ crowd }) => (await crowd()).map((each) => () => each.update("counter")),
}, {
  name: "ttl",
  work: "Puts with a ttl, 16 callers",
  prepare: ({ client }) => keysOf("logins/", 16).map((key) => () => client.putWithTtl(key, VALUE)),
}, {
  name: "watch",
  work: "A put seen by 16 clients",
  prepare: prepareWatches,
}, {
  name: "list",
  work: "A list of 10,000 keys",
  prepare: prepareList,
}, {
  name: "connect",
  work: "Connect, get and close",
  prepare: prepareConnections,
}];

async function prepareWatches({ client, crowd }: JobClients): Promise<Callers> {
  // The watches of the other runtime stay open, and must not get these puts.
  const prefix = `flags/${process.pid}/`;
  const watchers = await crowd();
  let onPut = () => {};
  await Promise.all(watchers.map((each) => each.watch(prefix, () => onPut())));
  return [() => {
    let left = watchers.length;
    const seen = new Promise<void>((resolve) => {
      onPut = () => {
        if (--left === 0) resolve();
      };
    });
    return Promise.all([seen, client.put(`${prefix}flag`, VALUE)]);
  }];
}

async function prepareList({ client }: JobClients): Promise<Callers> {
  for (const group of keysOf("listed/", 100)) {
    await client.putAll(keysOf(`${group}/`, 100), { text: VALUE });
  }
  return [async () => {
    const count = await client.list("listed/");
    if (count !== 10_000) throw new Error(`Cannot list 10,000 keys: Got ${count}`);
  }];
}

async function prepareConnections({ client, open }: JobClients): Promise<Callers> {
  await client.put("setting", VALUE);
  return [async () => {
    const opened = open();
    const value = await opened.get("setting");
    await opened.close();
    if (value !== VALUE) throw new Error('Cannot get "setting": Wrong value');
  }];
}

function keysOf(prefix: string, length: number): string[] {
  return Array.from({ length }, (_, index) => `${prefix}${index}`);
}
