// Records each state that a node of any store has had, so that the checks of backups and restores can
// tell whether a store once had a state. A state is known by its hash, which covers all commands so far
// and their results.

import { crc32 } from "node:zlib";
import type { Entry } from "@raftkv/core/raft";
import type { ReplicaLoopParts } from "@raftkv/server";
import type { World } from "../world/world.ts";

/** The state of a store after a command. */
export interface AppliedState {
  readonly storeId: string;
  readonly index: number;
  readonly hash: string;
  readonly revision: number;
  /** Identifies the command; null for the state with which a node has started. */
  readonly command: string | null;
  /** The true date at which the first node had the state, in milliseconds since 1970. */
  readonly dateMs: number;
}

/** The members that both kinds of state machine have. */
export interface IdentifiedMachine {
  readonly storeId: string | null;
  readonly stateHash: string;
  readonly revision: number;
}

/** The states that the nodes of a run have had. */
export class AppliedStates {
  readonly #world: World;
  /** The states of each store by their index. An index has several once a history has forked. */
  readonly #stores = new Map<string, Map<number, AppliedState[]>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Records the state of a node that starts, and from then on its state after each command. */
  follow({ machine, store }: ReplicaLoopParts): void {
    const state = machine as unknown as IdentifiedMachine;
    this.#record(state, { index: store.recovered.snapshot?.last.index ?? 0, command: null });
    const apply = machine.apply.bind(machine);
    machine.apply = (entry) => {
      const result = apply(entry);
      this.#record(state, { index: entry.index, command: commandOf(entry) });
      return result;
    };
  }

  /** Returns the states of a store, in the order of their indexes. */
  of(storeId: string): readonly AppliedState[] {
    return [...this.#stores.get(storeId)?.values() ?? []].flat().sort((a, b) => a.index - b.index);
  }

  /** Whether a node of a store has applied a command. */
  hasApplied(storeId: string, entry: Entry): boolean {
    const wanted = commandOf(entry);
    return !!this.#stores.get(storeId)?.get(entry.index)?.some(({ command }) => command === wanted);
  }

  #record(
    { storeId, stateHash: hash, revision }: IdentifiedMachine,
    { index, command }: Pick<AppliedState, "index" | "command">,
  ): void {
    if (storeId === null) return;
    const states = this.#stores.getOrInsertComputed(storeId, () => new Map())
      .getOrInsertComputed(index, (): AppliedState[] => []);
    const isKnown = (state: AppliedState) =>
      state.hash === hash && (command === null || state.command === command);
    if (states.some(isKnown)) return;
    const dateMs = this.#world.startDateMs + this.#world.nowMs;
    states.push({ storeId, index, hash, revision, command, dateMs });
  }
}

function commandOf({ term, timeMs, payload }: Entry): string {
  return `${term} ${timeMs} ${crc32(payload)}`;
}
