// The two client libraries behind one interface.

import { connect, put } from "@raftkv/client";
import { Buffer } from "node:buffer";
import { createRequire } from "node:module";
import process from "node:process";
import type { Store } from "./calls.ts";

/** The calls that both libraries have. */
export interface Client extends Store {
  putWithTtl(key: string, value: string): Promise<unknown>;
  /** Writes a document to some keys in one transaction. */
  putAll(keys: readonly string[], document: { readonly text: string }): Promise<unknown>;
  /** Takes a lock that nobody else wants, and releases it. */
  takeFreeLock(name: string): Promise<unknown>;
  /** Waits for a lock, and releases it. */
  waitForLock(name: string): Promise<unknown>;
  /** Reads a number and writes the next one, until no other write comes between. */
  update(key: string): Promise<unknown>;
  /** Reads and parses the documents of a prefix, and returns their number. */
  list(prefix: string): Promise<number>;
  /** Resolves once the watch will see each further put. */
  watch(prefix: string, onPut: () => void): Promise<unknown>;
}

/** No key expires during a run. */
const TTL_SECONDS = 3_600;

/** Opens a client of `@raftkv/client`. */
export function openRaftKv(endpoints: readonly string[], ca: string): Client {
  const kv = connect({ endpoints, tls: { ca } });
  const lock = (name: string) => kv.withLock(name, () => {});
  return {
    put: (key, value) => kv.put(key, value),
    get: async (key) => (await kv.get(key))?.value,
    close: () => kv.close(),
    putWithTtl: (key, value) => kv.put(key, value, { ttl: TTL_SECONDS }),
    putAll: (keys, document) => kv.txn().then(...keys.map((key) => put(key, document))).commit(),
    takeFreeLock: lock,
    waitForLock: lock,
    update: (key) => kv.update(key, (found) => Number(found?.value ?? 0) + 1),
    async list(prefix) {
      let count = 0;
      for await (const _ of kv.list({ prefix })) count++;
      return count;
    },
    async watch(prefix, onPut) {
      const events = kv.watch({ prefix, initial: true });
      await events.next();
      void (async () => {
        for await (const { type } of events) if (type === "put") onPut();
      })();
    },
  };
}

/** The used part of a software transaction of `etcd3`. */
interface EtcdTransaction {
  get(key: string): { number(): Promise<number | null> };
  put(key: string): { value(value: number): unknown };
}

const require = createRequire(`${process.cwd()}/`);

/** Opens a client of `etcd3`, which must be installed in the working directory. */
export function openEtcd3(endpoints: readonly string[], ca: string): Client {
  const { Etcd3 } = require("etcd3");
  // gRPC gives TLS the host as the server's name, and Deno refuses an IP address there.
  const hosts = endpoints.map((url) => url.replace("//127.0.0.1:", "//localhost:"));
  const etcd = new Etcd3({ hosts, credentials: { rootCertificate: Buffer.from(ca) } });
  return {
    put: (key, value) => etcd.put(key).value(value).exec(),
    get: (key) => etcd.get(key).string(),
    close: () => etcd.close(),
    putWithTtl: (key, value) =>
      etcd.lease(TTL_SECONDS, { autoKeepAlive: false }).put(key).value(value).exec(),
    putAll(keys, document) {
      const puts = keys.map((key) => etcd.put(key).value(JSON.stringify(document)));
      return etcd.if("absent", "Version", "==", 0).then(...puts).commit();
    },
    takeFreeLock: (name) => etcd.lock(name).do(() => {}),
    // Its lock fails instead of waiting.
    async waitForLock(name) {
      const campaign = await etcd.election(name).campaign("").wait();
      await campaign.resign();
    },
    update: (key) =>
      etcd.stm({ retries: Infinity }).transact(async (transaction: EtcdTransaction) => {
        const number = await transaction.get(key).number() ?? 0;
        return transaction.put(key).value(number + 1);
      }),
    list: async (prefix) => Object.keys(await etcd.getAll().prefix(prefix).json()).length,
    watch: async (prefix, onPut) => (await etcd.watch().prefix(prefix).create()).on("put", onPut),
  };
}
