// The store under load, with tokens and the audit on.

import { LIMITS } from "@raftkv/core";

/** The clients that send a load. */
export const CLIENTS = 16;

/** The value with the most tokens. */
export const DENSE_VALUE = times(LIMITS.valueBytesMax / 2 - 1, () => 1);

/** The text that takes longest to escape. */
export const ESCAPED_VALUE = "\na".repeat(LIMITS.valueBytesMax / 2 - 2_048);

/** Returns `count` items. */
export function times<Item>(count: number, itemAt: (at: number) => Item): Item[] {
  return Array.from({ length: count }, (_, at) => itemAt(at));
}

/** Returns one of the many small keys, which lie in folders of a thousand. */
export function smallKey(at: number): string {
  const digits = `${at}`.padStart(8, "0");
  return `k/${digits.slice(0, -3)}/${digits.slice(-3)}`;
}

/** Prepares the store through its leader. */
export class Store {
  /** The URL of the leader. */
  url: string;
  /** A token with all rights. */
  token = "";
  #names = 0;

  constructor(url: string) {
    this.url = url;
  }

  /** Writes so many small keys, and large values below `large/`. */
  async fill(keys: number): Promise<void> {
    await this.putAll(keys, (at) => ({ key: smallKey(at), value: "v".repeat(64) }));
    for (let at = 0; at < 4; at++) {
      await this.ask(`PUT /v1/kv/large/${at}`, { value: ESCAPED_VALUE });
    }
    this.token = (await this.ask("POST /v1/tokens", { name: "bench", roles: ["root"] })).token;
    await this.ask("POST /v1/auth", { enabled: true, audit: true });
  }

  /** Sends a request that must succeed, such as `GET /v1/node`, and returns its answer. */
  async ask(route: string, body?: object) {
    const [method = "", path = ""] = route.split(" ");
    const response = await fetch(new URL(path, this.url), {
      method,
      headers: { authorization: `Bearer ${this.token}` },
      body: body === undefined ? null : JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`Cannot prepare by ${route}: ${await response.text()}`);
    return response.json();
  }

  /** Executes puts in full transactions. */
  async putAll(count: number, putAt: (at: number) => object): Promise<void> {
    let next = 0;
    await Promise.all(times(CLIENTS, async () => {
      while (next < count) {
        const size = Math.min(LIMITS.commitOperationsMax, count - next);
        const success = times(size, () => ({ put: putAt(next++) }));
        await this.ask("POST /v1/txn?timeout=60s", { success });
      }
    }));
  }

  /** Returns a name that is not in use. */
  newName(): string {
    return `n${this.#names++}`;
  }

  /** Writes as many keys, of as many bytes, as one command may delete. Returns their prefix. */
  async fullRange(fields: object = {}): Promise<string> {
    const prefix = `${this.newName()}/`;
    const { commitRangeKeysMax: count, commitRangeKeyBytesMax: bytes } = LIMITS;
    await this.putAll(
      count,
      (at) => ({ key: `${prefix}${at}`.padEnd(bytes / count, "k"), value: 1, ...fields }),
    );
    return prefix;
  }

  /** Grants a lease, and attaches the most keys to it. */
  async fullLease(): Promise<string> {
    const { lease } = await this.ask("POST /v1/leases", { ttl: 3_600 });
    await this.fullRange({ lease });
    return lease;
  }

  /** Returns the size of the store, as the quota counts it. */
  async usedBytes(): Promise<number> {
    return Number((await this.ask("POST /v3/maintenance/status", {})).dbSize);
  }

  /** Returns an early revision that stays readable during a load. */
  async earlyRevision(): Promise<number> {
    const { revision, compactRevision } = await this.ask("GET /v1/node");
    return Math.ceil(compactRevision + (revision - compactRevision) / 10);
  }

  /** Waits until all nodes have applied all writes, finds the leader, and returns its term. */
  async settle(urls: readonly string[]): Promise<number> {
    await Promise.all(urls.map((url) => this.ask(`GET ${url}/v1/auth?timeout=60s`)));
    const { url, term } = await this.ask("GET /cluster/leader");
    this.url = url;
    return term;
  }
}
