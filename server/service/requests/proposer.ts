// Hands a command to the replica. The command may wait for earlier ones of its session, is encoded with
// its caller, and waits in the write queue if it is costly or many others are in progress.

import { invariant } from "@raftkv/core";
import {
  ANONYMOUS,
  type Command,
  type CommandResult,
  encodeCallerAndCommand,
  type KvStateMachine,
  requestKeyOf,
  writeCostOf,
} from "@raftkv/core/kv";
import type { Guard } from "../../auth/guard.ts";
import type { Host } from "../../host/host.ts";
import type { Monitor } from "../../monitor/monitor.ts";
import type { Callbacks, CallOptions } from "../services.ts";
import type { ReplicaRequest, ReplicaRequests } from "./replica_requests.ts";
import { timingSpansOfWrite } from "../response_info.ts";
import { COSTLY_WRITES_IN_FLIGHT_COST_MAX } from "../../flow/limits.ts";
import { fairnessKeyOf, type QueuedWrite, type WriteQueue } from "../../flow/mod.ts";
import type { LeaseRenewalBatcher } from "./renewals.ts";
import type { OrderedSessionRef, SessionOrder, Turn } from "./session_order.ts";

/** The parts of a node that a command passes through on its way to the replica. */
interface ProposerOptions {
  readonly host: Host;
  readonly machine: KvStateMachine;
  readonly monitor: Monitor;
  readonly guard: Guard;
  readonly order: SessionOrder;
  readonly queue: WriteQueue;
  readonly renewals: LeaseRenewalBatcher;
  readonly requests: ReplicaRequests<CommandResult>;
}

/** A command, and the call that it came with. */
interface Proposal {
  readonly command: Command;
  readonly options: CallOptions;
  readonly callbacks: Callbacks<CommandResult>;
  /** Whether the log entry includes the caller, which a store without tokens or an audit never reads. */
  readonly namesCaller: boolean;
  /** Set if the command follows others of its session, or others may follow it. */
  readonly turn?: Turn;
}

/** A proposal as the replica takes it. */
interface EncodedProposal extends ReplicaRequest<CommandResult> {
  readonly payload: Uint8Array;
}

