// Begins and ends the calls of etcd's API, for gRPC and the gateway alike.

import { LIMITS } from "@raftkv/core";
import type { Caller, KvView } from "@raftkv/core/kv";
import { parseBearerToken, requestIdIfSafeToLog } from "../../auth/tokens.ts";
import { shouldShedFromStandingQueue } from "../../flow/mod.ts";
import type { Client } from "../../listener/message.ts";
import { apiErrorOf } from "../../service/calls/error_response.ts";
import type { StoreService } from "../../service/services.ts";
import type { Message } from "./message_type.ts";
import { type MethodName, METHODS, unimplementedMessage } from "./methods.ts";
import type { Call, EtcdService } from "./service.ts";
import { ETCD_ERRORS, GrpcError, grpcErrorOf, STATUS } from "./status.ts";
import type { Clock, Timer } from "../../host/host.ts";

/** The service, the method implementations and the limits of a `Dispatcher`. */
interface DispatcherOptions {
  readonly service: StoreService;
  /** The implementations of etcd's methods. A call of an absent one fails as unimplemented. */
  readonly methods: Partial<EtcdService>;
  /**
   * The election timeout. After three times this long without a leader, the calls that require a
   * leader end.
   */
  readonly electionTimeoutMs: number;
  /** The largest request; etcd's default if not given. */
  readonly requestBytesMax?: number | undefined;
  readonly onInternalError: (thrown: unknown) => void;
}

/** The metadata of a call, by names in lower case. */
export interface Metadata {
  get(name: string): string | undefined;
}

/** The implementation of an etcd method, whether unary or streaming, without its message types. */
export type MethodImplementation = (
  request: Message | AsyncIterable<Message>,
  call: Call,
) => Promise<Message> & AsyncIterable<Message>;

/**
 * What a call needs the leader for: to `serve` current data, or only to `forward` lease renewals. A
 * follower whose disk hangs misses revisions, but can still forward.
 */
type LeaderNeedToServeOrForward = "serve" | "forward";

/**
 * Opens the calls of etcd's API on one node, and ends them when the node stops or has no leader for
 * too long.
 */
