// The methods of etcd's API, as gRPC and the JSON gateway call them.

import type { Caller, KvView } from "@raftkv/core/kv";
import type { Decoded, Encodable } from "./messages.ts";
import type { Method, MethodName, METHODS } from "./methods.ts";
import type { MessageName } from "./schema.ts";

/** The context of one call of an etcd method. */
export interface Call {
  readonly caller: Caller;
  /** Identifies the call's connection, if it has one. */
  readonly connection?: object | undefined;
  /** The time limit that the client has set, from the beginning of the call; null if it has set none. */
  readonly timeoutMs: number | null;
  /** Whether the client wants the call refused, or ended, while the node knows no leader. */
  readonly requiresLeader: boolean;
  /**
   * Aborts when the call ends: the client cancels it or leaves, its time is over, it requires a leader
   * and the node has long had none, or the node begins to stop. The reason is the `GrpcError` that the client
   * gets. It is created on first use.
   */
  readonly signal: AbortSignal;
  /** Whether the method has proposed a write. Its response may then neither wait nor be refused. */
  hasProposed?: boolean;
  /**
   * The view that the method reads, and from which its response is encoded. The server of a unary call
   * disposes of it, and a stream does so itself.
   */
  view?: KvView | undefined;
}

/** A method with one request and one response. */
type Unary<Request extends MessageName, Response extends MessageName> = (
  request: Decoded<Request>,
  call: Call,
) => Promise<Encodable<Response>>;

/**
 * A method with a stream of responses. The next one is pulled when the client is ready to receive it.
 */
type ServerStream<Request extends MessageName, Response extends MessageName> = (
  request: Decoded<Request>,
  call: Call,
) => AsyncIterable<Encodable<Response>>;

/**
 * A method with a stream in each direction. The client may send only as fast as the method pulls
 * requests. `requests` ends when the client has sent its last one, which does not end the call. If
 * the call is aborted, `requests` throws the reason of its signal.
 */
type Bidirectional<Request extends MessageName, Response extends MessageName> = (
  requests: AsyncIterable<Decoded<Request>>,
  call: Call,
) => AsyncIterable<Encodable<Response>>;

/**
 * The implementations of the methods in `methods.ts`. A method fails with a `GrpcError`, or with an
 * `ApiError`, which is translated to etcd's status and text. A large response is encoded over
 * several time slices, so it must not change after it is returned.
 */
export type EtcdService = { readonly [Name in MethodName]: MethodSignature<typeof METHODS[Name]> };

type MethodSignature<Row extends Method> = Row["kind"] extends "bidirectional"
  ? Bidirectional<Row["request"], Row["response"]>
  : Row["kind"] extends "serverStream" ? ServerStream<Row["request"], Row["response"]>
  : Unary<Row["request"], Row["response"]>;
