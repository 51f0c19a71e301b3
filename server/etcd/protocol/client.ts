/**
 * A gRPC client with the few calls that copy one store into another.
 *
 * @module
 */

import { errorMessageOf } from "@raftkv/core/error-message";
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import { unescape } from "node:querystring";
import type { Duplex } from "node:stream";
import { concatBytes } from "@raftkv/core/bytes";
import { hostAndPortOf, isLoopbackUrl } from "@raftkv/core/api/address";
import { connectTcp, connectTls, hasTls, UnansweredLookupError } from "@raftkv/transport";
import { MESSAGE_PREFIX_BYTES } from "../../listener/grpc.ts";
import { messageTypeNamed } from "./message_type.ts";
import type { Decoded, Encodable } from "./messages.ts";
import { type MethodName, METHODS } from "./methods.ts";
import { decode, encodeInChunks } from "./protobuf.ts";
import { GrpcError, STATUS, type StatusCode } from "./status.ts";

/** A key of etcd with its value and lease. */
export interface EtcdPair {
  /** The bytes of the key. */
  readonly key: Uint8Array;
  /** The bytes of the value. */
  readonly value: Uint8Array;
  /** The revision at which the key was created. */
  readonly createRevision: number | bigint;
  /** The id of the key's lease, or 0 if it has none. */
  readonly lease: number | bigint;
}

/** One page of keys, in ascending order. */
export interface EtcdPage {
  /** The keys of the page, with their values. */
  readonly pairs: readonly EtcdPair[];
  /** The number of keys from the start of this page to the end of the store. */
  readonly count: number;
  /** The present revision of the store. */
  readonly revision: number;
}

/** The credentials and the limits of a client. */
interface EtcdClientOptions {
  /** A token of the store. */
  readonly token?: string | undefined;
  /** For TLS: the certificate authority to trust, and the client's certificate and key, all in PEM. */
  readonly tls?:
    | { readonly ca?: string | undefined; readonly cert?: string; readonly key?: string }
    | undefined;
  /** The timeout of each call, in milliseconds. Connecting has a timeout of the same length. */
  readonly timeoutMs: number;
  /** Aborts all calls of the client. */
  readonly signal: AbortSignal;
}

/** The maximum size of a response, which bounds the memory of one call. */
const RESPONSE_BYTES_MAX = 64 * 1_048_576;
const RESPONSE_TOO_LARGE_ERROR = new GrpcError(
  STATUS.resourceExhausted,
  "The response is larger than 64 MiB",
);
/** gRPC has no status for `tls_required`, so its message tells it, in every release. */
const TLS_REQUIRED_PREFIX = "This node requires TLS";
/**
 * A single zero byte. In etcd it is the smallest key, and as `range_end` it means that the range
 * has no end.
 */
const FIRST_KEY_OR_OPEN_RANGE_END = "\0";

/**
 * A gRPC client for one node of etcd or RaftKV. A failed call throws an error whose `code` is the
 * gRPC status.
 */
export class EtcdClient implements Disposable {
  /** The URL of the node. */
  readonly url: string;
  readonly #options: EtcdClientOptions;
  #token: string | undefined;
  #session: ClientHttp2Session | undefined;
  #connecting: Promise<ClientHttp2Session> | undefined;
  readonly #disposed = new AbortController();

  /** Creates a client, which connects at its first call, and again if the connection is lost. */
  constructor(url: string, options: EtcdClientOptions) {
    this.url = url;
    this.#options = options;
    this.#token = options.token;
  }

  /** Logs in with a user name and password, and uses the resulting token for all further calls. */
  async authenticate(name: string, password: string): Promise<void> {
    this.#token = undefined;
    this.#token = (await this.#call("authenticate", { name, password })).token;
  }

