// Delivers the requests of simulated clients to the nodes, and records them in the history.
// `kv_workload.ts` creates one `ClientRequestDispatcher`, which all clients of a run share.
//
// A request goes to some node. If it fails or times out, it is retried at a random node, provided
// that a retry cannot apply it twice. The client may give up after any attempt, and does so after
// the eighth. The history contains each request once, from its first attempt to its final outcome.
//
// The file checks two rules on the way:
//
// - I24: A node that serves a read confirmed by a quorum has applied every entry that was committed
//   before the read began. A quorum must confirm each linearizable read, unless that allows a
//   leader's lease. Such reads and stale reads are exempt.
// - I54: A write is refused for the quota only in a run with a small quota, and only if the write
//   can make the store grow.

import { invariant, LIMITS, type Random, unreachable } from "@raftkv/core";
import {
  type Caller,
  type Command,
  type CommandResult,
  decodeCommand,
  encodeCommand,
  type EtcdOperation,
  type KvReader,
  type KvRecord,
  type Operation,
  type RangeRequest,
  type RefusalReason,
  withCaller,
} from "@raftkv/core/kv";
import type { ReadProof } from "@raftkv/core/raft";
import type { ReadMode } from "@raftkv/core/replica";
import { randomLogUniform } from "../clock/chance.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type {
  HistoryRecorder,
  KvAnswer,
  KvRequest,
  ReadAnswer,
  ReadRequest,
} from "../history/mod.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { RequestEnd } from "../cluster/requests.ts";
import type { Marks } from "../observe/marks.ts";
import type { LogRecorder } from "./log_recorder.ts";

/** A request that a client wants to send. */
export interface ClientRequest {
  readonly client: string;
  /** The node for the first attempt, if that node is up; null for a random node. */
  readonly node: string | null;
  /** The command or read. */
  readonly request: KvRequest;
  /** The sender of a command. Default: `RequestDispatcherOptions.caller`. */
  readonly caller?: Caller;
  /**
   * Whether the request deliberately reuses the session number or idempotency key of an earlier
   * one. If the store refuses it or repeats the earlier response, the history records no response
   * for it. The model store checks that response when it applies the log.
   */
  readonly isCopy?: boolean;
  /** How the leader must confirm its leadership for a linearizable read. Default: by a quorum. */
  readonly mode?: ReadMode;
  /** Called once at the end, with the response or null, and with the id of the operation. */
  readonly onEnd?: (answer: KvAnswer | null, operation: number) => void;
}

interface RequestDispatcherOptions {
  readonly world: Cluster<CommandResult>;
  /** The workload's random generator, which the cluster and the faults do not use. */
  readonly random: Random;
  /** Counts coverage marks: the situations that a batch of runs must reach. */
  readonly marks: Marks;
  /** Records the history. */
  readonly recorder: HistoryRecorder<KvRequest, KvAnswer>;
  /** Matches the entries of the log with the requests that caused them. */
  readonly logRecorder: LogRecorder;
  /** The sender of commands that name none; null in a run whose commands carry no caller. */
  readonly caller: Caller | null;
  /** Whether the quota is so small that the store may refuse writes and drop idempotency keys. */
  readonly isTight: boolean;
}

interface PendingRequest extends ClientRequest {
  readonly operation: number;
  readonly payload: Uint8Array | null;
  readonly timeoutMs: number;
  attempts: number;
  /** The term of the newest leader at the first attempt; 0 if there was no leader. */
  readonly term: number;
  /** Whether an attempt so far may have taken effect. */
  isUnknown: boolean;
}

/** Sends and retries the requests of all clients. */
export class ClientRequestDispatcher {
  /** The number of requests that have not ended. */
  openCount = 0;
  answeredCount = 0;
  readonly #options: RequestDispatcherOptions;
  #isSettling = false;

  constructor(options: RequestDispatcherOptions) {
    this.#options = options;
  }

  /** Whether `settle` was called, so that no request is retried. */
  get isSettling(): boolean {
    return this.#isSettling;
  }

