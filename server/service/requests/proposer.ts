// The way of a command to the replica. It waits for the cluster's version if that is too old, gets the name
// of its caller, and waits in the queue if it is costly.

import { invariant } from "@raftkv/core";
import { appliedVersionOf, encodeRequest, writeCostOf } from "@raftkv/core/internal";
import {
  ANONYMOUS,
  type Command,
  type CommandResult,
  type KvStateMachine,
  requiredStateVersion,
} from "@raftkv/core/kv";
import type { Guard } from "../../auth/guard.ts";
import type { Host } from "../../host/host.ts";
import type { Monitor } from "../../monitor/monitor.ts";
import type { ClusterVersion } from "./cluster_version.ts";
import type { Callbacks, CallOptions } from "../services.ts";
import type { ReplicaRequest, ReplicaRequests } from "./replica_requests.ts";
import { writeSpans } from "../response_info.ts";
import { PROPOSED_COST_MAX, type QueuedWrite, type WriteQueue } from "../../flow/mod.ts";

/** The parts of a node that a command passes. */
export interface ProposerOptions {
  readonly host: Host;
  readonly machine: KvStateMachine;
  readonly monitor: Monitor;
  readonly guard: Guard;
  readonly version: ClusterVersion;
  readonly queue: WriteQueue;
  readonly requests: ReplicaRequests<CommandResult>;
}

/** Proposes the commands of one node's clients. */
export class Proposer {
  readonly #options: ProposerOptions;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  /** Proposes a command now or later, and calls back with its result. */
  propose(command: Command, options: CallOptions, callbacks: Callbacks<CommandResult>): void {
    const { machine, guard, version, requests } = this.#options;
    const required = requiredStateVersion(command);
    if (required > appliedVersionOf(machine) && !requests.isStopping) {
      return version.await(required, options, {
        resolve: (limit) => this.propose(command, { ...options, ...limit }, callbacks),
        reject: callbacks.reject,
      });
    }
    const isAuth = command.kind === "auth";
    const failure = isAuth || command.kind === "atomic_write" ? version.outdatedFailure() : null;
    if (failure !== null) return callbacks.reject(failure);
    this.#send(command, options, callbacks, isAuth || guard.auth.isUsed);
  }

  /** Proposes a command, after its caller if all members read that. */
  #send(
    command: Command,
    options: CallOptions,
    callbacks: Callbacks<CommandResult>,
    namesCaller: boolean,
  ): void {
    const { host: { clock }, machine, monitor, guard, queue, requests } = this.#options;
    const { resolve, reject } = callbacks;
    const caller = namesCaller ? guard.vouchFor(options.caller ?? ANONYMOUS) : null;
    const payload = encodeRequest(command, caller);
    const explains = options.explain === true;
    const startMs = explains ? clock.nowMs() : 0;
    const request: ReplicaRequest<CommandResult> = {
      inputOf: (requestId, deadlineMs) => ({
        kind: "propose",
        requestId,
        payload,
        deadlineMs,
        isTraced: explains,
      }),
      resolve: (reply) => {
        invariant(reply.kind === "applied", "a proposal ends in a result");
        const { result, trace } = reply;
        if (!namesCaller && result.kind === "refused" && result.reason === "unauthenticated") {
          // The cluster has begun to require tokens, and this node had not applied that yet.
          return this.#send(command, options, callbacks, true);
        }
        if (trace === undefined) return resolve(result);
        resolve(result, { spans: writeSpans(trace, { startMs, endMs: clock.nowMs() }) });
      },
      reject: (thrown) => {
        monitor.failedProposals++;
        reject(thrown);
      },
    };
    const { client, timeoutMs } = options;
    const cost = writeCostOf(machine, command, { sizeBytes: payload.length });
    if (requests.isStopping || queue.passes(cost, client)) return requests.send(options, request);
    this.#enqueue(request, { payload, cost, client, deadlineMs: clock.nowMs() + timeoutMs });
  }

  #enqueue(
    { inputOf, resolve, reject }: ReplicaRequest<CommandResult>,
    write: Omit<QueuedWrite, "propose" | "reject">,
  ): void {
    const { host: { clock, scheduler }, queue, requests } = this.#options;
    const propose = (onEnd: () => void) => {
      const startMs = clock.nowMs();
      requests.send({ timeoutMs: write.deadlineMs - startMs }, {
        inputOf,
        resolve: (reply) => {
          const respond = () => {
            resolve(reply);
            if (write.cost < 2 * PROPOSED_COST_MAX || requests.isStopping) onEnd();
            // The other nodes apply it only now. Without a rest, a cheap write would meet two such entries.
            else clock.setTimer(Math.min(clock.nowMs() - startMs, REST_MS_MAX), onEnd);
          };
          if (write.cost < PROPOSED_COST_MAX || requests.isStopping) respond();
          // The response may be as much work as the entry that this turn has applied.
          else scheduler.defer(respond, "prompt");
        },
        reject: (thrown) => {
          reject(thrown);
          onEnd();
        },
      });
    };
    queue.add({ ...write, propose, reject });
  }
}

/** The longest rest after one of the costliest writes. */
const REST_MS_MAX = 50;
