// Reads terms and keys through etcd's JSON gateway, which both systems have. With gRPC on `node:http2`,
// the GOAWAY of a node that stops could abort this process.

import { HttpClient } from "../compare/http_client.ts";
import { interruptible } from "./interruption.ts";

const TIMEOUT_MS = 10_000;

/** The nodes, and what admits a client to them. */
export interface Access {
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly token: string | undefined;
}

/** The fields of a range's response that are read here. Keys are in Base64. */
interface RangeResponse {
  readonly kvs?: readonly { readonly key: string }[];
}

/** Keeps a connection to each node, so that a reading under load needs no handshake. */
export class StoreReader implements Disposable {
  readonly #endpoints: readonly string[];
  readonly #client: HttpClient;

  constructor({ endpoints, ca, token }: Access) {
    this.#endpoints = endpoints;
    this.#client = new HttpClient(ca, { timeoutMs: TIMEOUT_MS });
    this.#client.token = token;
  }

  /** Returns the highest term of any node. */
  async term(): Promise<number> {
    const statuses = await this.#askAll<{ raftTerm: string }>("maintenance/status", {});
    return Math.max(...statuses.map(({ raftTerm }) => Number(raftTerm)));
  }

  /** Returns the keys under a prefix that ends with a slash, by a linearizable read. */
  async keys(prefix: string): Promise<Set<string>> {
    // The digit follows the slash in ASCII.
    const range = { key: btoa(prefix), rangeEnd: btoa(`${prefix.slice(0, -1)}0`), keysOnly: true };
    const [listed] = await this.#askAll<RangeResponse>("kv/range", range);
    return new Set(listed!.kvs?.map(({ key }) => atob(key)));
  }

  [Symbol.dispose](): void {
    this.#client[Symbol.dispose]();
  }

  /**
   * Returns the answers that come in time.
   *
   * @throws if there is none
   */
  async #askAll<Answer>(method: string, request: object): Promise<Answer[]> {
    const results = await interruptible(Promise.allSettled(this.#endpoints.map(async (url) => {
      const text = await this.#client.call(`${url}/v3/${method}`, "POST", request);
      return JSON.parse(text) as Answer;
    })));
    const answers = results.flatMap((each) => each.status === "fulfilled" ? [each.value] : []);
    if (answers.length > 0) return answers;
    throw new Error("Cannot read from the store: No node answers", { cause: results });
  }
}
