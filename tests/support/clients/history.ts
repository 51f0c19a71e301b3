// The content of the store at each revision, as the first node that reached it reports.

import { invariant } from "@raftkv/core";
import { type Key, keyFromBytes, type KvEvent, type KvStateMachine } from "@raftkv/core/kv";
import type { World } from "./http_adapter.ts";

/** One change of one key. */
export interface Change {
  readonly revision: number;
  readonly key: string;
  /** Null if the key was deleted. */
  readonly value: string | null;
}

/** Every change, in its order. */
export class ClientHistory {
  readonly changes: Change[] = [];
  #revision = 1;
  #index = 0;

  /** Records the entries that the nodes of a world apply. */
  constructor(world: World) {
    world.witnesses.add({
      onCarriedOut: (id, { index }) => {
        if (index <= this.#index) return;
        this.#index = index;
        const machine = world.node(id).machine as unknown as KvStateMachine | null;
        invariant(machine !== null, "a node that applies runs", () => id);
        while (this.#revision < machine.revision) this.#note(machine, ++this.#revision);
      },
    });
  }

  /** Returns the value of a key at a revision; null if there was none. */
  valueAt(key: string, revision: number): string | null {
    const last = this.changes.findLast((each) => each.key === key && each.revision <= revision);
    return last?.value ?? null;
  }

  #note(machine: KvStateMachine, revision: number): void {
    const everything = (_: Key) => true;
    for (const event of Iterator.from(machine.eventsAt(revision, everything))) {
      this.changes.push({ revision, ...changeOf(event) });
    }
  }
}

function changeOf(event: KvEvent): Pick<Change, "key" | "value"> {
  if (event.kind === "delete") return { key: event.key, value: null };
  const { key, value } = event.record;
  return { key, value: keyFromBytes(value) };
}
