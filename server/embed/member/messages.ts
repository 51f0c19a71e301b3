// The messages between the app's thread and the member's thread. Both threads load this file.

import type { NodeEvent } from "@raftkv/server";
import type { OpenOptions } from "../options.ts";

/** The request to start the node. */
export interface StartRequest {
  readonly kind: "start";
  readonly options: Partial<OpenOptions>;
  /** The values of the `RAFTKV_*` environment variables; null if the app has not passed `env`. */
  readonly variables: Readonly<Record<string, string | undefined>> | null;
  readonly hasClientCertificate: boolean;
  /**
   * Whether the app has an `onEvent` callback. If not, the member sends it log lines to print
   * instead.
   */
  readonly takesEvents: boolean;
}

/** A message to the member's thread. */
export type MessageToWorker =
  | StartRequest
  | { readonly kind: "check_ready"; readonly id: number }
  | { readonly kind: "close" };

/** The message that the member has started, with what the app needs to connect to it. */
export interface MemberStartedMessage {
  readonly kind: "started";
  readonly nodeId: string;
  /** The URL under which the other members reach this member. */
  readonly url: string;
  /** The URL to which the app's client connects. */
  readonly endpoint: string;
  /** The CA certificates in PEM, if the node has any. */
  readonly ca: string | undefined;
  /** The root token, or the file that contains it. */
  readonly rootToken: string | { readonly path: string; readonly source: string };
}

/** A message to the app's thread. */
export type MessageFromWorker =
  /**
   * The worker has loaded, and waits for a `start` request with the values of these environment
   * variables.
   */
  | { readonly kind: "loaded"; readonly variables: readonly string[] }
  | MemberStartedMessage
  /** An event of the node. Its `error` field, if any, is a `PackedError`. */
  | { readonly kind: "event"; readonly event: NodeEvent }
  | { readonly kind: "log"; readonly line: string }
  | { readonly kind: "ready"; readonly id: number; readonly isReady: boolean }
  /** The node has closed its files and its port, as the app has asked. */
  | { readonly kind: "closed" }
  /** The node could not start, or has ended by itself. */
  | { readonly kind: "failed"; readonly error: PackedError };

/** An error as plain data. A structured clone would lose its `name` and its other fields. */
export interface PackedError {
  readonly name: string;
  readonly message: string;
  readonly stack?: string | undefined;
  readonly cause?: PackedError;
}

/** Returns the name, message, stack and cause of an error, and its other fields that hold plain data. */
export function packError(thrown: unknown, causesMax = 4): PackedError {
  if (!(thrown instanceof Error)) return { name: "Error", message: String(thrown) };
  const { name, message, stack, cause } = thrown;
  const fields = Object.entries(thrown).filter(([key, value]) =>
    key !== "cause" && isCloneable(value)
  );
  const causes = cause === undefined || causesMax === 0
    ? {}
    : { cause: packError(cause, causesMax - 1) };
  return { ...Object.fromEntries(fields), name, message, stack, ...causes };
}

/**
 * Rebuilds an error that `packError` has sent from the member's thread. It has the same fields, but
 * not its original class unless that is `TypeError`, since the app's thread has not loaded the
 * server.
 */
export function unpackError({ message, stack, cause, ...fields }: PackedError): Error {
  const type = fields.name === "TypeError" ? TypeError : Error;
  const error = new type(message, cause && { cause: unpackError(cause) });
  if (stack !== undefined) error.stack = stack;
  return Object.assign(error, fields);
}

function isCloneable(value: unknown): boolean {
  try {
    structuredClone(value);
    return true;
  } catch {
    return false;
  }
}
