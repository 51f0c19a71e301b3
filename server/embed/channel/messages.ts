// The private channel between an app and the node on another thread of its process. It is a
// `MessagePort`, which no proxy, certificate or address can redirect.
//
// It carries what an embedded store passes to its node by function calls: direct calls, and requests
// to the Hono app. Each has an id. The body of an HTTP response follows in chunks, for which the app
// grants credit, so an unread stream holds up no other. A transferred `ReadableStream` would not do,
// since its reads hang when its Worker ends.
//
// What can wait in the channel is bounded:
//
// - Reads (in the client) and HTTP requests (app_end.ts): by their number for each handle.
// - Writes: by the window of their client's session. So no write waits behind reads.
// - Results: the node delays reads while the app has too many unread bytes (node_end.ts).
// - Streams: by their credit.
//
// Renewals, cancellations and credit never wait.

import type { DirectRequest, DirectResponse } from "@raftkv/core/api";

interface RequestMessage {
  readonly id: number;
  /** The headers that describe the caller's trace. */
  readonly trace?: Readonly<Record<string, string>>;
}

/** A direct call. */
export interface CallMessage extends RequestMessage {
  readonly kind: "call";
  readonly request: DirectRequest;
  /** Its handle, whose writes keep their order. */
  readonly handle: number;
}

/** A request to the Hono app. */
export interface FetchMessage extends RequestMessage {
  readonly kind: "fetch";
  readonly url: string;
  readonly init: RequestInit;
}

/** A message from the app. */
export type MessageToNode =
  | CallMessage
  | FetchMessage
  /** Ends a stream. */
  | { readonly kind: "cancel"; readonly id: number }
  /** Lets the node send further chunks of a stream, until they cost this much. */
  | { readonly kind: "credit"; readonly id: number; readonly bytes: number }
  /** The app has received this many further bytes in results. */
  | { readonly kind: "received"; readonly bytes: number };

/** The response to a direct call. `from` is left out unless it has changed. */
export interface ResultMessage extends Partial<DirectResponse> {
  readonly kind: "result";
  readonly id: number;
}

/** A message from the node. Each call or request gets one `result`, `head` or `thrown`. */
export type MessageToApp =
  | ResultMessage
  | {
    readonly kind: "head";
    readonly id: number;
    readonly status: number;
    readonly headers: [name: string, value: string][];
    /** The credit with which the body begins; 0 if there is no body. */
    readonly windowBytes: number;
  }
  | { readonly kind: "chunk"; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: "end"; readonly id: number }
  /** A request cannot be sent, as with an invalid header, or the body of its response has failed. */
  | { readonly kind: "thrown"; readonly id: number; readonly reason: string };

/** Returns the credit that a chunk takes: its bytes, and about the memory of its object. */
export function costOfChunk({ length }: Uint8Array): number {
  return length + 256;
}

/** Returns the bytes of a result that count as unread until the app has received it. */
export function sizeOfResult({ json = "", message, entries }: Partial<DirectResponse>): number {
  if (entries === undefined) return message instanceof Uint8Array ? message.length : json.length;
  const { items = [entries] } = entries as { readonly items?: readonly object[] };
  return (items as readonly { readonly key: string; readonly value?: string }[])
    .reduce((sum, { key, value = "" }) => sum + key.length + value.length, 0);
}

/** Returns bytes that can be posted. A structured clone would copy the whole buffer of a view. */
export function withOwnBuffer(bytes: Uint8Array): Uint8Array {
  return bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
}

/** Below this size, a copy costs less than a transfer. */
const TRANSFERRED_BYTES_MIN = 16_384;

/**
 * Returns the buffers of large results, which the node has no further use for. Their copies would make
 * both threads collect garbage ten times a second.
 */
export function transferablesOf(messages: readonly MessageToApp[]): ArrayBuffer[] {
  return messages.flatMap((each) =>
    each.kind === "result" && each.message instanceof Uint8Array &&
      each.message.length >= TRANSFERRED_BYTES_MIN
      ? each.message.buffer as ArrayBuffer
      : []
  );
}
