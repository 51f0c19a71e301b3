// The cluster of docs/deployment.md on the hosts of a scenario, with its operator and a load.

import { assert, assertEquals } from "@std/assert";
import { type Client, connect, type ConnectOptions, KvError } from "@raftkv/client";
import { readBlocks } from "../../support/harness/checkout.ts";
import { until } from "../../support/harness/until.ts";
import { HOSTS, operate } from "../hosts.ts";

/** The writes of a load. */
export interface Load {
  /** The revision of each key whose write was acknowledged. */
  readonly acknowledged: Map<string, number>;
  /** The failures of the other writes, after the client's retries. */
  readonly failures: KvError[];
}

const WRITERS = 4;

/** Three hosts, numbered from 1 as in the manual. */
export class ManualCluster {
  readonly #admin: string;
  #loads = 0;

  /** @param checkout The directory in which the operator's shell began. */
  constructor(checkout: string) {
    this.#admin = `${checkout}/../raftkv-admin`;
  }

  /**
   * Runs a block of the manual in the operator's shell, and returns its output.
   *
   * @param text A text that only that block of the document has.
   * @param edit Changes its lines, as an operator would for another host or by mistake.
   */
  follow(document: string, text: string, edit = (lines: string) => lines): Promise<string> {
    const blocks = readBlocks(document).filter((block) => block.includes(text));
    assertEquals(blocks.length, 1, `The blocks of ${document} with "${text}"`);
    return operate(edit(blocks[0]!));
  }

  /** Reads a file of the operator. */
  read(path: string): string {
    return Deno.readTextFileSync(`${this.#admin}/${path}`).trim();
  }

  /** Returns a new client with the root token. */
  root(options: Partial<ConnectOptions> = {}): Client {
    const endpoints = HOSTS.map((host) => `https://${host}:8001`);
    const tls = { ca: this.read("pki/ca.crt") };
    const token = this.read("pki/root.token");
    return connect({ endpoints, token, tls, timeoutMs: 60_000, ...options });
  }

  /** Kills the node of a host, and deletes its data directory. */
  async loseVolume(host: number): Promise<void> {
    await operate(`ssh root@10.0.0.${host} '
      kill -KILL $(cat /var/log/pid) && flock /var/log/lock rm -r /var/lib/raftkv'`);
  }

  /** Waits until three voters are the only members, and returns their ids. */
  async settled(): Promise<readonly string[]> {
    await using kv = this.root();
    return await until("three voters", async () => {
      const { members } = await kv.members();
      const isSettled = members.length === 3 && members.every(({ role }) => role === "voter");
      return isSettled && members.map(({ id }) => id);
    });
  }

  /** Writes new keys before and during `work`. A write that still waits at its end is given up. */
  async underLoad(work: (load: Load) => Promise<unknown>): Promise<Load> {
    const load: Load = { acknowledged: new Map(), failures: [] };
    const prefix = `load/${++this.#loads}/`;
    const ended = new AbortController();
    const { signal } = ended;
    await using kv = this.root();
    const writers = Array.from({ length: WRITERS }, async (_, writer) => {
      for (let count = 0; !signal.aborted; count++) {
        const key = `${prefix}${writer}/${count}`;
        try {
          load.acknowledged.set(key, (await kv.put(key, count, { signal })).revision);
        } catch (error) {
          if (signal.aborted) return;
          if (!(error instanceof KvError)) throw error;
          load.failures.push(error);
        }
      }
    });
    const working = until("the first writes", () => load.acknowledged.size > 100).then(() =>
      work(load)
    );
    await Promise.all([...writers, working.finally(() => ended.abort())]);
    return load;
  }

  /** Checks that the store has every acknowledged write of a load, or those up to a revision. */
  async assertKept({ acknowledged }: Load, lastRevision = Infinity): Promise<void> {
    await using kv = this.root();
    const stored = new Set<string>();
    for await (const { key } of kv.list({ prefix: "load/" })) stored.add(key);
    const expected = [...acknowledged].filter(([, revision]) => revision <= lastRevision);
    assert(expected.length > 0, `No write was acknowledged up to revision ${lastRevision}`);
    assertEquals(expected.filter(([key]) => !stored.has(key)), []);
  }
}
