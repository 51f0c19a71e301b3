// Observes a simulated run, and records each command of the log when the first node applies it. At
// the end of the run, `kv_workload.ts` calls `journal`, which matches each command with the client
// operation that requested it. The checks in `../history/` compare that journal with what the
// clients were told.

import {
  type CommandResult,
  decodeCommand,
  isLeaderCommand,
  type KvStateMachine,
  splitCaller,
} from "@raftkv/core/kv";
import type { Entry, NodeId } from "@raftkv/core/raft";
import type { Cluster } from "../cluster/cluster.ts";
import { type AuditRecord, type JournalEntry, type KvOperation, NOBODY } from "../history/mod.ts";
import type { SimulationObserver } from "../observe/observer.ts";

interface Written {
  readonly entry: Entry;
  readonly result: CommandResult;
  readonly audit: AuditRecord | null;
}

/** Records the log of one run. */
export class LogRecorder implements Partial<SimulationObserver> {
  readonly #written: Written[] = [];
  /**
   * The ids of the operations that sent each payload, in the order of sending. The key is Base64.
   */
  readonly #operationsByPayload = new Map<string, number[]>();
  readonly #own: ReadonlySet<string>;
  readonly #world: Cluster<CommandResult>;
  /** The audit record of the entry that a node is applying at the moment. */
  #audit: AuditRecord | null = null;

  /**
   * Creates an empty record.
   *
   * @param own The commands that the simulator proposes itself, which belong to no client.
   */
  constructor(world: Cluster<CommandResult>, own: readonly Uint8Array[]) {
    this.#world = world;
    this.#own = new Set(own.map(payloadToBase64));
  }

  /**
   * Records that an operation's payload is about to be proposed, for the first time or as a retry.
   */
  onAsked(operation: number, payload: Uint8Array): void {
    const text = payloadToBase64(payload);
    const askers = this.#operationsByPayload.get(text);
    if (askers === undefined) this.#operationsByPayload.set(text, [operation]);
    else if (!askers.includes(operation)) askers.push(operation);
  }

  onApplied(id: NodeId): void {
    this.#audit = null;
    const machine = this.#world.node(id).machine as KvStateMachine;
    machine.onAudited = ({ author, changed }) => this.#audit = { author, changed: changed! };
  }

  onCarriedOut(_id: NodeId, entry: Entry, result: unknown): void {
    const last = this.#written.at(-1)?.entry.index ?? 0;
    if (entry.index <= last) return;
    this.#written.push({ entry, result: result as CommandResult, audit: this.#audit });
  }

  /** Returns the log, with each command attributed to its operation in `history`. */
  journal(history: readonly KvOperation[]): JournalEntry[] {
    const answered = new Map<number, number>();
    for (const { id, outcome } of history) {
      const isApplied = outcome.kind === "answered" && outcome.answer.kind === "applied";
      if (isApplied && outcome.answer.kind === "applied") answered.set(outcome.answer.index, id);
    }
    const taken = new Set(answered.values());
    return this.#written.map(({ entry, result, audit }) => {
      const { index, term, timeMs, payload } = entry;
      const { caller, encoded } = splitCaller(payload);
      const command = decodeCommand(encoded);
      const text = payloadToBase64(payload);
      const isOwn = isLeaderCommand(command) || this.#own.has(text);
      const operation = isOwn
        ? null
        : answered.get(index) ?? this.#operationOf(text, { history, taken });
      if (operation !== null) taken.add(operation);
      return { index, term, timeMs, caller, command, result, audit, operation };
    });
  }

  /**
   * Finds the operation that requested a log entry for which no client got a response. Returns
   * `NOBODY` if no operation sent that payload. Several operations may have sent the same bytes.
   * They differ only in their times, so the earliest one that has no entry yet is chosen,
   * preferably one of unknown outcome.
   */
  #operationOf(
    text: string,
    { history, taken }: {
      readonly history: readonly KvOperation[];
      readonly taken: ReadonlySet<number>;
    },
  ): number {
    const askers = this.#operationsByPayload.get(text) ?? [];
    const free = askers.filter((id) => !taken.has(id));
    const unknown = free.find((id) => history[id]?.outcome.kind === "unknown");
    return unknown ?? free[0] ?? askers[0] ?? NOBODY;
  }
}

function payloadToBase64(payload: Uint8Array): string {
  return payload.toBase64();
}
