// Opens nodes in this process.

import { asyncMethods, refuseSurplus } from "@raftkv/core/api";
import {
  ConfigError,
  type RunningNode,
  startEmbeddedNode,
  type StartOptions,
  type StoreNode,
} from "@raftkv/server";
import {
  connect,
  type ConnectedClient,
  type ConnectOptions,
  type Kv,
  type TokenSource,
} from "@raftkv/client";
import { checkDatabaseName } from "@raftkv/client/kv-connect";
import { type DenoKv, openKv } from "@raftkv/denokv";
import { DefaultWarnings } from "./default_warnings.ts";
import type { DefinedStateMachine } from "./define_state_machine.ts";
import { describingEvents } from "./described_events.ts";
import { openMachine, type ReplicatedStateMachine } from "./open_machine.ts";
import type { OpenOptions } from "./options.ts";
import { OwnNode } from "./in_process_transport.ts";
import { type EmbeddedNodeSetup, nodeSetupFromOptions } from "./read_options.ts";
import { DIRECTORY_IN_USE_ADVICE, rethrowerWithInUseAdvice } from "./directory_in_use.ts";
import { acquireSharedNode, type OnEvent } from "./shared_nodes.ts";
import { withMissingPermission } from "./error_messages.ts";

/**
 * The key-value store of a node in this process. Closing it closes the node. If the node ends by
 * itself, each request fails with the code `stopping` and the cause.
 */
export interface EmbeddedKv extends Kv {
  /** The embedded node that serves this store. */
  readonly node: RunningNode;
}

/** Options of {@linkcode Opener.openKv}. */
export interface EmbeddedDenoKvOptions<Token extends TokenSource = string>
  extends OpenOptions<Token> {
  /** The name of the database; `default` if not given. */
  readonly database?: string;
}

/** A Deno KV database of a node in this process. Closing the last one closes the node. */
export interface EmbeddedDenoKv extends DenoKv {
  /** The embedded node that serves this database. */
  readonly node: RunningNode;
}

/** The type of {@linkcode RaftKV}: the functions that open a node in this process. */
export interface Opener<Store = EmbeddedKv, Token extends TokenSource = string> {
  /**
   * Starts a node of the key-value store and resolves when it accepts requests. Requests wait if an
   * election is still in progress.
   *
   * @throws {TypeError} if the options are not an object
   * @throws {ConfigError} if `directory` is missing, an option is unknown or wrong, or two contradict
   *   each other; or if a lone store has `token`, and listens without authentication
   * @throws {PortTakenError} if another program uses the port
   * @throws {DirectoryInUseError} if another process or store uses the directory
   * @throws {IdentityMismatchError} if the directory belongs to another node
   * @throws {CorruptLogError} if the directory is corrupt
   * @throws {DirectoryUnusableError} if the directory cannot be made, read or written
   * @throws {UnsupportedFormatError} if a later release wrote the directory
   * @throws {StorageFullError} if the disk is too full to open the log
   * @throws {NoSpaceError} if the disk is too full for another file of the directory
   * @throws {JoinRefusedError} if the cluster refuses to add the node
   * @throws {NotAMemberError} if the node no longer belongs to its cluster
   * @throws {RunsTwiceError} if another process runs on a copy of the directory
   */
  open(options: OpenOptions<Token>): Promise<Store>;

  /**
   * Starts a node of the key-value store, and returns a database with the interface of `Deno.Kv`.
   * Databases of one process with the same `directory` and node options share the node, which stops
   * when the last of them is closed.
   *
   * @throws {TypeError} if the name of the database is not valid
   * @throws the same errors as {@linkcode Opener.open}
   */
  openKv(options: EmbeddedDenoKvOptions<Token>): Promise<EmbeddedDenoKv>;

  /**
   * Starts a node of a custom state machine. All members of a cluster must run the same one.
   * {@linkcode defineStateMachine} has an example.
   *
   * @throws {MachineVersionError} if the directory has a version that the machine does not declare
   * @throws the same errors as {@linkcode Opener.open}
   */
  openMachine<State, Command, Result, Query, Answer>(
    defined: DefinedStateMachine<State, Command, Result, Query, Answer>,
    options: OpenOptions<Token>,
  ): Promise<ReplicatedStateMachine<Command, Result, Query, Answer>>;
}

/**
 * Opens nodes in this process.
 *
 * ```ts
 * import { RaftKV } from "@raftkv/embed";
 *
 * await using kv = await RaftKV.open({ directory: ":memory:", quotaBytes: "64MiB" });
 * await kv.put("name", "RaftKV");
 * ```
 */
