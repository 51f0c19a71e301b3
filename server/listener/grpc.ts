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

/**
 * The status with which a failed gRPC call ends. Clients recognize etcd's errors by their exact
 * message.
 */
export class GrpcError extends Error {
  override readonly name = "GrpcError";
  readonly code: StatusCode;

  constructor(code: StatusCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** The HTTP/2 stream of one gRPC call, as its handler sees it. */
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
  /**
   * Resolves when the connection's earlier writes have been decoded, or when the call ends. It is
   * null unless the call was queued by `keepOrder`.
   */
  readonly readyToDecode: Promise<void> | null;

  /**
   * Queues the call behind the earlier writes of its connection as soon as its request has fully
   * arrived, so that writes are decoded in order.
   */
  keepOrder(): void;

  /**
   * Reports that the request is decoded, so that the connection's next write may be. Ending the
   * call does that, too.
   */
  onDecoded(): void;

  /**
   * Returns the next message, or null after the last. The client may send only a little ahead.
   *
   * @param admit Decides whether to read a large message. It must limit the size, by throwing.
   * @throws {GrpcError} if the message is malformed, or the stream has ended
   */
  receive(admit: (sizeBytes: number) => Promise<void>): Promise<Uint8Array | null>;

  /**
   * Sends bytes of the response. The caller adds the prefix of each message. Returns null if flow
   * control let all bytes out, and else a promise to await before the next `send`.
   */
  send(bytes: Uint8Array): Promise<void> | null;

  /** Ends the call, with the status OK if there is no failure. Further calls do nothing. */
  end(failure: GrpcError | null): void;

  /**
   * Aborts a call in the middle of a response message. If the client has stalled the whole
   * connection, it closes that connection.
   */
  evict(failure: GrpcError): void;
}

/**
 * Handles a gRPC call. The promise resolves when the call has ended, or when all that is left is a
 * long wait, since a connection runs only a limited number of handlers at a time.
 */
export type GrpcHandler = (stream: GrpcStream) => Promise<void>;

/** The size of a message's prefix: a flag for compression, and the length in 32 bits, big-endian. */
export const MESSAGE_PREFIX_BYTES = 5;

/**
 * Whether the headers begin a gRPC call. Web pages make no gRPC calls, so a request with `Origin`
 * is treated as ordinary HTTP, and gets its checks.
 */
export function isGrpc(headers: ReadonlyMap<string, string>): boolean {
  const type = headers.get("content-type");
  return type !== undefined && /^application\/grpc(?:$|[+;])/.test(type) &&
    headers.get(":method") === "POST" && !headers.has("origin");
}

/**
 * Ends a gRPC call with a failure, and returns the resolved promise that a `GrpcHandler` must return.
 */
export function refuseCall(stream: GrpcStream, failure: GrpcError): Promise<void> {
  stream.end(failure);
  return Promise.resolve();
}