  /** Whether a command is safe to retry, because the store will recognize the retry. */
  mayRepeat(command: Command): boolean {
    const once = "once" in command ? command.once : undefined;
    return once !== undefined && ("session" in once || !this.#options.isTight);
  }

  /** Stops all retries, so that the open requests end. */
  settle(): void {
    this.#isSettling = true;
  }

  /** Sends a request for the first time. */
  begin(call: ClientRequest): void {
    const { recorder, random } = this.#options;
    const command = call.request.kind === "read" ? null : call.request;
    const encoded = command === null ? null : encodeCommand(command);
    const { caller = this.#options.caller } = call;
    const payload = encoded === null || caller === null ? encoded : withCaller(encoded, caller);
    // Encoding normalizes a command. Record the normalized form, so that it equals the log's.
    const request = encoded === null ? call.request : decodeCommand(encoded);
    const operation = recorder.invoke(call.client, request);
    this.openCount++;
    const timeoutMs = randomLogUniform(random, { least: 200, most: 5_000 });
    const sent = { attempts: 0, isUnknown: false, term: this.#term };
    this.#send({ ...call, request, operation, payload, timeoutMs, ...sent });
  }

  #send(call: PendingRequest): void {
    const { world, logRecorder } = this.#options;
    const node = this.#nodeFor(call);
    const { request, payload, timeoutMs, operation } = call;
    call.attempts++;
    if (payload !== null) {
      logRecorder.onAsked(operation, payload);
      world.propose(node.id, payload, { timeoutMs, onEnd: (end) => this.#onWriteEnd(call, end) });
      return;
    }
    const { isLinearizable } = request as ReadRequest;
    const { mode = "linearizable" } = call;
    const sent = { node, term: this.#term };
    const committed = Math.max(...world.nodes.map((each) => each.status()?.commitIndex ?? 0));
    const onEnd = (end: RequestEnd<CommandResult>) => {
      // The check of the history notices a missing entry only if the entry changed a key of the
      // read. This assertion notices any missing entry.
      invariant(
        end.kind !== "readable" || mode === "lease" || node.status()!.appliedIndex >= committed,
        "I24 a read sees every entry that was committed before it began",
        () => ({ committed, status: node.status() }),
      );
      this.#onReadEnd(call, { ...sent, end });
    };
    if (isLinearizable) world.read(node.id, { timeoutMs, mode, onEnd });
    else this.#serve(call, node);
  }

  get #term(): number {
    return this.#options.world.leaders()[0]?.term ?? 0;
  }

  /** Whether there was a leader in `term`, and a leader of a later term has taken over since. */
  #hasNewLeaderSince(term: number): boolean {
    return term > 0 && this.#term > term;
  }

  #nodeFor({ node, attempts }: PendingRequest): SimulatedNode<CommandResult> {
    const { world, random } = this.#options;
    if (node !== null && attempts === 0 && world.node(node).isUp) return world.node(node);
    const up = world.nodes.filter(({ isUp }) => isUp);
    const choices = up.length === 0 ? world.nodes : up;
    return choices[Math.floor(random() * choices.length)]!;
  }

  #onReadEnd(
    call: PendingRequest,
    { end, node, term }: {
      readonly end: RequestEnd<CommandResult>;
      readonly node: SimulatedNode<CommandResult>;
      readonly term: number;
    },
  ): void {
    if (end.kind === "readable") {
      const { marks } = this.#options;
      const { proof } = end.round;
      if (call.mode === "lease") marks.hit(LEASE_READ_MARKS[proof]);
      else invariant(proof === "quorum", "who asks for a quorum gets one");
      if (this.#hasNewLeaderSince(term)) {
        marks.hit("a read was asked for under one leader and answered under another");
      }
      this.#serve(call, node, proof);
    } else if (this.#shouldRetry(call)) this.#sendLater(call);
    else this.#end(call, null);
  }

  #serve(call: PendingRequest, node: SimulatedNode<CommandResult>, proof?: ReadProof): void {
    const { machine } = node;
    const request = call.request as ReadRequest;
    const answer = machine === null
      ? null
      : readFromStateMachine(machine as unknown as KvReader, request);
    this.#end(call, answer === null || proof === undefined ? answer : { ...answer, proof });
  }

  /** Handles the outcome of one attempt of a write: ends the request, or retries it. */
  #onWriteEnd(call: PendingRequest, end: RequestEnd<CommandResult>): void {
    const { marks } = this.#options;
    if (end.kind === "applied") {
      const { index, result } = end;
      const hadNoEffect = result.kind === "refused" || "replayed" in result;
      if (call.isCopy === true && hadNoEffect) return this.#end(call, null);
      if ("replayed" in result && result.replayed === true) {
        marks.hit("an answer was given again");
        if (this.#hasNewLeaderSince(call.term)) {
          marks.hit("an answer was given again by another leader");
        }
      }
      const isInDoubt = call.isUnknown && result.kind === "refused" &&
        INCONCLUSIVE_REFUSALS.has(result.reason);
      this.#end(call, isInDoubt ? null : { kind: "applied", index, result });
      return;
    }
    if (end.kind === "failed" && end.reason === "quota_exceeded") {
      marks.hit(QUOTA_REFUSAL_MARK);
      const isJustified = this.#options.isTight && mayGrowStore(call.request as Command);
      invariant(isJustified, "I54 quota: only a full store refuses, and only growth", () => end);
    }
    const isCertain = end.kind === "failed" && NOT_APPLIED_FAILURES.has(end.reason);
    call.isUnknown ||= !isCertain;
    const mayRepeat = !call.isUnknown || this.mayRepeat(call.request as Command);
    if (mayRepeat && this.#shouldRetry(call)) this.#sendLater(call);
    else this.#end(call, null);
  }

  #shouldRetry({ attempts }: PendingRequest): boolean {
    return !this.#isSettling && attempts < ATTEMPTS_MAX && this.#options.random() < 0.8;
  }

