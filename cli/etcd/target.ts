// Writes keys and leases through the cluster's etcd API, which has the limits and the lease ids of etcd.

import { setTimeout as delay } from "node:timers/promises";
import { escapeBytes, toBinaryString } from "@raftkv/core/codec";
import { EtcdClient, type EtcdPair } from "@raftkv/server/etcd-client";
import type { Invocation } from "../command.ts";
import { endpointsOf } from "../connect/connection.ts";
import { credentialsOf } from "../connect/credentials.ts";
import { EXIT } from "../exit_code.ts";
import { CommandFailure, hasUnknownOutcome, reasonOf } from "../failures.ts";
import { printable, shortened } from "../terminal/printable.ts";
import { type CallTimeoutAndSignal, hasGrpcStatus } from "./calls.ts";

const RETRY_MS = 100;
const KEY_COLUMNS_MAX = 100;

/**
 * Writes keys and leases through the cluster's etcd API, and fails over between the command's
 * endpoints.
 */
export class EtcdTarget implements Disposable {
  /** The revision of the last write; 0 before the first. */
  revision = 0;
  readonly #clients: readonly EtcdClient[];
  readonly #limits: CallTimeoutAndSignal;
  #current = 0;

  constructor(invocation: Invocation, limits: CallTimeoutAndSignal) {
    const endpoints = endpointsOf(invocation);
    const { token, tls, rereadCa } = credentialsOf(invocation, endpoints);
    // Ctrl-C must not abort a write that is in flight, because its outcome would then be unknown.
    const options = {
      token,
      // Each new connection reads the CA again.
      get tls() {
        return rereadCa === undefined ? tls : { ...tls, ca: rereadCa() };
      },
      ...limits,
      signal: new AbortController().signal,
    };
    this.#clients = endpoints.map((url) => new EtcdClient(url, options));
    this.#limits = limits;
  }

  /** Stores keys at one revision. Returns false if their lease has ended. */
  async put(pairs: readonly EtcdPair[]): Promise<boolean> {
    let isUnknown = false;
    try {
      const revision = await this.#call((client) =>
        client.put(pairs).catch((error) => {
          isUnknown ||= mayBeApplied(error);
          throw error;
        })
      );
      this.revision = Math.max(this.revision, revision);
      return true;
    } catch (error) {
      if (hasGrpcStatus(error, "notFound")) return false;
      if (!isUnknown) throw refusalOf(error) ?? commandFailureOf(error);
      // Neither a refused retry nor Ctrl-C says what became of an earlier attempt.
      const isStopped = error === this.#limits.signal.reason;
      throw new CommandFailure(isStopped ? "Stopped" : printable(reasonOf(error)), {
        code: isStopped ? "interrupted" : "server_failed",
        exitCode: EXIT.unknown,
      });
    }
  }

  /** Creates a lease, unless an earlier attempt or import has. */
  async grant(id: EtcdPair["lease"], seconds: number): Promise<void> {
    try {
      await this.#call((client) =>
        client.grant(id, seconds).catch(async (error) => {
          if (!hasGrpcStatus(error, "failedPrecondition")) throw error;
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

  /**
   * Makes a call, and tries the nodes in turn after transient errors. Retrying is safe, because a
   * write that is applied twice stores the same values.
   */
  async #call<T>(call: (client: EtcdClient) => Promise<T>): Promise<T> {
    const { timeoutMs, signal } = this.#limits;
    const deadlineMs = performance.now() + timeoutMs;
    for (let attempt = 1;; attempt++) {
      signal.throwIfAborted();
      const current = this.#current;
      try {
        return await call(this.#clients[current]!);
      } catch (error) {
        const isTransient = hasGrpcStatus(error, "unavailable") ||
          reasonOf(error).endsWith("too many requests");
        const isOver = attempt >= this.#clients.length && performance.now() > deadlineMs;
        if (!isTransient || isOver) throw error;
        this.#current = (current + 1) % this.#clients.length;
        await delay(RETRY_MS);
      }
    }
  }
}

/** Formats a key for a message, truncated if it is long. */
export function describeKey({ key }: EtcdPair): string {
  return shortened(printable(escapeBytes(toBinaryString(key))), KEY_COLUMNS_MAX);
}

/**
 * Converts the error of a call into a `CommandFailure`, with `what` before its message. An abort is
 * returned unchanged.
 */
export function commandFailureOf(error: unknown, what = ""): unknown {
  if (error instanceof DOMException) return error;
  return new CommandFailure(what + printable(reasonOf(error)), {
    code: error instanceof CommandFailure ? error.code : "server_failed",
    exitCode: mayBeApplied(error) ? EXIT.unknown : EXIT.failed,
  });
}

/** Returns the failure of a write that a node has refused for its keys or values; null for any other. */
function refusalOf(error: unknown): CommandFailure | null {
  // These have several statuses, which errors of authentication and of the quota share.
  const isTooLarge = /request is too large|larger than max|key is longer/.test(reasonOf(error));
  if (!isTooLarge && !hasGrpcStatus(error, "permissionDenied")) return null;
  const code = isTooLarge ? "body_too_large" : "permission_denied";
  return new CommandFailure(printable(reasonOf(error)), { code });
}

/**
 * Whether a failed write may have been applied. A call that lost its response has the same gRPC
 * status as one that never connected, so only `ECONNREFUSED` in the message rules that out.
 */
function mayBeApplied(error: unknown): boolean {
  return hasUnknownOutcome(error) || hasGrpcStatus(error, "internal") ||
    (hasGrpcStatus(error, "unavailable") && !reasonOf(error).includes("ECONNREFUSED"));
}
