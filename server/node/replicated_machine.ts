// The seam between a node and the kind of state machine that it runs: what the node needs to know of
// the machine, and what it gives to the machine's API.

import type { Instant, Storage } from "@raftkv/core";
import type { HostJson } from "@raftkv/core/api";
import type { AuthReader } from "@raftkv/core/kv";
import type { Entry, StoredEntry } from "@raftkv/core/raft";
import type { Input, Replica, StateMachine, StateRestorer, WithView } from "@raftkv/core/replica";
import type { Credentials } from "../auth/credentials.ts";
import type { RestorableMachine } from "../backups/new_store.ts";
import type { ReplayMachine } from "../backups/replay.ts";
import type { NodeConfig } from "../config/config.ts";
import type { Origins } from "../config/origins.ts";
import type { ByteBudget } from "../flow/mod.ts";
import type { Clock, Host } from "../host/host.ts";
import type { Monitor } from "../monitor/monitor.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { NodeGauges } from "../service/reports/sources.ts";

/**
 * A state machine, and everything in which a node depends on its kind. There are two kinds: the
 * key-value store (store_api.ts) and the machine of a program (program_api.ts).
 */
export interface ReplicatedMachine<Result, Api = unknown> {
  /** The state machine in its initial state; the node restores a snapshot into it. */
  readonly machine: StateMachine<Result> & { readonly storeId: string | null };
  /** Creates the services and the API in front of the replica. */
  readonly createApi: (options: NodeServiceOptions<Result>) => Api;

  /**
   * Whether the first command in the recovered log shows that another kind of machine wrote it. If
   * there is a snapshot, the machine has restored it.
   */
  readonly isForeign: (command: Entry, log: { readonly hasSnapshot: boolean }) => boolean;
  /** Checks the entries after the restored snapshot, and rejects to refuse them. */
  readonly checkLog?: (batches: AsyncIterable<readonly StoredEntry[]>) => Promise<void>;
  /** Whether a starting node must know of a logged command before it has applied it. */
  readonly isNeededAtStart?: (payload: Uint8Array) => boolean;
  /** Returns the auth settings in the state. A machine without them always requires a token. */
  readonly auth?: () => AuthReader;
  /** Returns the cluster version that an entry sets; 0 if it sets none. */
  readonly versionSetBy: (entry: Entry) => number;
  /** Reads the time for the replica, which includes the timestamp of new entries. */
  readonly now: (clock: Clock) => Instant;

  /**
   * Whether the next release may apply the logged commands differently. A snapshot then never gives
   * way to the log: followers get it instead of older entries, and a stop waits for it.
   */
  readonly mayChange: boolean;
  /** Whether a command changes nothing that a client wrote, as the renewal of a lease. */
  readonly isQuiet: (payload: Uint8Array) => boolean;
  /** Returns a further machine in its initial state, for a restore. */
  readonly createScratch: (config: NodeConfig) => ReplayMachine & RestorableMachine;
  /** Encodes the current state for a backup, in slices. */
  readonly backupSlices: () => WithView<Iterable<Uint8Array>>;
  /** Returns a checker for the state in a backup. */
  readonly backupVerifier: () => StateRestorer;
  /** Hashes the contents in steps. Without it, members compare only commands and results. */
  readonly hashContents?: () => WithView<Iterator<unknown, string>>;

  /** Whether the log level `debug` reports each request. */
  readonly logsRequests: boolean;
  /** Returns the approximate size of a snapshot. */
  readonly stateBytes: () => number;
  /** Returns why the state cannot be saved, if it cannot. */
  readonly unsavedState?: () => HostJson["unsavedState"];
  /** The version in effect and the newest declared one, if the machine has versions of its own. */
  readonly versions?: { readonly version: number; readonly versionMax: number };
}

/** The dependencies that exist from the first step of a node's start, before its data is opened. */
export interface NodeResources {
  readonly host: Host;
  readonly config: NodeConfig;
  /** The memory for large requests and responses. */
  readonly budget: ByteBudget;
  readonly credentials: Credentials;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Dependencies of the service of a node. */
export interface NodeServiceOptions<Result> extends NodeResources {
  readonly clusterId: string;
  readonly replicated: ReplicatedMachine<Result>;
  readonly replica: Replica<Result>;
  /** The node's log and snapshots. `store.recovered` is valid only until the node runs. */
  readonly store: Storage;
  /** The recovered entries after the snapshot that are corrupt, or that `isNeededAtStart` selects. */
  readonly startEntries: readonly StoredEntry[];
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /** Reports an exception that no code expected. */
  readonly onInternalError: (thrown: unknown) => void;
  readonly origins: Origins;
  readonly monitor: Monitor;
  readonly nodeGauges: () => NodeGauges;
}
