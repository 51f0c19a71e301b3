// Starts a member in a Worker, and connects the app to it by a private channel.

import { asyncMethods, checkArguments, refuseSurplus } from "@raftkv/core/api";
import {
  connect,
  type ConnectedClient,
  type ConnectOptions,
  type Fetch,
  type TokenSource,
} from "@raftkv/client";
import type { DenoKv } from "@raftkv/denokv";
import { MemberThread } from "./member_thread.ts";
import type { MemberStartedMessage } from "./messages.ts";
import type { MemberOptions } from "./options.ts";

/** A member of a cluster that runs on its own thread of this process. */
export interface RunningMember extends AsyncDisposable {
  /**
   * The store, as `RaftKV.open` returns it. Its calls go to this member without a connection, and
   * its writes keep their order.
   */
  readonly kv: ConnectedClient;
  /** The member's id in the cluster. */
  readonly nodeId: string;
  /** The URL under which the other members and other programs reach this member. */
  readonly url: string;
  /**
   * Resolves when the member has been closed. Rejects with the reason if it has ended by itself, or
   * failed to stop cleanly. All calls then end at once, and `kv` and the databases are closed.
   */
  readonly finished: Promise<void>;
  /**
   * Opens a database of the store with the interface of `Deno.Kv`.
   *
   * @param database Its name; `default` if not given.
   * @throws {TypeError} if the name is not valid, or the member has ended
   */
  openKv(database?: string): Promise<DenoKv>;
  /**
   * Returns whether the member's `/readyz` responds with 200: it reaches a majority and has caught
   * up, and it votes if it has replaced a voter. The check can take about two seconds.
   */
  isReady(): Promise<boolean>;
  /**
   * Closes `kv` and the databases, and then stops the member. A leader first transfers its leadership.
   * This never rejects: `finished` reports a failure.
   */
  close(): Promise<void>;
}

/**
 * Starts a member in a Worker, and resolves when it accepts requests. Requests wait until the
 * cluster has a leader. A new member with `join` first waits until the cluster has added it.
 *
 * It rejects with the errors of `RaftKV.open`. It also rejects if the member is the only one of its
 * store and has `join`, if it has peers and lacks their secret or a root token, or if it lacks the
 * secret from which to derive its certificate.
 */
export async function startMember(options: MemberOptions): Promise<RunningMember> {
  checkArguments(arguments, 1);
  const thread = new MemberThread(options);
  const started = await thread.started;
  try {
    return new Member(thread, started, options);
  } catch (error) {
    await thread.close();
    throw error;
  }
}

class Member implements RunningMember {
  readonly kv: ConnectedClient;
  readonly nodeId: string;
  readonly url: string;
  readonly finished: Promise<void>;
  readonly #thread: MemberThread;
  readonly #connection: ConnectOptions<TokenSource>;
  readonly #fetch: Fetch;
  /** The clients that are open. */
  readonly #clients = new Set<{ close(): Promise<void> }>();
  #closing: Promise<void> | null = null;

  constructor(
    thread: MemberThread,
    { nodeId, url, appToken }: MemberStartedMessage,
    { token = appToken, timeoutMs, onError }: MemberOptions,
  ) {
    this.#connection = {
      endpoints: [url],
      discover: false,
      token,
      ...timeoutMs === undefined ? {} : { timeoutMs },
      ...onError === undefined ? {} : { onError },
    };
    this.kv = connect({ ...this.#connection, ...thread.channel.clientOptions() });
    this.#fetch = thread.channel.clientOptions().fetch;
    this.nodeId = nodeId;
    this.url = url;
    this.finished = thread.finished;
    this.#thread = thread;
    this.#clients.add(this.kv);
    // Otherwise the timers of locks and listeners would keep the process alive.
    this.finished.catch(() => this.close());
  }

  async openKv(database = "default"): Promise<DenoKv> {
    const { openKv } = await import("@raftkv/denokv");
    const onClose = () => Promise.resolve(void this.#clients.delete(opened));
    const opened: DenoKv = await openKv({
      ...this.#connection,
      ...this.#thread.channel.clientOptions(),
      database,
      onClose,
    });
    if (this.#closing !== null) {
      await opened.close();
      throw new TypeError("Cannot open the database: The member has ended");
    }
    this.#clients.add(opened);
    return opened;
  }

  async isReady(): Promise<boolean> {
    const { ok, body } = await this.#fetch(`${this.url}/readyz`, {});
    await body?.cancel().catch(() => {});
    return ok && this.#closing === null;
  }

  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    // The clients need the member to release their locks and claims. If it has failed, they would
    // only wait for their timeouts.
    const closed = Promise.allSettled([...this.#clients].map((client) => client.close()));
    await Promise.race([closed, this.finished.catch(() => {})]);
    await this.#thread.close();
  }
}

refuseSurplus(Member.prototype, { ...asyncMethods(0, "isReady"), ...asyncMethods(1, "openKv") });