/** Proposes the commands of one node's clients. */
export class Proposer {
  readonly #options: ProposerOptions;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  /** Proposes a command now or later, and calls back with its result. */
  propose(command: Command, options: CallOptions, callbacks: Callbacks<CommandResult>): void {
    const namesCaller = command.kind === "auth" || this.#options.guard.auth.isUsed;
    const once = requestKeyOf(command);
    const ref: OrderedSessionRef | null = once !== undefined && "session" in once ? once : null;
    // The writes of a WebSocket or an embedded handle are in order already, and so skip the bookkeeping.
    if (ref === null || (ref.after === undefined && options.onQueued !== undefined)) {
      this.#send({ command, options, callbacks, namesCaller });
    } else {
      this.#options.order.add(ref, {
        timeoutMs: options.timeoutMs,
        reject: callbacks.reject,
        start: (turn, timeoutMs) =>
          this.#send({
            command,
            options: { ...options, timeoutMs },
            callbacks: withEndCallback(callbacks, turn.onEnd),
            namesCaller,
            turn,
          }),
      });
    }
    options.onQueued?.();
  }

  #send(proposal: Proposal): void {
    const { renewals, requests } = this.#options;
    const { command, options, callbacks } = proposal;
    // A command without a caller is the node's own, and skips the write queue.
    if (requests.isStopping || options.caller === undefined) {
      return requests.send(options, this.#encode(proposal));
    }
    switch (command.kind) {
      case "lease_keep_alive":
        if (!renewals.mayOvertake(command.lease)) return this.#write(proposal);
        return renewals.add(
          command.lease,
          this.#queued(this.#encode(proposal), { options, cost: 1 }),
        );
      case "lease_grant":
      case "etcd_lease_grant":
      case "lease_revoke":
        return this.#write({
          ...proposal,
          callbacks: withEndCallback(callbacks, renewals.onChange(command.lease)),
        });
      default:
        return this.#write(proposal);
    }
  }

  #write(proposal: Proposal): void {
    const { machine, queue, renewals, requests } = this.#options;
    const { command, options } = proposal;
    const encoded = this.#encode(proposal);
    const cost = writeCostOf(machine, command, { sizeBytes: encoded.payload.length });
    renewals.flush();
    const onEnd = queue.maybeBypassQueue(cost, options.client ?? options.connection);
    if (onEnd === null) return queue.add(this.#queued(encoded, { options, cost }));
    const { resolve, reject } = withEndCallback(encoded, onEnd);
    requests.send(options, { inputOf: encoded.inputOf, resolve, reject });
  }

  #encode(proposal: Proposal): EncodedProposal {
    const { host: { clock }, monitor, guard } = this.#options;
    const { command, options, callbacks: { resolve, reject }, namesCaller, turn } = proposal;
    const caller = namesCaller ? guard.withBuiltInCredential(options.caller ?? ANONYMOUS) : null;
    const payload = encodeCallerAndCommand(command, caller);
    const explains = options.explain === true;
    const startMs = explains ? clock.nowMs() : 0;
    return {
      payload,
      inputOf: (requestId, deadlineMs) => {
        turn?.onProposed(requestId);
        const followsId = turn?.followsId;
        return { kind: "propose", requestId, payload, deadlineMs, isTraced: explains, followsId };
      },
      resolve: (reply) => {
        invariant(reply.kind === "applied", "the reply to a proposal is of the kind applied");
        const { result, trace } = reply;
        if (!namesCaller && result.kind === "refused" && result.reason === "unauthenticated") {
          // The cluster has begun to require tokens, and this node had not applied that yet.
          return this.#send({ ...proposal, namesCaller: true });
        }
        if (trace === undefined) return resolve(result);
        resolve(result, { spans: timingSpansOfWrite(trace, { startMs, endMs: clock.nowMs() }) });
      },
      reject: (thrown) => {
        monitor.failedProposals++;
        reject(thrown);
      },
    };
  }

  /** Converts an encoded proposal into an item of the write queue. */
  #queued(
    { payload, inputOf, resolve, reject }: EncodedProposal,
    { options, cost }: { readonly options: CallOptions; readonly cost: number },
  ): QueuedWrite {
    const { host: { clock, scheduler }, requests } = this.#options;
    const deadlineMs = clock.nowMs() + options.timeoutMs;
    const propose = (onEnd: () => void) => {
      const startMs = clock.nowMs();
      requests.send({ timeoutMs: deadlineMs - startMs }, {
        inputOf,
        resolve: (reply) => {
          const respond = () => {
            resolve(reply);
            if (cost < 2 * COSTLY_WRITES_IN_FLIGHT_COST_MAX || requests.isStopping) onEnd();
            // The other nodes apply this costly entry only now. Without a delay before the next
            // one, a cheap write would wait behind two such entries.
            else {clock.setTimer(
                Math.min(clock.nowMs() - startMs, PAUSE_AFTER_COSTLY_WRITE_MS_MAX),
                onEnd,
              );}
          };
          if (cost < COSTLY_WRITES_IN_FLIGHT_COST_MAX || requests.isStopping) respond();
          // Defer the response: building it may be as much work as applying the entry was.
          else scheduler.defer(respond, "prompt");
        },
        reject: (thrown) => {
          reject(thrown);
          onEnd();
        },
      });
    };
    const connection = options.client ?? options.connection;
    const owner = fairnessKeyOf(options.caller ?? ANONYMOUS);
    return { payload, cost, connection, owner, deadlineMs, propose, reject };
  }
}

/** Wraps callbacks so that `onEnd` runs after either of them. */
function withEndCallback<Result>(
  callbacks: Callbacks<Result>,
  onEnd: () => void,
): Callbacks<Result> {
  return {
    resolve: (result, served) => {
      callbacks.resolve(result, served);
      onEnd();
    },
    reject: (thrown) => {
      callbacks.reject(thrown);
      onEnd();
    },
  };
}

/** The longest delay before the write queue goes on after one of the costliest writes. */
const PAUSE_AFTER_COSTLY_WRITE_MS_MAX = 50;
