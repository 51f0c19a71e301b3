// Requests of clients. A client sends a request to some node, waits, sends it again to another if
// that can do no harm, and gives up in the end. The history has each request once, from its first
// sending to the answer that its client took.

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
import { logUniform } from "../clock/chance.ts";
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

/** Request of a client. */
export interface ClientRequest {
  readonly client: string;
  /** The node it goes to first; null for any. */
  readonly node: string | null;
  /** Operation. */
  readonly request: KvRequest;
  /** The sender of a command. Default: that of the options. */
  readonly caller?: Caller;
  /** Whether it has the key of an earlier request. Only the replay of the log checks its reply. */
  readonly isCopy?: boolean;
  /** Mode of reads that must be fresh. */
  readonly mode?: ReadMode;
  /** Told the answer, or null if there will be none. */
  readonly onEnd?: (answer: KvAnswer | null, operation: number) => void;
}

/** Options of the requests. */
export interface ClientRequestsOptions {
  /** The cluster. */
  readonly world: Cluster<CommandResult>;
  /** Source of chance that nothing else draws from. */
  readonly random: Random;
  /** Records the marks that were reached. */
  readonly marks: Marks;
  /** Writes everything down. */
  readonly recorder: HistoryRecorder<KvRequest, KvAnswer>;
  /** Records the client of each request. */
  readonly book: LogRecorder;
  /** The sender of commands that name none; null in a run without callers. */
  readonly caller: Caller | null;
  /** Whether the quota is so small that the store may drop an idempotency key at any time. */
  readonly isTight: boolean;
}

interface PendingRequest extends ClientRequest {
  readonly operation: number;
  readonly payload: Uint8Array | null;
  readonly timeoutMs: number;
  sendings: number;
  /** The term of the newest leader when it was sent first; 0 if there was none. */
  readonly term: number;
  /** Whether a sending may have had an effect. */
  isUnknown: boolean;
}

/** The requests of all clients. */
export class ClientRequests {
  /** Number of requests without an end. */
  openCount = 0;
  answeredCount = 0;
  readonly #options: ClientRequestsOptions;
  #isSettling = false;

  /** Begins with none. */
  constructor(options: ClientRequestsOptions) {
    this.#options = options;
  }

  /** Whether nothing is sent again. */
  get isSettling(): boolean {
    return this.#isSettling;
  }

