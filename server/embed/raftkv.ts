/**
 * Opens nodes in this process.
 *
 * @module
 */

import {
  loadNodeConfig,
  MEMORY,
  type NodeEvent,
  type RunningNode,
  startNode,
  type StartOptions,
} from "@raftkv/server";
import { type Client, connect, type ConnectOptions, type Kv } from "@raftkv/client";
import { checkDatabaseName } from "@raftkv/client/kv-connect";
import { type DenoKv, openKv } from "@raftkv/denokv";
import type { DefinedStateMachine } from "./define_state_machine.ts";
import { openMachine, type ReplicatedStateMachine } from "./open_machine.ts";
import { useNode } from "./shared_nodes.ts";

/** Options of {@linkcode Opener.open} and {@linkcode Opener.openMachine}. */
export interface OpenOptions {
  /** The data directory. If not given, the data is in memory and lost when the node is closed. */
  readonly directory?: string;
  /**
   * The address to listen on, such as `127.0.0.1:8001`. If not given, a node without other members
   * opens no port.
   */
  readonly listen?: string;
  /** The URL of the node for others, if it differs from `listen`. */
  readonly advertise?: string;
  /** Its id; `n1` if not given. */
  readonly id?: string;
  /** The URLs of all members of a new cluster, by their ids, including this node. */
  readonly members?: Readonly<Record<string, string>>;
  /** The secret that all members share, of at least 16 characters. */
  readonly secret?: string;
  /** The token of this program's own requests, if the cluster requires one. */
  readonly token?: string;
  /** Further settings, by the flags of `raftkv serve`: `{ "heartbeat-ms": 50 }`. */
  readonly settings?: Readonly<Record<string, string | number>>;
  /**
   * The time limit of a request in milliseconds; if not given, 10,000, or 5,000 for a state
   * machine.
   */
  readonly timeoutMs?: number;
  /** Called with the events of the node, such as elections and lost connections. */
  readonly onEvent?: (event: NodeEvent) => void;
}

/** The key-value store of a node in this process. Closing it closes the node. */
export interface EmbeddedKv extends Kv {
  /** The node itself. */
  readonly node: RunningNode;
}

/** Options of {@linkcode Opener.openKv}. */
export interface EmbeddedDenoKvOptions extends OpenOptions {
  /** The name of the database; `default` if not given. */
  readonly database?: string;
}

/** A Deno KV database of a node in this process. Closing the last one closes the node. */
export interface EmbeddedDenoKv extends DenoKv {
  /** The node itself. */
  readonly node: RunningNode;
}

/** The type of {@linkcode RaftKV}. */
export interface Opener<Store = EmbeddedKv> {
  /**
   * Starts a node of the key-value store and resolves when it accepts requests. These wait if an
   * election is still in progress.
   *
   * @throws {ConfigError} if an option is wrong, or two contradict each other
   * @throws {PortTakenError} if another program uses the port
   * @throws {DirectoryInUseError} if another process or store uses the directory
   * @throws {IdentityMismatchError} if the directory belongs to another node
   * @throws {CorruptLogError} if the directory is damaged
   */
  open(options?: OpenOptions): Promise<Store>;

  /**
   * Starts a node of the key-value store, and returns a database with the interface of `Deno.Kv`.
   * Databases of one process with the same `directory` and node options share the node, which stops
   * when the last of them is closed.
   *
   * @throws {TypeError} if the name of the database is not valid
   * @throws the same errors as {@linkcode Opener.open}
   */
  openKv(options?: EmbeddedDenoKvOptions): Promise<EmbeddedDenoKv>;

  /**
   * Starts a node of a custom state machine. All members of a cluster must run the same one.
   * {@linkcode defineStateMachine} has an example.
   *
   * @throws the same errors as {@linkcode Opener.open}
   */
  openMachine<State, Command, Result, Query, Answer>(
    defined: DefinedStateMachine<State, Command, Result, Query, Answer>,
    options?: OpenOptions,
  ): Promise<ReplicatedStateMachine<Command, Result, Query, Answer>>;
}

/**
 * Opens nodes in this process.
 *
 * ```ts
 * import { RaftKV } from "@raftkv/embed";
 *
 * await using kv = await RaftKV.open({ settings: { "heartbeat-ms": 50 } });
 * await kv.put("name", "RaftKV");
 * ```
 */
export const RaftKV: Opener<EmbeddedKv & Client> = {
  async open(options: OpenOptions = {}): Promise<EmbeddedKv & Client> {
    return await withNode({ ...options, isShared: false }, connect);
  },

  async openKv({ database = "default", ...options } = {}): Promise<EmbeddedDenoKv> {
    checkDatabaseName(database);
    return await withNode(
      { ...options, isShared: true },
      (connection) => openKv({ ...connection, database }),
    );
  },

  async openMachine<State, Command, Result, Query, Answer>(
    defined: DefinedStateMachine<State, Command, Result, Query, Answer>,
    options: OpenOptions = {},
  ): Promise<ReplicatedStateMachine<Command, Result, Query, Answer>> {
    const start = startOptionsOf(options);
    return await openMachine(defined, configOf(options), {
      ...start,
      timeoutMs: options.timeoutMs,
    });
  },
};

/** Opens a client that uses a node until it is closed. */
async function withNode<Store extends object>(
  options: OpenOptions & { readonly isShared: boolean },
  open: (connection: ConnectOptions) => Store | Promise<Store>,
): Promise<Store & { readonly node: RunningNode }> {
  const { timeoutMs } = options;
  const config = configOf(options);
  const { node, release } = await useNode(config, {
    start: (onEvent) => startNode(config, startOptionsOf({ ...options, onEvent })),
    onEvent: options.onEvent,
    isShared: options.isShared,
  });
  const fetch = (url: string, init: RequestInit) => node.fetch(new Request(url, init));
  try {
    const client = await open({
      endpoints: [node.url],
      discover: false,
      token: options.token,
      fetch,
      fetchOnce: fetch,
      onClose: release,
      ...timeoutMs === undefined ? {} : { timeoutMs },
    });
    return Object.assign(client, { node });
  } catch (error) {
    await release();
    throw error;
  }
}

function startOptionsOf({ listen, members, onEvent }: OpenOptions): StartOptions {
  const isAlone = listen === undefined && members === undefined;
  return { opensPort: !isAlone, ...onEvent === undefined ? {} : { onEvent } };
}

function configOf({ directory = MEMORY, listen, advertise, id, members, ...rest }: OpenOptions) {
  const { secret, settings = {} } = rest;
  const cluster = members === undefined
    ? undefined
    : Object.entries(members).map(([member, url]) => `${member}=${url}`).join(",");
  const others = Object.entries(settings).map(([name, value]) => [name, `${value}`]);
  return loadNodeConfig({
    flags: { ...Object.fromEntries(others), data: directory, listen, advertise, id, cluster },
    // There is no flag for the secret.
    env: { RAFTKV_SECRET: secret },
    file: null,
  });
}
