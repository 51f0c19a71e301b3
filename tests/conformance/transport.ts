// The interface between the checks and the adapters of the transports.

import type { RunningNode } from "@raftkv/server";
import type { OpenOptions } from "@raftkv/embed";
import type { TokenSource } from "@raftkv/client";
import type { DenoKv } from "@raftkv/denokv";

/** The guarantees that do not hold on every transport. */
export type OptionalGuarantee = "exactlyOnce" | "writeOrder" | "joinsTrace" | "separatesTraces";

/** The calls that every API has. A key has the form `folder/name`. A refusal has a native error `code`. */
export interface Client {
  /** Reads linearizably. Returns null if the key is missing. */
  get(key: string): Promise<string | null>;
  put(key: string, value: string): Promise<void>;
  delete(key: string): Promise<void>;
  /** The handle itself, on a transport of Deno KV. */
  readonly database?: DenoKv;
}

/** The name of a call of a {@linkcode Client}. */
export type Call = "get" | "put" | "delete";

/** A node, and a client that reaches it by one transport. */
export interface Opened {
  readonly node: RunningNode;
  readonly client: Client;
  /** The faults and observations of the client's connection. */
  readonly wire: Wire;
}

/** The state that an adapter shares with the checks. */
export interface Wire {
  /** Whether the response to the next write is lost. The adapter resets it when it drops one. */
  losesResponse: boolean;
  /** The number of reads and writes that an embedded client has passed to the node's Hono app. */
  honoCalls: number;
}

/** The method and the route by which a node logs and counts a request, such as `WebSocket put`. */
export type Route = `${string} ${string}`;

/** The path of a call through the node. */
export interface Path {
  /** The routes that count it, in order. */
  readonly routes: readonly Route[];
}

/** One way in which a request reaches the store. */
export interface Transport {
  /** Its name in the tests and in docs/guarantees.md. */
  readonly name: string;
  readonly isInProcess: boolean;
  /** The reason for each guarantee that does not apply. */
  readonly exceptions: Readonly<Partial<Record<OptionalGuarantee, string>>>;
  /** The limits in bytes. They may include a few bytes of encoding. */
  readonly limits: { readonly keyBytesMax: number; readonly valueBytesMax: number };
  /** Sizes of values above `SIZES` at which only this transport takes another path. */
  readonly furtherSizes?: readonly number[];
  /** Whether its client sends a second copy of a call that is slow, as on a busy machine. */
  readonly mayHedge?: boolean;
  /** Returns the key under which the native API finds a key of the client. */
  storedKeyOf(key: string): string;
  /** Returns the path that a call must take with a value of this size. */
  pathOf(call: Call, valueBytes: number): Path;
  /** Starts a node and a client, and adds both to `owned`. The client uses the token of the options. */
  open(options: NodeOptions, owned: AsyncDisposableStack): Promise<Opened>;
}

/** The options of a node, and of its client. */
export type NodeOptions = OpenOptions<TokenSource> & { readonly token: () => string };

/** Far longer than any call takes. */
export const TIMEOUT_MS = 600_000;
