// A minimal client of etcd's gRPC API, for the workloads and checks of the simulator. It talks to
// one node and never retries, so the caller sees exactly what that node responds.

import type { Outcome } from "@raftkv/client";
import { decodeProtobuf, encodeProtobuf, ETCD_METHODS, protobufTypeOf } from "@raftkv/server/grpc";
import { GrpcChannel, GrpcFailure } from "../world/grpc_channel.ts";
import {
  type ClientProgram,
  type Consistency,
  type Entry,
  Failure,
  type HeldLock,
  type KeyCountAtRevision,
  type LockOptions,
  noResponseFailure,
  type StoreClient,
  timersOf,
  type WatchMessage,
  withAbortAfterTimeoutGrace,
} from "./store_client.ts";

interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
}

/** The fields that this client reads, merged from all types of response. */
export interface EtcdResponse {
  readonly header: { readonly revision: number };
  readonly kvs: readonly KeyValue[];
  readonly count: number;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  readonly deleted: number;
  readonly events: readonly { readonly kv: KeyValue }[];
  readonly id: number;
  readonly ttl: number;
  readonly key: Uint8Array;
  readonly succeeded: boolean;
  readonly responses: readonly { readonly responseRange: EtcdResponse }[];
}

type EtcdMethodName = keyof typeof ETCD_METHODS;

/**
 * A minimal client of etcd's gRPC API. It talks only to the program's first endpoint, and never
 * retries.
 */
export class EtcdClient implements StoreClient {
  readonly isPlain = true;
  readonly #program: ClientProgram;
  readonly #channel: GrpcChannel;
  readonly #requiresLeader: boolean;

  constructor(program: ClientProgram, { requiresLeader = false } = {}) {
    this.#requiresLeader = requiresLeader;
    this.#program = program;
    this.#channel = new GrpcChannel(
      program.network,
      program.process,
      new URL(program.endpoints[0]!),
    );
  }

  async put(key: string, value: number): Promise<number> {
    const request = { key: bytesOf(key), value: bytesOf(`${value}`) };
    return (await this.#call("put", request)).header.revision;
  }

  /** Writes a key with a lease that nobody renews, and returns the revision. */
  async putExpiring(key: string, value: number): Promise<number> {
    const { id: lease } = await this.#call("leaseGrant", { ttl: 1 });
    const request = { key: bytesOf(key), value: bytesOf(`${value}`), lease };
    return (await this.#call("put", request)).header.revision;
  }

  /** Renews a lease on a new stream, and returns its time to live in seconds; 0 if it has ended. */
  async renew(id: number, signal: AbortSignal): Promise<number> {
    for await (const { ttl } of this.#stream("leaseKeepAlive", { id }, signal)) return ttl;
    return 0;
  }

  /** Deletes a key. Returns the revision, or null if the key was not there. */
  async delete(key: string): Promise<number | null> {
    const { deleted, header } = await this.#call("deleteRange", { key: bytesOf(key) });
    return deleted > 0 ? header.revision : null;
  }

  async get(key: string): Promise<Entry | null> {
    const [found] = (await this.#call("range", { key: bytesOf(key) })).kvs;
    if (found === undefined) return null;
    const { value, version, modRevision } = found;
    return { key, value: Number(textOf(value)), version, revision: modRevision };
  }

  async count(prefix: string, consistency: Consistency): Promise<KeyCountAtRevision> {
    const serializable = consistency === "stale";
    const { kvs, header } = await this.#call("range", { ...prefixRange(prefix), serializable });
    return { count: kvs.length, revision: header.revision };
  }

  /**
   * Yields the raw responses of a watch on a prefix. A `startRevision` of 0 means the next
   * revision.
   */
  watchResponses(
    prefix: string,
    { startRevision, signal }: { startRevision: number; signal: AbortSignal },
  ): AsyncGenerator<EtcdResponse> {
    return this.#stream(
      "watch",
      { createRequest: { ...prefixRange(prefix), startRevision } },
      signal,
    );
  }

  async *watch(prefix: string, signal: AbortSignal): AsyncGenerator<WatchMessage> {
    const responses = this.watchResponses(prefix, { startRevision: 0, signal });
    for await (const response of responses) {
      if (response.canceled) return;
      yield* toWatchMessages(response);
    }
  }

  async withLock({ ttl }: LockOptions, work: (hold: HeldLock) => Promise<void>): Promise<void> {
    const { id: lease } = await this.#call("leaseGrant", { ttl });
    const { key } = await this.#call("lock", { name: bytesOf("own/etcd-lock"), lease });
    const put = async (name: string, value: number) => {
      const requestPut = { key: bytesOf(name), value: bytesOf(`${value}`) };
      const { succeeded, responses, header: { revision } } = await this.#call("txn", {
        compare: [{
          key,
          target: COMPARE_TARGET_CREATE,
          result: COMPARE_RESULT_GREATER,
          createRevision: 0,
        }],
        success: [{ requestRange: { key } }, { requestPut }],
      });
      if (!succeeded) return null;
      return { token: responses[0]!.responseRange.kvs[0]!.createRevision, revision };
    };
    await work({ put });
    await this.#call("unlock", { key });
  }

  #call(method: EtcdMethodName, request: Record<string, unknown>): Promise<EtcdResponse> {
    return withAbortAfterTimeoutGrace(
      { ...this.#program, timers: timersOf(this.#program.process) },
      async (signal) => (await Array.fromAsync(this.#stream(method, request, signal)))[0]!,
    );
  }

  async *#stream(
    name: EtcdMethodName,
    request: Record<string, unknown>,
    signal: AbortSignal,
  ): AsyncGenerator<EtcdResponse> {
    const method = ETCD_METHODS[name];
    const staysOpen = method.kind === "bidirectional";
    const messages = this.#channel.call({
      path: method.grpcPath,
      message: encodeProtobuf(protobufTypeOf(method.request), request)!,
      staysOpen,
      token: this.#program.token,
      requiresLeader: this.#requiresLeader,
      timeoutMs: staysOpen ? null : this.#program.timeoutMs,
      signal,
    });
    try {
      for await (const bytes of messages) {
        yield decodeProtobuf(protobufTypeOf(method.response), bytes) as unknown as EtcdResponse;
      }
    } catch (error) {
      throw error instanceof GrpcFailure
        ? failureOfMessage(error.message)
        : noResponseFailure(error);
    }
  }
}