  /** Whether a command takes effect once, however often it is sent. */
  mayRepeat(command: Command): boolean {
    const once = "once" in command ? command.once : undefined;
    return once !== undefined && ("session" in once || !this.#options.isTight);
  }

  /** Nothing is sent again from now on. */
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
    // Commands have one form in the log, whatever the form of the request.
    const request = encoded === null ? call.request : decodeCommand(encoded);
    const operation = recorder.invoke(call.client, request);
    this.openCount++;
    const timeoutMs = logUniform(random, { least: 200, most: 5_000 });
    const sent = { sendings: 0, isUnknown: false, term: this.#term };
    this.#send({ ...call, request, operation, payload, timeoutMs, ...sent });
  }

  #send(call: PendingRequest): void {
    const { world, book } = this.#options;
    const node = this.#nodeFor(call);
    const { request, payload, timeoutMs, operation } = call;
    call.sendings++;
    if (payload !== null) {
      book.onAsked(operation, payload);
      world.propose(node.id, payload, { timeoutMs, onEnd: (end) => this.#onEnd(call, end) });
      return;
    }
    const { isLinearizable } = request as ReadRequest;
    const { mode = "linearizable" } = call;
    const sent = { node, term: this.#term };
    const committed = Math.max(...world.nodes.map((each) => each.status()?.commitIndex ?? 0));
    const onEnd = (end: RequestEnd<CommandResult>) => {
      // The history shows a missing entry only if it changed a key of the read.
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

  /**
   * Whether a request was sent under a leader, and a leader of another term has taken over since.
   */
  #isOfAnother(term: number): boolean {
    return term > 0 && this.#term > term;
  }

  #nodeFor({ node, sendings }: PendingRequest): SimulatedNode<CommandResult> {
    const { world, random } = this.#options;
    if (node !== null && sendings === 0 && world.node(node).isUp) return world.node(node);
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
      if (this.#isOfAnother(term)) {
        marks.hit("a read was asked for under one leader and answered under another");
      }
      this.#serve(call, node, proof);
    } else if (this.#mayGoOn(call)) this.#sendLater(call);
    else this.#end(call, null);
  }

  #serve(call: PendingRequest, node: SimulatedNode<CommandResult>, proof?: ReadProof): void {
    const { machine } = node;
    const request = call.request as ReadRequest;
    const answer = machine === null ? null : read(machine as unknown as KvReader, request);
    this.#end(call, answer === null || proof === undefined ? answer : { ...answer, proof });
  }

  #onEnd(call: PendingRequest, end: RequestEnd<CommandResult>): void {
    const { marks } = this.#options;
    if (end.kind === "applied") {
      const { index, result } = end;
      const isVoid = result.kind === "refused" || "replayed" in result;
      if (call.isCopy === true && isVoid) return this.#end(call, null);
      if ("replayed" in result && result.replayed === true) {
        marks.hit("an answer was given again");
        if (this.#isOfAnother(call.term)) {
          marks.hit("an answer was given again by another leader");
        }
      }
      const isLost = call.isUnknown && result.kind === "refused" && INCONCLUSIVE.has(result.reason);
      this.#end(call, isLost ? null : { kind: "applied", index, result });
      return;
    }
    if (end.kind === "failed" && end.reason === "quota_exceeded") {
      marks.hit(FULL_MARK);
      const isJustified = this.#options.isTight && mayGrow(call.request as Command);
      invariant(isJustified, "I54 quota: only a full store refuses, and only growth", () => end);
    }
    const isCertain = end.kind === "failed" && CERTAIN_FAILURES.has(end.reason);
    call.isUnknown ||= !isCertain;
    const mayRepeat = !call.isUnknown || this.mayRepeat(call.request as Command);
    if (mayRepeat && this.#mayGoOn(call)) this.#sendLater(call);
    else this.#end(call, null);
  }

  #mayGoOn({ sendings }: PendingRequest): boolean {
    return !this.#isSettling && sendings < SENDINGS_MAX && this.#options.random() < 0.8;
  }

  #sendLater(call: PendingRequest): void {
    const { world, random } = this.#options;
    world.queue.after(logUniform(random, { least: 10, most: 300 }), () => {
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

function read(machine: KvReader, request: ReadRequest): ReadAnswer | null {
  const { start, end, limit } = request;
  const { revision, compactRevision } = machine;
  const asked = request.revision ?? revision;
  if (asked < compactRevision) return null;
  // A node that is behind its client's revision shows it by its own revision.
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

/** Whether a command may take memory. A full store must accept all others. */
function mayGrow(command: Command | Operation | EtcdOperation): boolean {
  switch (command.kind) {
    case "etcd_txn":
    case "commit":
      return [...command.operations, ...command.otherwise ?? []].some(mayGrow);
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

/** The mark of a store at its quota. */
export const FULL_MARK = "a full store refused a write";

/** Refusals that do not show whether an earlier sending had an effect. */
const INCONCLUSIVE: ReadonlySet<RefusalReason> = new Set([
  "session_expired",
  "unauthenticated",
  "permission_denied",
]);

/** Ends after which a request certainly has no effect. */
const CERTAIN_FAILURES: ReadonlySet<string> = new Set([
  "no_leader",
  "overloaded",
  "stopping",
  "lost",
  "quota_exceeded",
]);
const SENDINGS_MAX = 8;

/** Returns the proof of a read for which a lease would do. */
export const LEASE_READ_MARKS = {
  lease: "a lease proved a read",
  quorum: "a quorum proved a read for which a lease would have done",
} as const satisfies Readonly<Record<ReadProof, string>>;
