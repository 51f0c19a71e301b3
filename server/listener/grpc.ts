// Calls of gRPC as the listener reads and writes them: messages of bytes, and a status at the end.

import type { Client } from "./message.ts";

/** The status codes of gRPC. */
export const STATUS = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

/** One of {@linkcode STATUS}. */
export type StatusCode = typeof STATUS[keyof typeof STATUS];

/** The end of a call that has failed. Clients recognize etcd's errors by their exact message. */
export class GrpcError extends Error {
  override readonly name = "GrpcError";
  readonly code: StatusCode;

  constructor(code: StatusCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** The stream of one call. */
export interface GrpcStream extends Client {
  /** The service and the method, as in `/etcdserverpb.KV/Put`. */
  readonly path: string;
  /** The metadata, by names in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  /** The URL that the client has called. */
  readonly url: string;
  /** The reason for which the stream takes no more messages; null while it does. */
  readonly failure: GrpcError | null;
  /** Called when the stream has ended, for whatever reason. */
  onEnded: ((reason: GrpcError) => void) | null;
  /** Resolves when the earlier writes of the connection are decoded, or the call ends; null without an order. */
  readonly readyToDecode: Promise<void> | null;

  /** Puts the call behind the earlier writes of its connection, as soon as its request has arrived whole. */
  keepOrder(): void;

  /** Lets the next write of the connection be decoded. The end of the call does that, too. */
  onDecoded(): void;

  /**
   * Returns the next message, or null after the last. The client may send only a little ahead.
   *
   * @param admit Decides whether to read a large message. It must limit the size, by throwing.
   * @throws {GrpcError} if the message is malformed, or the stream has ended
   */
  receive(admit: (sizeBytes: number) => Promise<void>): Promise<Uint8Array | null>;

  /**
   * Sends a part of the messages, each of which has its prefix. Returns null if the client had room for it,
   * and else a promise that the next part must wait for.
   */
  send(bytes: Uint8Array): Promise<void> | null;

  /** Ends the call, with the status OK if there is no failure. Further calls do nothing. */
  end(failure: GrpcError | null): void;

  /** Ends a call in the middle of a message, with its connection if the client takes nothing on that. */
  evict(failure: GrpcError): void;
}

/** Handles a call. It ends when the call has ended, or only waits: a connection has few handlers. */
export type GrpcHandler = (stream: GrpcStream) => Promise<void>;

/** The size of a message's prefix: a flag for compression, and the length in 32 bits, big-endian. */
export const PREFIX_BYTES = 5;

/** Whether a request begins a call. No web page makes one: its request gets the checks of HTTP. */
export function isGrpc(headers: ReadonlyMap<string, string>): boolean {
  const type = headers.get("content-type");
  return type !== undefined && /^application\/grpc(?:$|[+;])/.test(type) &&
    headers.get(":method") === "POST" && !headers.has("origin");
}

/** Handles a call by ending it. */
export function refuseCall(stream: GrpcStream, failure: GrpcError): Promise<void> {
  stream.end(failure);
  return Promise.resolve();
}