  #sendLater(call: PendingRequest): void {
    const { world, random } = this.#options;
    world.queue.after(randomLogUniform(random, { least: 10, most: 300 }), () => {
      if (this.#isSettling) this.#end(call, null);
      else this.#send(call);
    });
  }

  #end(call: PendingRequest, answer: KvAnswer | null): void {
    const { recorder, marks } = this.#options;
    this.openCount--;
    const { operation, isUnknown } = call;
    if (answer !== null) {
      this.answeredCount++;
      recorder.end(operation, { kind: "answered", answer });
    } else if (isUnknown) {
      marks.hit("a client never learned what became of its write");
      recorder.end(operation, { kind: "unknown" });
    } else recorder.end(operation, { kind: "failed" });
    call.onEnd?.(answer, operation);
  }
}

function readFromStateMachine(machine: KvReader, request: ReadRequest): ReadAnswer | null {
  const { start, end, limit } = request;
  const { revision, compactRevision } = machine;
  const asked = request.revision ?? revision;
  if (asked < compactRevision) return null;
  // The node has not reached the requested revision. Its lower revision in the response shows that.
  if (asked > revision) return { kind: "read", revision, records: [] };
  const records = readPages(machine, { start, end, limit, revision: asked });
  return { kind: "read", revision, records };
}

/** Reads a range page by page, up to `limit` records. */
export function readPages(machine: KvReader, request: Omit<RangeRequest, "bytesMax">): KvRecord[] {
  const { records, next } = machine.range({ ...request, bytesMax: LIMITS.listBytesMax });
  const limit = request.limit - records.length;
  if (next === null || limit === 0) return [...records];
  return [...records, ...readPages(machine, { ...request, limit, after: next })];
}

/**
 * Whether a command can add keys or leases, or changes access control. A full store must accept all
 * others.
 */
function mayGrowStore(command: Command | Operation | EtcdOperation): boolean {
  switch (command.kind) {
    case "etcd_txn":
    case "commit":
      return [...command.operations, ...command.otherwise ?? []].some(mayGrowStore);
    case "atomic_write":
      return command.mutations.some(({ kind }) => !kind.startsWith("delete"));
    case "put":
    case "increment":
    case "lease_grant":
    case "etcd_lease_grant":
    case "auth":
      return true;
    case "get":
    case "range":
    case "delete":
    case "delete_range":
    case "open_session":
    case "compact":
    case "etcd_compact":
    case "raise_revision":
    case "lease_keep_alive":
    case "lease_revoke":
    case "maintain":
    case "set_version":
    case "set_time":
    case "set_quotas":
    case "set_store_id":
      return false;
    default:
      return unreachable(command);
  }
}

/** The coverage mark for a write that was refused because the store had reached its quota. */
export const QUOTA_REFUSAL_MARK = "a full store refused a write";

/** The refusals of a retry that do not reveal whether an earlier attempt took effect. */
const INCONCLUSIVE_REFUSALS: ReadonlySet<RefusalReason> = new Set([
  "session_expired",
  "response_dropped",
  "unauthenticated",
  "permission_denied",
]);

/** The failures after which an attempt certainly has no effect. */
const NOT_APPLIED_FAILURES: ReadonlySet<string> = new Set([
  "no_leader",
  "overloaded",
  "stopping",
  "lost",
  "quota_exceeded",
]);
const ATTEMPTS_MAX = 8;

/** The coverage marks for a read that allowed a lease, by how the leader actually confirmed it. */
export const LEASE_READ_MARKS = {
  lease: "a lease proved a read",
  quorum: "a quorum proved a read for which a lease would have done",
} as const satisfies Readonly<Record<ReadProof, string>>;
