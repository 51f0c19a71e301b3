// The options of an embedded node. Each setting of `NODE_SETTINGS` has one; a test compares the two.

import type { TokenSource } from "@raftkv/client";
import type { LogLevel, NodeEvent, TlsMode } from "@raftkv/server";

/** An event of an embedded node, with the level and the sentence of its line in a node's log. */
export type EmbeddedNodeEvent = NodeEvent & {
  /** The level at which `raftkv serve` logs the event. */
  readonly level: LogLevel;
  /** The event in words, on one line. */
  readonly message: string;
};

/**
 * Options of {@linkcode Opener.open}, {@linkcode Opener.openKv} and {@linkcode Opener.openMachine}.
 * The node reads no environment variable. An unknown option is a `ConfigError`, also in `settings`.
 */
export interface OpenOptions<Token extends TokenSource = string> {
  /**
   * The data directory, such as `./data`. With `:memory:`, as for a test, the store begins empty and
   * its data is lost when the node is closed.
   */
  readonly directory: string;
  /**
   * The address to listen on, such as `127.0.0.1:8001`. If not given, a node without `members` opens
   * no port.
   */
  readonly listen?: string;
  /** The URL of the node for others, if it differs from `listen`. */
  readonly advertise?: string;
  /** The id of the node; `n1` if not given. A node that joins gets its id from the cluster. */
  readonly id?: string;

  /**
   * The URLs of all members of a new cluster, by their ids, including this node. To add a node to a
   * store that has data, use `join`.
   */
  readonly members?: Readonly<Record<string, string>>;
  /** URLs of members of a running cluster. A node with an empty directory asks them to add it. */
  readonly join?: readonly string[];
  /** With `join`: the id of the member whose place the node takes. */
  readonly replaces?: string;
  /** Whether a member that has lost its directory rejoins its cluster; false if not given. */
  readonly heal?: boolean;

  /**
   * The secret that all members share, of at least 16 characters. A node that other machines can
   * reach needs it, and derives its certificate from it if it has at least 32.
   */
  readonly secret?: string;
  /**
   * The path of a file with the secret, in place of `secret`. The node reloads the file when it
   * changes.
   */
  readonly secretFile?: string;
  /**
   * A token with all rights, of 16 to 255 ASCII characters without spaces. A node that has one
   * gives no access to its data without a token. An explicit `undefined` is an error, so that an
   * unset variable cannot leave the store open.
   */
  readonly rootToken?: string;
  /**
   * The path of a file with the root token, in place of `rootToken`. The node reloads the file when
   * it changes. The program then needs a `token` of its own.
   */
  readonly rootTokenFile?: string;
  /**
   * Lets a node that listens beyond loopback serve without tokens. While authentication is off, the
   * node responds only under its own host names and these: `["localhost"]` adds none, and `["*"]`
   * allows all. It has no effect on a node with a root token.
   */
  readonly allowUnauthenticated?: readonly string[];
  /**
   * Whether your app checks the callers of `node.app` and `node.handler()`; false if not given. Without
   * it, a store can be mounted only with authentication. It has no effect on the node's own port.
   */
  readonly appProtectsApi?: boolean;
  /** The token of this program's own requests, or a function that returns it; `rootToken` if not given. */
  readonly token?: Token;
  /** Called with the reason why a call of this program waits, as `onError` of `connect` is. */
  readonly onError?: (error: Error) => void;

  /**
   * The connections that the node serves, apart from health probes. `required`: only TLS. `mutual`:
   * only TLS with a client certificate. `optional`: also connections without TLS. `off`: no TLS, which
   * is the default only on loopback without certificate files.
   */
  readonly tlsMode?: TlsMode;
  /** Further hosts for the certificate that the node derives from its secret, such as a load balancer's. */
  readonly tlsHosts?: readonly string[];
  /**
   * The path of the node's certificate in PEM, instead of a derived one. The node reloads the file when
   * it changes.
   */
  readonly tlsCert?: string;
  /** The path of the certificate's private key, in PEM. */
  readonly tlsKey?: string;
  /** The path of the CA certificates with which the node verifies peers and clients. */
  readonly tlsCa?: string;
  /** Origins of web pages that may use the node, such as `https://app.example.com`; `*` for all. */
  readonly corsOrigin?: readonly string[];

  /** The interval of the leader's heartbeats in milliseconds; 100 if not given. */
  readonly heartbeatMs?: number;
  /**
   * The shortest time without a leader before an election, in milliseconds; at least three heartbeats.
   * By default it is adaptive, and at most 1,000. If either timeout is given, a follower always waits
   * for it.
   */
  readonly electionTimeoutMsMin?: number;
  /** The longest time without a leader before an election, in milliseconds; by default at most 2,000. */
  readonly electionTimeoutMsMax?: number;
  /** The largest drift of clocks within an election timeout, in milliseconds. It turns lease reads on. */
  readonly leaseDriftMs?: number;