export const RaftKV: Opener<EmbeddedKv & ConnectedClient, TokenSource> = {
  async open(options: OpenOptions<TokenSource>): Promise<EmbeddedKv & ConnectedClient> {
    return await openClientOnEmbeddedNode(nodeSetupFromOptions(options), connect, {
      ...options,
      isShared: false,
    });
  },

  async openKv(options: EmbeddedDenoKvOptions<TokenSource>): Promise<EmbeddedDenoKv> {
    const setup = nodeSetupFromOptions(options, ["database"]);
    const database = "database" in options ? options.database! : "default";
    checkDatabaseName(database);
    const open = (connection: ConnectOptions<TokenSource>) => openKv({ ...connection, database });
    return await openClientOnEmbeddedNode(setup, open, { ...options, isShared: true });
  },

  async openMachine<State, Command, Result, Query, Answer>(
    defined: DefinedStateMachine<State, Command, Result, Query, Answer>,
    options: OpenOptions<TokenSource>,
  ): Promise<ReplicatedStateMachine<Command, Result, Query, Answer>> {
    const setup = nodeSetupFromOptions(options);
    const { timeoutMs, onEvent } = options;
    return await startNodeWithEventReporting(
      (start) => openMachine(defined, setup.config, { ...start, timeoutMs }),
      { ...setup, listeners: () => onEvent ? [onEvent] : [] },
    ).catch(rethrowerWithInUseAdvice("Let one program own it and serve the others"));
  },
};

refuseSurplus(RaftKV, { ...asyncMethods(1, "open", "openKv"), ...asyncMethods(2, "openMachine") });

/** Starts or shares a node, and opens a client on it. Closing the client releases the node. */
async function openClientOnEmbeddedNode<Store extends object>(
  setup: EmbeddedNodeSetup,
  open: (connection: ConnectOptions<TokenSource>) => Store | Promise<Store>,
  options: OpenOptions<TokenSource> & { readonly isShared: boolean },
): Promise<Store & { readonly node: RunningNode }> {
  const { config } = setup;
  const { token = config.rootToken, timeoutMs, onError } = options;
  const { node, release } = await acquireSharedNode(config, {
    start: (listeners) =>
      startNodeWithEventReporting((start) => startEmbeddedNode(config, start), {
        ...setup,
        listeners,
      }),
    onEvent: options.onEvent,
    isShared: options.isShared,
  }).catch(rethrowerWithInUseAdvice(DIRECTORY_IN_USE_ADVICE));
  try {
    if (options.token !== undefined && setup.opensPort) refuseTokenOfOpenLoneStore(node);
    const client = await open({
      endpoints: [node.url],
      discover: false,
      token,
      ...new OwnNode(node).clientOptions(),
      onClose: release,
      ...onError === undefined ? {} : { onError },
      ...timeoutMs === undefined ? {} : { timeoutMs },
    });
    return Object.assign(client, { node });
  } catch (error) {
    await release();
    throw error;
  }
}

/**
 * A program that gives `token` in place of `rootToken` believes that its port is protected. Only a
 * started node knows whether its store has authentication. The members of a cluster are exempt,
 * because they get their tokens before authentication is enabled.
 */
function refuseTokenOfOpenLoneStore({ nodeId, service }: StoreNode): void {
  const { members } = service.membership().configuration;
  const isAlone = members.length === 1 && members[0]!.id === nodeId;
  if (!isAlone || !service.guard.isOpen) return;
  const source = "token";
  throw new ConfigError(
    source,
    "It is only sent with this program's calls, and the port would admit anyone: " +
      "Set `rootToken` to require a token, or leave `token` out",
  );
}

/** Starts a node. Problems are printed on the console while there is no `onEvent` listener. */
async function startNodeWithEventReporting<Started>(
  start: (options: StartOptions) => Promise<Started>,
  { config, opensPort, listeners }: EmbeddedNodeSetup & {
    readonly listeners: () => readonly OnEvent[];
  },
): Promise<Started> {
  const warnings = new DefaultWarnings(config);
  const report = describingEvents(config, (event) => {
    const [warning, present] = [warnings.of(event), listeners()];
    if (warning !== null && present.length === 0) warnWithoutThrowing(warning);
    for (const onEvent of present) onEvent(event);
  });
  try {
    return await start({ opensPort, onEvent: report });
  } catch (error) {
    throw withMissingPermission(error);
  }
}

function warnWithoutThrowing(text: string): void {
  try {
    console.warn(text);
  } catch {
    // Test setups often make `console.warn` throw. The error would end the node that reports the event.
  }
}
