// The messages between the app's thread and the member's thread. An array is a batch of the channel
// that carries the app's calls.

import type { MessageToApp, MessageToNode } from "../channel/messages.ts";
import type { EmbeddedNodeEvent, OpenOptions } from "../options.ts";
import type { PackedError } from "./packed_errors.ts";

/** The request to start the node. */
export interface StartRequest {
  readonly kind: "start";
  readonly options: Partial<OpenOptions>;
  /** The values of the `RAFTKV_*` environment variables; null if the app has not passed `env`. */
  readonly variables: Readonly<Record<string, string | undefined>> | null;
  /**
   * Whether the app has an `onEvent` callback. If not, the member sends it log lines to print
   * instead.
   */
  readonly takesEvents: boolean;
}

/** A message to the member's thread. */
export type MessageToWorker =
  | readonly MessageToNode[]
  | StartRequest
  | { readonly kind: "close" };

/** The message that the member has started. */
export interface MemberStartedMessage {
  readonly kind: "started";
  readonly nodeId: string;
  /** The URL under which the other members reach this member. */
  readonly url: string;
  /** A token with all rights, which only this process knows. */
  readonly appToken: string;
}

/** A message to the app's thread. */
export type MessageFromWorker =
  | readonly MessageToApp[]
  /**
   * The worker has loaded, and waits for a `start` request with the values of these environment
   * variables.
   */
  | { readonly kind: "loaded"; readonly variables: readonly string[] }
  | MemberStartedMessage
  /** An event of the node. Its `error` field, if any, is a `PackedError`. */
  | { readonly kind: "event"; readonly event: EmbeddedNodeEvent }
  | { readonly kind: "log"; readonly line: string }
  /** The node has closed its files and its port, as the app has asked. */
  | { readonly kind: "closed" }
  /** The node could not start, or has ended by itself. */
  | { readonly kind: "failed"; readonly error: PackedError };