export class Dispatcher {
  readonly service: StoreService;
  readonly #options: DispatcherOptions;
  /** The open calls that have created their abort signal, and so can be ended early. */
  readonly #abortableCalls = new Map<OpenCall, LeaderNeedToServeOrForward>();
  /** The time since which the node has had no leader for each use. */
  readonly #leaderlessSinceMs: Record<LeaderNeedToServeOrForward, number> = {
    serve: Infinity,
    forward: Infinity,
  };

  constructor(options: DispatcherOptions) {
    this.service = options.service;
    this.#options = options;
  }

  /**
   * Identifies the caller of a call. etcd's clients send their token without `Bearer`, in either
   * `token` or `authorization`.
   */
  callerOf(metadata: Metadata, { address = "", commonName }: Client): Caller {
    const authorization = metadata.get("authorization");
    const token = metadata.get("token") ?? parseBearerToken(authorization) ?? authorization;
    const credential = this.service.guard.credentialOf(token, commonName);
    return { credential, address, requestId: requestIdIfSafeToLog(metadata.get("x-request-id")) };
  }

  /**
   * Begins a call. A streaming or waiting call that requires a leader is admitted during an
   * election, since its client may have come from a node that is stopping, and would give up.
   *
   * @throws {GrpcError} if its metadata is malformed, or the node cannot serve it now
   */
  open(
    name: MethodName,
    { caller, client }: { caller: Caller; client: Client },
    metadata: Metadata,
  ): OpenCall {
    const { source: connection, waitedMs = 0, standingMs = 0 } = client;
    const givenMs = parseGrpcTimeoutMs(metadata.get("grpc-timeout"));
    if (givenMs && shouldShedFromStandingQueue(givenMs, { waitedMs, standingMs })) {
      throw ETCD_ERRORS.tooManyRequests;
    }
    const timeoutMs = givenMs && givenMs - waitedMs;
    const requiresLeader = metadata.get("hasleader") === "true";
    const use = name === "leaseKeepAlive" ? "forward" : "serve";
    if (this.service.isStopping) throw ETCD_ERRORS.stopped;
    if (requiresLeader && this.service.servingLeaderId === null) {
      const isRefused = METHODS[name].kind === "unary" || this.#isLongWithoutLeader(use);
      if (isRefused) throw ETCD_ERRORS.noLeader;
    }
    return new OpenCall(
      { caller, connection, timeoutMs, requiresLeader },
      this.service.host.clock,
      (call) => this.#onSignaled(call, use),
    );
  }

  /**
   * Returns the implementation of a method.
   *
   * @throws {GrpcError} if the service lacks it
   */
  implementationOf(name: MethodName): MethodImplementation {
    const method = this.#options.methods[name];
    if (method === undefined) throw unimplementedError(METHODS[name].grpcPath);
    return method as unknown as MethodImplementation;
  }

  /**
   * Checks the size of a request in Protocol Buffers. etcd has one limit in its transport, and a lower one
   * for its log.
   *
   * @throws {GrpcError} if it exceeds either
   */
  checkSize(sizeBytes: number): void {
    const { requestBytesMax = LIMITS.requestBytesMax } = this.#options;
    if (sizeBytes <= requestBytesMax) return;
    const messageBytesMax = requestBytesMax + GRPC_SIZE_LIMIT_MARGIN_BYTES;
    if (sizeBytes <= messageBytesMax) throw ETCD_ERRORS.requestTooLarge;
    throw new GrpcError(
      STATUS.resourceExhausted,
      `grpc: received message larger than max (${sizeBytes} vs. ${messageBytesMax})`,
    );
  }

  /** Returns the error that a caller gets, and reports an unexpected one. */
  errorOf(thrown: unknown, caller: Caller): GrpcError {
    if (!(thrown instanceof GrpcError) && apiErrorOf(thrown).code === "internal") {
      this.#options.onInternalError(thrown);
    }
    return grpcErrorOf(thrown, caller);
  }

  /**
   * A periodic check. If the node has had no leader for three election timeouts, it ends the calls
   * that require one, so that their clients try another node.
   */
  review(leaderId: string | null): void {
    const sinceMs = this.#leaderlessSinceMs;
    if (leaderId !== null) {
      sinceMs.serve = sinceMs.forward = Infinity;
      return;
    }
    const nowMs = this.service.host.clock.nowMs();
    const mayForward = this.service.status().leaderId !== null;
    sinceMs.serve = Math.min(sinceMs.serve, nowMs);
    sinceMs.forward = mayForward ? Infinity : Math.min(sinceMs.forward, nowMs);
    if (!this.#isLongWithoutLeader("serve")) return;
    for (const [call, use] of this.#abortableCalls) {
      if (call.requiresLeader && this.#isLongWithoutLeader(use)) call.end(ETCD_ERRORS.noLeader);
    }
  }

  /** Ends all waiting calls. Called when the node begins to stop. */
  stop(): void {
    for (const call of this.#abortableCalls.keys()) call.end(ETCD_ERRORS.stopped);
  }

  #isLongWithoutLeader(use: LeaderNeedToServeOrForward): boolean {
    const leaderlessMs = this.service.host.clock.nowMs() - this.#leaderlessSinceMs[use];
    return leaderlessMs >= 3 * this.#options.electionTimeoutMs;
  }

  #onSignaled(call: OpenCall, use: LeaderNeedToServeOrForward): void {
    this.#abortableCalls.set(call, use);
    call.signal.addEventListener("abort", () => this.#abortableCalls.delete(call));
    if (this.service.isStopping) call.end(ETCD_ERRORS.stopped);
  }
}

/**
 * A call of etcd's API in progress. Its abort signal and its deadline timer are created on first
 * use, since most calls never need them.
 */
export class OpenCall implements Call {
  readonly caller: Caller;
  readonly connection: object | undefined;
  readonly timeoutMs: number | null;
  readonly requiresLeader: boolean;
  hasProposed = false;
  view: KvView | undefined;
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #onSignaled: (call: OpenCall) => void;
  #controller: AbortController | null = null;
  #deadline: Timer | null = null;
  #reason: GrpcError | null = null;

  constructor(call: Omit<Call, "signal">, clock: Clock, onSignaled: (call: OpenCall) => void) {
    this.caller = call.caller;
    this.connection = call.connection;
    this.timeoutMs = call.timeoutMs;
    this.requiresLeader = call.requiresLeader;
    this.#clock = clock;
    this.#startMs = call.timeoutMs === null ? 0 : clock.nowMs();
    this.#onSignaled = onSignaled;
  }

  get signal(): AbortSignal {
    if (this.#controller !== null) return this.#controller.signal;
    const controller = this.#controller = new AbortController();
    if (this.#reason !== null) controller.abort(this.#reason);
    else {
      if (this.timeoutMs !== null) {
        const leftMs = this.#startMs + this.timeoutMs - this.#clock.nowMs();
        this.#deadline = this.#clock.setTimer(leftMs, () => this.end(ETCD_ERRORS.deadlineExceeded));
      }
      this.#onSignaled(this);
    }
    return controller.signal;
  }

  /** Calls back when the call has ended, at once if it has. */
  whenEnded(onEnded: (reason: GrpcError) => void): void {
    const { signal } = this;
    if (signal.aborted) onEnded(signal.reason);
    else signal.addEventListener("abort", () => onEnded(signal.reason));
  }

  /** Aborts the signal. Further calls do nothing. */
  end(reason: GrpcError): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    this.#deadline?.cancel();
    this.#controller?.abort(reason);
  }
}

/** Returns the error for a path without a method. */
export function unimplementedError(path: string): GrpcError {
  return new GrpcError(STATUS.unimplemented, unimplementedMessage(path));
}

/**
 * By how many bytes the message limit of etcd's gRPC transport exceeds its limit on requests for
 * the log.
 */
const GRPC_SIZE_LIMIT_MARGIN_BYTES = 524_288;

function parseGrpcTimeoutMs(text: string | undefined): number | null {
  if (text === undefined) return null;
  if (!/^\d{1,8}[HMSmun]$/.test(text)) {
    throw new GrpcError(STATUS.internal, `malformed grpc-timeout: ${JSON.stringify(text)}`);
  }
  const timeoutMs = Math.ceil(parseInt(text) * MS_BY_GRPC_TIMEOUT_UNIT[text.at(-1)!]!);
  return timeoutMs > TIMER_MS_MAX ? null : timeoutMs;
}

const MS_BY_GRPC_TIMEOUT_UNIT: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};
/** The longest delay of a timer, about 25 days. A longer one would fire at once. */
const TIMER_MS_MAX = 0x7fff_ffff;