  /** The directory of scheduled backups, outside `directory`. If not given, the node writes none. */
  readonly backupDir?: string;
  /** An S3-compatible bucket for backups, as `s3://BUCKET/PREFIX`. It needs a key and credentials. */
  readonly backupUrl?: string;
  /** The URL of the bucket's provider, such as `https://s3.example.com`; that of AWS if not given. */
  readonly backupEndpoint?: string;
  /** The region of the bucket; `us-east-1` if not given. */
  readonly backupRegion?: string;
  /**
   * The key that encrypts everything in the bucket, of at least 32 characters. Further lines hold
   * earlier keys, which only decrypt.
   */
  readonly backupKey?: string;
  /** The path of a file in place of `backupKey`. The node reads it for each request. */
  readonly backupKeyFile?: string;
  /** The id of the access key for the bucket. */
  readonly backupAccessKeyId?: string;
  /** The path of a file in place of `backupAccessKeyId`. The node reads it for each request. */
  readonly backupAccessKeyIdFile?: string;
  /** The secret of the access key for the bucket. */
  readonly backupSecretAccessKey?: string;
  /** The path of a file in place of `backupSecretAccessKey`. The node reads it for each request. */
  readonly backupSecretAccessKeyFile?: string;
  /** The session token of a temporary access key. */
  readonly backupSessionToken?: string;
  /** The path of a file in place of `backupSessionToken`. The node reads it for each request. */
  readonly backupSessionTokenFile?: string;
  /**
   * The backup to restore: `STORE` or `STORE@TIMESTAMP` from `backupDir` or `backupUrl`, or the path
   * of a file. Give all members the same. A value restores only once.
   */
  readonly restore?: string;
  /** The time between two backups in milliseconds, from a second to 30 days; an hour if not given. */
  readonly backupIntervalMs?: number;
  /** The number of backups to keep; 24 if not given. */
  readonly backupKeep?: number;

  /** The memory that the node may use, in bytes or as `"2GiB"`; that of its cgroup or machine if not given. */
  readonly memoryBytes?: number | `${number}${"KiB" | "MiB" | "GiB" | "TiB"}`;
  /** The size at which the store refuses to grow, in bytes or as `"64MiB"`; derived from memory if not given. */
  readonly quotaBytes?: number | `${number}${"KiB" | "MiB" | "GiB" | "TiB"}`;
  /** The age at which the leader compacts history, in milliseconds; an hour if not given. */
  readonly historyMsMax?: number;
  /** The number of revisions that the history keeps; 100,000 if not given. */
  readonly historyRevisionsMax?: number;
  /** The memory that the history may take, in bytes or as `"64MiB"`; 256 MiB if not given. */
  readonly historyBytesMax?: number | `${number}${"KiB" | "MiB" | "GiB" | "TiB"}`;
  /**
   * Roughly the bytes of log between two snapshots; a large state waits longer. If not given, 64
   * MiB, or less with a small quota. `settings` takes units.
   */
  readonly snapshotLogBytesMin?: number;
  /**
   * The highest cluster version that this node lets the cluster upgrade to; by default the newest
   * that its release supports.
   */
  readonly clusterVersionMax?: number;

  /** The most connections at a time; 10,000 if not given. */
  readonly connectionsMax?: number;
  /** The most bytes of request line and headers; 65,536 if not given. `settings` takes units. */
  readonly headerBytesMax?: number;
  /** The time limit for a TLS handshake, and for a request's headers, in milliseconds; 10,000 if not given. */
  readonly headersMsMax?: number;
  /** The time limit for receiving a request, in milliseconds; 60,000 if not given. */
  readonly requestMsMax?: number;
  /** The time limit for sending a response or a part of a stream, in milliseconds; 60,000 if not given. */
  readonly answerMsMax?: number;
  /** The time until the node closes an idle connection, in milliseconds; 60,000 if not given. */
  readonly idleMsMax?: number;
  /** The time that a stopping node waits for requests, in milliseconds; 5,000 if not given. */
  readonly closeMsMax?: number;

  /** The most operations in a branch of a transaction of etcd's API, up to 1,024; 128 if not given. */
  readonly etcdTxnOpsMax?: number;
  /** The largest request of etcd's API, in bytes or as `"3MiB"`, up to 4 MB; 1.5 MiB if not given. */
  readonly etcdRequestBytesMax?: number | `${number}${"KiB" | "MiB"}`;
  /** Whether etcd clients may list the members without a token; false if not given. */
  readonly etcdOpenMemberList?: boolean;
  /**
   * Whether idle watches of etcd's API get progress responses even if they did not ask for them;
   * false if not given.
   */
  readonly etcdUnaskedProgress?: boolean;

  /**
   * The time limit of this program's own requests in milliseconds; if not given, 10,000, or 5,000 for
   * a state machine.
   */
  readonly timeoutMs?: number;
  /**
   * Called with the events of the node, such as elections and lost connections. If not given, the node
   * warns on standard error of a missing majority, a nearly full store or disk, a failed backup,
   * corrupt data, members whose contents differ, internal errors and its own failure. If the function
   * throws, the node fails with that error.
   */
  readonly onEvent?: (event: EmbeddedNodeEvent) => void;
  /**
   * With `debug`, `onEvent` also receives an event for each request to a key-value store; `info` if
   * not given.
   */
  readonly logLevel?: LogLevel;
  /**
   * Settings as a configuration file has them, `{ heartbeatMs: 50 }`, or by their flags,
   * `{ "heartbeat-ms": 50 }`. A setting that is also given as an option must have the same value.
   */
  readonly settings?: {
    readonly [Name in SettingName | FlagNameOf<SettingName>]?:
      | string
      | number
      | boolean
      | readonly string[];
  };
}

/**
 * The names of the settings in camel case.
 *
 * @internal
 */
type SettingName =
  | Exclude<keyof OpenOptions, "token" | "timeoutMs" | "onError" | "onEvent" | "settings">
  | "data"
  | "cluster";

/**
 * Turns `heartbeatMs` into `heartbeat-ms`.
 *
 * @internal
 */
type FlagNameOf<Name extends string> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${FlagNameOf<Rest>}`
  : "";
