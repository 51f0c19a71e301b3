// Reads terms and keys through etcd's API, which both systems have.

import { GrpcClient } from "../../tests/support/harness/grpc_client.ts";
import { interruptible } from "./interruption.ts";

const TIMEOUT_MS = 10_000;

/** The number of writes that a key has had, as one node knew it at some time. */
export interface WriteCount {
  readonly writes: number;
  readonly atMs: number;
}

/** The nodes, and what admits a client to them. */
export interface Access {
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly token: string | undefined;
}

/** Keeps a connection to each node, so that a reading under load needs no handshake. */
export class StoreReader implements Disposable {
  readonly #access: Access;
  readonly #metadata: Readonly<Record<string, string>>;
  readonly #clients = new Map<string, GrpcClient>();

  constructor(access: Access) {
    this.#access = access;
    this.#metadata = access.token === undefined ? {} : { authorization: `Bearer ${access.token}` };
  }

  /** Returns the highest term of any node. */
  async term(): Promise<number> {
    const statuses = await this.#askAll((client) => client.call("status", {}, this.#metadata));
    return Math.max(...statuses.map(({ raftTerm }) => Number(raftTerm)));
  }

  /** Returns the keys under a prefix that ends with a slash, by a linearizable read. */
  async keys(prefix: string): Promise<Set<string>> {
    // The digit follows the slash in ASCII.
    const request = { key: prefix, rangeEnd: `${prefix.slice(0, -1)}0`, keysOnly: true };
    const [listed] = await this.#askAll((client) => client.call("range", request, this.#metadata));
    const decoder = new TextDecoder();
    return new Set(listed!.kvs.map(({ key }) => decoder.decode(key)));
  }

  /** Returns the count of each node that answers. Such a read does not wait for pending writes. */
  writeCounts(key: string): Promise<WriteCount[]> {
    return this.#askAll(async (client) => {
      const { kvs } = await client.call("range", { key, serializable: true }, this.#metadata);
      return { writes: Number(kvs[0]?.version ?? 0), atMs: performance.now() };
    });
  }

  [Symbol.dispose](): void {
    for (const { session } of this.#clients.values()) session.destroy();
  }

  /**
   * Returns the answers that come in time.
   *
   * @throws if there is none
   */
  async #askAll<T>(ask: (client: GrpcClient) => Promise<T>): Promise<T[]> {
    const results = await interruptible(Promise.allSettled(
      this.#access.endpoints.map((url) => {
        const client = this.#clientOf(url);
        const timer = setTimeout(() => client.session.destroy(), TIMEOUT_MS);
        return ask(client).finally(() => clearTimeout(timer));
      }),
    ));
    const answers = results.flatMap((each) => each.status === "fulfilled" ? [each.value] : []);
    if (answers.length > 0) return answers;
    throw new Error("Cannot read from the store: No node answers", { cause: results });
  }

  #clientOf(url: string): GrpcClient {
    const known = this.#clients.get(url);
    if (known !== undefined && !known.session.closed && !known.session.destroyed) return known;
    const client = new GrpcClient(url, { ca: this.#access.ca });
    this.#clients.set(url, client);
    return client;
  }
}
