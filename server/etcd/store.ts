// The node as the methods of etcd's API use it: writes, reads, long work and the header of a response.

import {
  type Command,
  createEtcdViewReader,
  type EtcdViewReader,
  type KvStateMachine,
  type Permission,
  type Steps,
} from "@raftkv/core/kv";
import type { Semaphore } from "../flow/mod.ts";
import { runSteps, waitingFor } from "../steps.ts";
import {
  type AcceptedResult,
  authorizeAndRunCall,
  type ServiceCall,
} from "../service/calls/service_call.ts";
import type { StoreService } from "../service/services.ts";
import { numericIdOf } from "./numeric_id.ts";
import type { ResponseHeader } from "./protocol/messages.ts";
import type { Call } from "./protocol/service.ts";
import { randomlySeededPrng } from "../host/random.ts";
import type { Random } from "@raftkv/core";

/** The parts of a node that serve etcd's API. */
export interface EtcdStoreDependencies {
  readonly service: StoreService;
  readonly machine: KvStateMachine;
  readonly largeReads: Semaphore;
}

/** The permissions and the consistency of a read of etcd's API. */
interface ReadOptions {
  readonly needs: Permission | readonly Permission[];
  /** Whether the node may read its local state without asking the leader. */
  readonly serializable?: boolean;
  /**
   * The highest revision that the request names. Another node may have shown it to the client, so a
   * serializable read on a follower waits briefly for it.
   */
  readonly revision?: number;
}

/** etcd's time limit of a request. */
const TIMEOUT_MS_MAX = 7_000;

/** How long a follower waits for a requested revision before it reports it as a future revision. */
const REVISION_WAIT_MS_MAX = 500;

/**
 * What the ranges of one request may return without paging. Kubernetes asks for 500 records at a time.
 * A paged range that is sorted by anything but its key still has all its keys in memory.
 */
const UNPAGED_MAX = { recordsMax: 1_024, bytesMax: 262_144 };
const UNPAGED_MAX_WHEN_CROWDED = { recordsMax: 16, bytesMax: 16_384 };

/** The store behind etcd's API. */
export class EtcdStore {
  readonly service: StoreService;
  readonly machine: KvStateMachine;
  readonly #clusterId: number;
  /** The node's id for etcd's clients. */
  readonly memberId: number;
  /** The random generator for the ids of leases. */
  readonly random: Random;
  readonly #largeReads: Semaphore;

  constructor({ service, machine, largeReads }: EtcdStoreDependencies) {
    this.#largeReads = largeReads;
    this.service = service;
    this.machine = machine;
    this.random = randomlySeededPrng(service.host);
    this.#clusterId = numericIdOf(service.clusterId);
    this.memberId = numericIdOf(service.nodeId);
  }

  /** Returns the header of a response at a revision. Default: the node's present one. */
  header(revision: number = this.machine.revision): ResponseHeader & { readonly revision: number } {
    const raftTerm = this.service.status().term;
    return { clusterId: this.#clusterId, memberId: this.memberId, revision, raftTerm };
  }

  /** Executes a `ServiceCall` with the permissions of an etcd call's caller. */
  execute<Result>({ caller }: Call, serviceCall: ServiceCall<Result>): Promise<Result> {
    return new Promise((resolve, reject) =>
      authorizeAndRunCall(this.service, serviceCall, { caller, resolve, reject })
    );
  }

  /**
   * Proposes a command. It resolves once this node has the revision too, so that the client's next
   * watch or serializable read here sees the write, as with etcd. If that wait times out, it resolves
   * all the same.
   */
  propose(call: Call, command: Command): Promise<AcceptedResult> {
    return this.proposeAtLeader(call, command).then(
      (result) =>
        this.machine.revision >= result.revision ? result : this.service.events
          .reached(result.revision, { waitMsMax: cappedCallTimeoutMs(call) }).then(() => result),
    );
  }

  /** Proposes a command. It resolves once the leader has applied it, however far behind this node is. */
  proposeAtLeader(call: Call, command: Command): Promise<AcceptedResult> {
    const { connection } = call;
    const timeoutMs = cappedCallTimeoutMs(call);
    const respond = (result: AcceptedResult) => result;
    call.hasProposed = true;
    return this.execute(call, { kind: "propose", command, timeoutMs, connection, respond });
  }

  /** Reads the node's state. `respond` must read it, or take a view, before it returns. */
  read<Result>(
    call: Call,
    { needs, serializable = false, revision = 0 }: ReadOptions,
    respond: () => Result | Promise<Result>,
  ): Promise<Result> {
    const { machine, service } = this;
    if (serializable && revision > machine.revision && service.status().role !== "leader") {
      const waitMsMax = Math.min(cappedCallTimeoutMs(call) / 2, REVISION_WAIT_MS_MAX);
      return service.events.reached(revision, { waitMsMax })
        .then(() => this.read(call, { needs, serializable }, respond));
    }
    const freshness = serializable ? STALE : LINEARIZABLE;
    return this.execute(call, {
      kind: "read",
      needs,
      freshness,
      timeoutMs: cappedCallTimeoutMs(call),
      respond,
    });
  }

  /**
   * Opens the view of a call, and returns a reader of it. While other responses wait for memory, this
   * one may have to wait too, so even short ranges are then read in pages.
   */
  view(call: Call): EtcdViewReader {
    const { machine, service } = this;
    const keysAt = (at: number) => at > machine.compactRevision ? machine.keysAt(at) : null;
    const held = service.budget.responses.isCrowded ? UNPAGED_MAX_WHEN_CROWDED : UNPAGED_MAX;
    call.view = machine.view();
    const history = { compactRevision: machine.etcdCompactRevision, keysAt };
    return createEtcdViewReader(call.view, history, held);
  }

  /**
   * Runs a long computation: its first steps at once, and the rest in time slices of the scheduler.
   * It is aborted if the call ends.
   */
  run<Result>(call: Call, steps: Steps<Result>): Promise<Result> {
    const { scheduler } = this.service.host;
    const view = {
      get loading() {
        return call.view?.loading ?? null;
      },
    };
    return runSteps(waitingFor(view, steps), { scheduler, call, largeReads: this.#largeReads });
  }
}

/** Returns the timeout of a request: the client's, but at most etcd's limit of 7 seconds. */
export function cappedCallTimeoutMs({ timeoutMs }: Call): number {
  return Math.min(timeoutMs ?? Infinity, TIMEOUT_MS_MAX);
}

const STALE = { consistency: "stale" } as const;
const LINEARIZABLE = { consistency: "linearizable" } as const;
