// Starts a member in a Worker, and connects the app to it with the ordinary client.

import {
  connect,
  type ConnectedClient,
  type ConnectOptions,
  type TokenSource,
} from "@raftkv/client";
import type { DenoKv } from "@raftkv/denokv";
import { readToken } from "@raftkv/server/credentials";
import { MemberThread } from "./member_thread.ts";
import type { MemberStartedMessage } from "./messages.ts";
import type { MemberOptions } from "./options.ts";

/** A member of a cluster that runs on its own thread of this process. */
export interface RunningMember extends AsyncDisposable {
  /** A client of the store. Its requests go to this member, which forwards writes to the leader. */
  readonly kv: ConnectedClient;
  /** The member's id in the cluster. */
  readonly nodeId: string;
  /** The URL under which the other members and other programs reach this member. */
  readonly url: string;
  /**
   * Resolves when the member has been closed. Rejects with the reason if it has ended by itself, or
   * failed to stop cleanly. `kv` and the databases are then closed too.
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
 * It rejects with the errors of `RaftKV.open`. They come from another thread, so compare their `name`,
 * such as `"ConfigError"`, and do not use `instanceof`. It also rejects if the member is the only one of
 * its store and has `join`, or if the app cannot connect to it.
 */
export async function startMember(options: MemberOptions): Promise<RunningMember> {
  const thread = new MemberThread(options);
  const started = await thread.started;
  let member: Member | null = null;
  try {
    member = new Member(thread, started, buildConnectOptions(started, options));
    await checkConnection(member.kv, started.endpoint);
    return member;
  } catch (error) {
    await (member ?? thread).close();
    // If the member has failed meanwhile, that is the cause.
    await thread.finished;
    throw error;
  }
}

type ClientConnectOptions = ConnectOptions<TokenSource>;

function buildConnectOptions(
  { endpoint, ca, rootToken }: MemberStartedMessage,
  options: MemberOptions,
): ClientConnectOptions {
  const { token, timeoutMs, onError, clientTls } = options;
  const tls = { ...ca === undefined ? {} : { ca }, ...clientTls };
  return {
    endpoints: [endpoint],
    discover: false,
    // The client calls a function again when the member refuses the token.
    token: token ?? (typeof rootToken === "string" ? rootToken : () => readToken(rootToken)),
    ...Object.keys(tls).length === 0 ? {} : { tls },
    ...timeoutMs === undefined ? {} : { timeoutMs },
    ...onError === undefined ? {} : { onError },
  };
}

/**
 * The timeout of the app's first request to its member, equal to the client's default. The app's
 * own `timeoutMs` may be too short for a process that is still starting.
 */
const CONNECTION_CHECK_TIMEOUT_MS = 10_000;

/**
 * Fails the start if the app cannot use its member, for example because it does not trust the
 * certificate. The request needs neither a leader nor a token that the member knows yet.
 */
async function checkConnection(kv: ConnectedClient, endpoint: string): Promise<void> {
  try {
    await kv.health({ timeoutMs: CONNECTION_CHECK_TIMEOUT_MS });
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const advice = endpoint.startsWith("https:")
      ? `${TLS_CONNECT_FAILURE_ADVICE}. ${SET_NO_PROXY_ADVICE}`
      : SET_NO_PROXY_ADVICE;
    const message = `The app cannot connect to its member at ${endpoint}: ${reason}. ${advice}`;
    throw new Error(message, { cause });
  }
}

const TLS_CONNECT_FAILURE_ADVICE =
  "With TLS, the app must reach the advertised URL, the certificate must name " +
  "its host, and `tlsCa` (RAFTKV_TLS_CA) must have the certificate's CA";
const SET_NO_PROXY_ADVICE = "If the environment sets a proxy, add this host to NO_PROXY";

class Member implements RunningMember {
  readonly kv: ConnectedClient;
  readonly nodeId: string;
  readonly url: string;
  readonly finished: Promise<void>;
  readonly #thread: MemberThread;
  readonly #connection: ClientConnectOptions;
  /** The clients that are open. */
  readonly #clients = new Set<{ close(): Promise<void> }>();
  #closing: Promise<void> | null = null;

  constructor(
    thread: MemberThread,
    { nodeId, url }: MemberStartedMessage,
    connection: ClientConnectOptions,
  ) {
    this.kv = connect(connection);
    this.nodeId = nodeId;
    this.url = url;
    this.finished = thread.finished;
    this.#thread = thread;
    this.#connection = connection;
    this.#clients.add(this.kv);
    // Close the clients if the member fails. Otherwise each call would retry until its timeout, at
    // a port that another program may take.
    this.finished.catch(() => this.close());
  }

  async openKv(database = "default"): Promise<DenoKv> {
    const { openKv } = await import("@raftkv/denokv");
    const onClose = () => Promise.resolve(void this.#clients.delete(opened));
    const opened: DenoKv = await openKv({ ...this.#connection, database, onClose });
    if (this.#closing !== null) {
      await opened.close();
      throw new TypeError("Cannot open the database: The member has ended");
    }
    this.#clients.add(opened);
    return opened;
  }

  async isReady(): Promise<boolean> {
    return await this.#thread.isReady() && this.#closing === null;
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
