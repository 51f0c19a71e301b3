// A few keys that all clients overwrite and read. One order of the requests must explain each read.

import { linearize, type Model, type Operation, type Outcome } from "@raftkv/sim/history";
import type { World } from "../world/world.ts";

/** The number that a request writes; null for a read. Its answer is the value of the key afterwards. */
type Request = number | null;

/** A value of the key; 0 while it does not exist. */
type Value = number;

/** A request in progress. */
export interface OpenRequest {
  /** The number to write, which no other request writes. */
  readonly value: number;
  /** Records its end. */
  end(outcome: Outcome<Value>): void;
}

const REGISTER: Model<Value, Request, Value> = {
  initial: 0,
  fingerprint: String,
  step: (state, { request, outcome }) =>
    request !== null
      ? [request]
      : outcome.kind === "answered" && outcome.answer === state
      ? [state]
      : [],
};

/** The requests to each register. */
export class Registers {
  readonly #world: World;
  readonly #histories = new Map<string, Operation<Request, Value>[]>();
  #moments = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Records the start of a request. */
  begin(register: string, { client, isWrite }: { client: string; isWrite: boolean }): OpenRequest {
    const history = this.#histories.get(register) ?? [];
    this.#histories.set(register, history);
    const invoked = this.#moment();
    const id = invoked.order;
    const request = isWrite ? id : null;
    return {
      value: id,
      end: (outcome) =>
        history.push({ id, client, request, invoked, ended: this.#moment(), outcome }),
    };
  }

  /** Searches for an order of each register's requests. */
  judge(): void {
    for (const [register, history] of this.#histories) {
      const seen = new Set(
        history.map(({ outcome }) => outcome.kind === "answered" ? outcome.answer : null),
      );
      // A request of unknown outcome explains something only if a read has seen its value.
      const telling = history.filter(({ request, outcome }) =>
        outcome.kind !== "unknown" || (request !== null && seen.has(request))
      );
      const result = linearize(telling, REGISTER);
      if (result.kind === "linearizable") continue;
      const evidence = result.kind === "gave_up"
        ? "The search gave up"
        : `No order explains ${JSON.stringify(result.counterexample.due)}`;
      this.#world.fail("serializable", `${register}: ${evidence}`);
    }
  }

  #moment(): { readonly order: number; readonly timeMs: number } {
    return { order: ++this.#moments, timeMs: this.#world.nowMs };
  }
}