  /**
   * Reads up to `limit` keys that follow `after`, or from the first key on. It reads at `revision`,
   * by default the current one.
   */
  async page(
    options: { readonly after?: Uint8Array | undefined; limit: number; revision?: number },
  ): Promise<EtcdPage> {
    const { after, limit, revision } = options;
    const key = after === undefined
      ? FIRST_KEY_OR_OPEN_RANGE_END
      : concatBytes([after, new Uint8Array(1)]);
    const { header, kvs, count } = await this.#call("range", {
      key,
      rangeEnd: FIRST_KEY_OR_OPEN_RANGE_END,
      limit,
      revision,
    });
    return { pairs: kvs, count: Number(count), revision: Number(header?.revision) };
  }

  /** Stores keys atomically, and returns the revision of the write. */
  async put(pairs: readonly EtcdPair[]): Promise<number> {
    const puts = pairs.map(({ key, value, lease }) => ({ key, value, lease }));
    // A single key is sent as a put: a transaction adds a few bytes, with which the largest value
    // would not fit.
    const { header } = puts.length === 1
      ? await this.#call("put", puts[0]!)
      : await this.#call("txn", { success: puts.map((requestPut) => ({ requestPut })) });
    return Number(header?.revision);
  }

  /** Returns the seconds for which a lease was granted; null if there is no such lease. */
  async grantedSeconds(id: number | bigint): Promise<number | null> {
    const { grantedTtl } = await this.#call("leaseTimeToLive", { id });
    return grantedTtl > 0 ? Number(grantedTtl) : null;
  }

  /** Creates a lease with the given id and time to live. */
  async grant(id: number | bigint, seconds: number): Promise<void> {
    await this.#call("leaseGrant", { id, ttl: seconds });
  }

  /** Closes the connection. */
  [Symbol.dispose](): void {
    this.#disposed.abort();
    this.#session?.destroy();
  }

  async #call<Name extends MethodName>(
    name: Name,
    request: Encodable<typeof METHODS[Name]["request"]>,
  ): Promise<Decoded<typeof METHODS[Name]["response"]>> {
    const method = METHODS[name];
    const chunks = [...encodeInChunks(messageTypeNamed(method.request), request)];
    const body = concatBytes(chunks.filter((chunk) => chunk !== null));
    this.#options.signal.throwIfAborted();
    const session = await this.#connected();
    const response = await this.#exchange(session, {
      path: method.grpcPath,
      body,
      token: this.#token,
    });
    return decode(
      messageTypeNamed(method.response),
      response.subarray(MESSAGE_PREFIX_BYTES),
    ) as never;
  }

  async #exchange(
    session: ClientHttp2Session,
    { path, body, token }: { path: string; body: Uint8Array; token?: string | undefined },
  ): Promise<Uint8Array> {
    const { signal, timeoutMs } = this.#options;
    signal.throwIfAborted();
    const stream = session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      "te": "trailers",
      ...token === undefined ? {} : { token },
    });
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const chunks: Uint8Array[] = [];
    const headers: IncomingHttpHeaders = {};
    let sizeBytes = 0;
    const onHeaders = (more: IncomingHttpHeaders) => {
      Object.assign(headers, more);
      // Deno never closes a stream that the server resets while a part of the request is unsent.
      if ((headers["grpc-status"] ?? "0") !== "0") reject(grpcErrorFromHeaders(headers));
    };
    stream.on("response", onHeaders);
    stream.on("trailers", onHeaders);
    stream.on("data", (chunk: Uint8Array) => {
      if ((sizeBytes += chunk.length) > RESPONSE_BYTES_MAX) reject(RESPONSE_TOO_LARGE_ERROR);
      else chunks.push(chunk);
    });
    stream.on("error", ({ cause, message }: Error) => {
      reject(new GrpcError(STATUS.unavailable, cause instanceof Error ? cause.message : message));
    });
    stream.on("close", () => {
      if (headers["grpc-status"] === "0") resolve(concatBytes(chunks));
      else reject(grpcErrorFromHeaders(headers));
    });
    const abort = () => reject(signal.reason);
    signal.addEventListener("abort", abort);
    const timer = setTimeout(() => {
      reject(new GrpcError(STATUS.unavailable, `No response within ${timeoutMs} ms`));
      session.destroy();
    }, timeoutMs);
    stream.end(body);
    return await promise.finally(() => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
      stream.destroy();
    });
  }

  #connected(): ClientHttp2Session | Promise<ClientHttp2Session> {
    if (this.#session?.closed === false && !this.#session.destroyed) return this.#session;
    return this.#connecting ??= this.#connect().finally(() => this.#connecting = undefined);
  }

  async #connect(): Promise<ClientHttp2Session> {
    const socket = await this.#openSocket();
    const options = { createConnection: () => socket };
    // The streams of a session report its errors.
    const session = connect(this.url, options).on("error", () => {});
    try {
      await this.#checkPlainText(session);
      this.#disposed.signal.throwIfAborted();
    } catch (error) {
      session.destroy();
      throw error;
    }
    return this.#session = session;
  }

  /** Throws unless a new connection may carry a token or password: its node must not require TLS. */
  async #checkPlainText(session: ClientHttp2Session): Promise<void> {
    if (hasTls(this.url) || isLoopbackUrl(new URL(this.url))) return;
    const empty = new Uint8Array(MESSAGE_PREFIX_BYTES);
    await this.#exchange(session, { path: METHODS.healthCheck.grpcPath, body: empty }).catch(
      (error) => {
        // Any other refusal shows that the server takes calls in plain text.
        const isServed = error instanceof GrpcError && error.code !== STATUS.unavailable &&
          !error.message.startsWith(TLS_REQUIRED_PREFIX);
        if (!isServed) throw error;
      },
    );
  }

  async #openSocket(): Promise<Duplex> {
    const { tls, timeoutMs, signal: ended } = this.#options;
    const timeout = AbortSignal.timeout(timeoutMs);
    const signal = AbortSignal.any([ended, timeout, this.#disposed.signal]);
    try {
      if (!hasTls(this.url)) return await connectTcp(hostAndPortOf(new URL(this.url)), signal);
      return await connectTls(this.url, { ...tls, protocol: "h2", signal });
    } catch (error) {
      ended.throwIfAborted();
      const reason = errorMessageOf(error);
      const isSilent = timeout.aborted && !(error instanceof UnansweredLookupError);
      const message = isSilent ? `No response within ${timeoutMs} ms` : reason;
      throw new GrpcError(STATUS.unavailable, message);
    }
  }
}

function grpcErrorFromHeaders(headers: IncomingHttpHeaders): GrpcError {
  const { ":status": http, "grpc-status": status, "grpc-message": message = "" } = headers;
  if (status !== undefined) {
    return new GrpcError(Number(status) as StatusCode, unescape(`${message}`));
  }
  return http === undefined || `${http}` === "200"
    ? new GrpcError(STATUS.unavailable, "The connection was closed")
    : new GrpcError(STATUS.unimplemented, `It does not speak gRPC: HTTP ${http}`);
}
