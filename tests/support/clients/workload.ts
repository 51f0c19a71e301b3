// The production client in the simulator: programs that write, watch and lock through it, over a
// network that is slow and loses answers, while nodes and disks fail.

import { pcg32 } from "@raftkv/core";
import type { CommandResult } from "@raftkv/core/kv";
import { connect } from "@raftkv/client";
import {
  KV,
  type Violation,
  type Workload,
  type WorkloadKind,
  type WorkloadOptions,
} from "@raftkv/sim";
import { ClientHistory } from "./history.ts";
import type { World } from "./http_adapter.ts";
import { check } from "./checker.ts";
import { follow, lock, Notes, type Program, write } from "./programs.ts";
import { Wire } from "./wire.ts";

/** The key-value store, and programs that use it through the production client. */
export const CLIENTS: WorkloadKind<CommandResult> = {
  name: "clients",
  marks: ["a lock was lost by its holder"],
  createMachine: KV.createMachine,
  create: (options) => new ClientsWorkload(options),
  probe: KV.probe,
};

/** Number of programs, each of which does everything. */
const PROGRAMS = 3;

class ClientsWorkload implements Workload {
  readonly #options: WorkloadOptions<CommandResult>;
  readonly #notes = new Notes();
  readonly #revisions: ClientHistory;
  readonly #wire: Wire;
  readonly #failures: Violation[] = [];
  #openCount = 0;
  #isOver = false;

  constructor(options: WorkloadOptions<CommandResult>) {
    this.#options = options;
    this.#revisions = new ClientHistory(options.world);
    this.#wire = new Wire(options.world, options.random);
  }

  get openCount(): number {
    return this.#openCount;
  }

  get answeredCount(): number {
    return this.#notes.answered;
  }

  begin(): void {
    for (let at = 1; at <= PROGRAMS; at++) void this.#run(`c${at}`);
  }

  act(): void {}

  settle(): void {
    this.#isOver = true;
    this.#wire.isCalm = true;
  }

  judge(): readonly Violation[] {
    const { marks, world } = this.#options;
    const { holdings } = this.#notes;
    const clocksAreRight = world.nodes.every(({ clock }) => clock.isWallRight);
    if (holdings.some(({ wasLost }) => wasLost)) marks.hit("a lock was lost by its holder");
    return [
      ...this.#failures,
      ...check(this.#notes, { changes: this.#revisions, clocksAreRight }),
    ];
  }

  async #run(name: string): Promise<void> {
    const { world, random } = this.#options;
    const kv = connect({
      endpoints: endpointsOf(world),
      discover: false,
      fetch: this.#wire.fetch,
      timers: this.#wire.timers,
      random: pcg32(Math.floor(random() * 2 ** 32)),
    });
    const program: Program = {
      name,
      kv,
      random: pcg32(Math.floor(random() * 2 ** 32)),
      timers: this.#wire.timers,
      notes: this.#notes,
      isOver: () => this.#isOver,
    };
    const actions = [write, follow, lock].map(async (action) => {
      this.#openCount++;
      world.trace.note(`${name} begins to ${action.name}`);
      try {
        await action(program);
      } catch (error) {
        const evidence = error instanceof Error ? `${error.stack}` : String(error);
        this.#failures.push({ invariant: `${action.name} never fails for good`, evidence });
      }
      this.#openCount--;
      world.trace.note(`${name} has ended to ${action.name}`);
    });
    await Promise.all(actions);
    await kv.close();
  }
}

function endpointsOf({ nodes }: World): string[] {
  return nodes.map(({ id }) => Wire.urlOf(id));
}