/**
 * Converts a watch response into messages. etcd's API does not split a revision between responses,
 * so the last message tells up to which revision the watch is complete.
 */
export function* toWatchMessages(
  { created, header, events }: EtcdResponse,
): Generator<WatchMessage> {
  for (const { kv: { key, value, version, modRevision } } of events) {
    yield { kind: "change", key: textOf(key), value, version, revision: modRevision };
  }
  const revision = events.at(-1)?.kv.modRevision ?? header.revision;
  yield { kind: created ? "start" : "progress", revision };
}

/**
 * Maps a part of each error message of etcd's API to an error code and the outcome of the request.
 */
const FAILURES: readonly (readonly [words: string, code: string, outcome: Outcome])[] = [
  ["etcdserver: no leader", "no_leader", "not_applied"],
  ["etcdserver: leader changed", "leadership_lost", "unknown"],
  ["etcdserver: server stopped", "stopping", "unknown"],
  ["etcdserver: request timed out", "timeout", "unknown"],
  ["context deadline exceeded", "timeout", "unknown"],
  ["database space exceeded", "quota_exceeded", "not_applied"],
  ["too many requests", "overloaded", "not_applied"],
  ["requested lease not found", "lease_not_found", "not_applied"],
  ["session is expired", "lease_not_found", "not_applied"],
];

function failureOfMessage(message: string): Failure {
  const [, code = "internal", outcome = "unknown"] =
    FAILURES.find(([words]) => message.includes(words)) ?? [];
  return new Failure({ code, outcome, message });
}

function prefixRange(prefix: string): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: bytesOf(prefix), rangeEnd: bytesOf(`${prefix}~`) };
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}

const COMPARE_TARGET_CREATE = 1;
const COMPARE_RESULT_GREATER = 1;
