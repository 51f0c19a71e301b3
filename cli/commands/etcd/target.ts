// Writes keys and leases through the cluster's etcd API, which has the limits and the lease ids of etcd.

import { setTimeout as delay } from "node:timers/promises";
import { escapeBytes, toBinaryString } from "@raftkv/core/codec";
import { EtcdClient, type EtcdPair } from "@raftkv/server/etcd-client";
import type { Invocation } from "../../command.ts";
import { endpointsOf } from "../../connect/connection.ts";
import { credentialsOf } from "../../connect/credentials.ts";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, isInDoubt, reasonOf } from "../../failures.ts";
import { printable, shortened } from "../../terminal/printable.ts";
import { type CallLimits, hasStatus } from "./calls.ts";

const RETRY_MS = 100;
const KEY_COLUMNS_MAX = 100;

/** The nodes that the command line names. */
export class EtcdTarget implements Disposable {
  /** The revision of the last write; 0 before the first. */
  revision = 0;
  readonly #clients: readonly EtcdClient[];
  readonly #limits: CallLimits;
  #current = 0;

  constructor(invocation: Invocation, limits: CallLimits) {
    const options = { ...credentialsOf(invocation), ...limits };
    this.#clients = endpointsOf(invocation).map((url) => new EtcdClient(url, options));
    this.#limits = limits;
  }

  /** Stores keys at one revision. Returns false if their lease has ended. */
  async put(pairs: readonly EtcdPair[]): Promise<boolean> {
    try {
      const revision = await this.#call((client) => client.put(pairs));
      this.revision = Math.max(this.revision, revision);
      return true;
    } catch (error) {
      if (hasStatus(error, "notFound")) return false;
      throw commandFailureOf(error);
    }
  }

  /** Creates a lease, unless an earlier attempt or import has. */
  async grant(id: EtcdPair["lease"], seconds: number): Promise<void> {
    try {
      await this.#call((client) =>
        client.grant(id, seconds).catch(async (error) => {
          if (!hasStatus(error, "failedPrecondition")) throw error;
          if ((await client.grantedSeconds(id) ?? seconds) !== seconds) throw error;
        })
      );
    } catch (error) {
      throw commandFailureOf(error, `Cannot grant lease ${id.toString(16)}: `);
    }
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients) client[Symbol.dispose]();
  }

  /** Tries the nodes in turn. A write that takes effect twice stores the same again. */
  async #call<T>(call: (client: EtcdClient) => Promise<T>): Promise<T> {
    const { timeoutMs, signal } = this.#limits;
    const deadlineMs = performance.now() + timeoutMs;
    for (let attempt = 1;; attempt++) {
      const current = this.#current;
      try {
        return await call(this.#clients[current]!);
      } catch (error) {
        const isTransient = hasStatus(error, "unavailable") ||
          reasonOf(error).endsWith("too many requests");
        const isOver = attempt >= this.#clients.length && performance.now() > deadlineMs;
        if (!isTransient || isOver) throw error;
        this.#current = (current + 1) % this.#clients.length;
        await delay(RETRY_MS);
        signal.throwIfAborted();
      }
    }
  }
}

/** Returns the beginning of a key, for people. */
export function describeKey({ key }: EtcdPair): string {
  return shortened(printable(escapeBytes(toBinaryString(key))), KEY_COLUMNS_MAX);
}

/** Returns the failure of the command, with what was tried before the reason. */
export function commandFailureOf(error: unknown, what = ""): unknown {
  if (error instanceof DOMException) return error;
  // A call that got no response has the same status as one that the cluster could not finish.
  const mayBeApplied = isInDoubt(error) || hasStatus(error, "unavailable");
  return new CommandFailure(what + printable(reasonOf(error)), {
    code: "server_failed",
    exitCode: mayBeApplied ? EXIT.unknown : EXIT.failed,
  });
}
