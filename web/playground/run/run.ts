// A run is the sequence of frames that follows from a scenario and the user's actions. It is
// deterministic, so a URL holds only those inputs, and an action in the past replays the run up to
// there.

import type { Frame } from "../record/frame.ts";
import { performAction } from "./actions.ts";
import { bugSwitch } from "./bug_switch.ts";
import type { Action, Scenario, Script } from "./scenario.ts";
import { World } from "./world.ts";

/** An action of the user, and the point in the run at which it happens. */
export interface UserMove {
  /** Index of the frame after which the action happens. */
  readonly frame: number;
  /** Whole virtual milliseconds since that frame. */
  readonly afterMs: number;
  readonly action: Action;
}

/** The frames of a run, as the player reads them. */
export interface Recording {
  /** The frames that exist so far. */
  readonly frames: readonly Frame[];
  readonly moves: readonly UserMove[];
  /** Index of the last frame of each step of the script. */
  readonly stepEnds: readonly number[];
  /** Returns a frame, and simulates up to it if needed; undefined beyond the end. */
  frameAt(index: number): Frame | undefined;
  /**
   * Returns a new run in which `move` replaces all moves from its frame on. Absent if the user cannot
   * act, as in a simulator seed.
   */
  branch?(move: UserMove): Recording;
}

/**
 * The highest frame index in a `Run`. It bounds memory use, and the time to replay the run for a
 * move.
 */
export const FRAMES_MAX = 30_000;

/** Longest virtual time that a script waits for a condition. */
const CONDITION_WAIT_MS_MAX = 2_000;

/** Simulates a scenario and records its frames. The script stops at the user's first move. */
export class Run implements Recording {
  readonly frames: Frame[] = [];
  readonly stepEnds: number[] = [];
  readonly moves: readonly UserMove[];
  /** Number of script conditions that did not become true within `CONDITION_WAIT_MS_MAX` of virtual time. */
  unmetConditionCount = 0;
  readonly #scenario: Scenario;
  readonly #world: World;
  /**
   * The injected bug, if any. It is off during the prelude, so that each scenario starts with an
   * intact cluster.
   */
  readonly #bug: string | null = null;

  /** @throws {RangeError} if a move is impossible */
  constructor(scenario: Scenario, moves: readonly UserMove[] = []) {
    this.#scenario = scenario;
    this.moves = moves;
    bugSwitch.name = null;
    this.#world = new World(scenario.setup);
    // The nodes connect within three milliseconds.
    this.#advanceTo(3);
    this.#play(scenario.setup.prelude, Infinity);
    this.frames.splice(0, Infinity, { ...this.#last, cause: "The run begins.", notes: [] });
    bugSwitch.name = this.#bug = scenario.bug ?? null;
    for (const { script } of scenario.steps) {
      if (!this.#play(script, moves[0]?.frame ?? Infinity)) break;
      this.stepEnds.push(this.frames.length - 1);
    }
    for (const move of moves) this.#move(move);
  }

  frameAt(index: number): Frame | undefined {
    bugSwitch.name = this.#bug;
    const { queue } = this.#world.cluster;
    while (this.frames.length <= Math.min(index, FRAMES_MAX)) {
      // Nothing more happens if all nodes are down, or if those that run cannot campaign.
      if (queue.nextMs > this.#last.atMs + 30_000) break;
      this.#add(this.#world.step());
    }
    return this.frames[index];
  }

  branch(move: UserMove): Run {
    return new Run(this.#scenario, [...this.moves.filter(({ frame }) => frame < move.frame), move]);
  }

  get #last(): Frame {
    return this.frames.at(-1)!;
  }

  /** Runs a script, but not beyond the frame `limit`. Returns whether the script finished. */
  #play(script: Script, limit: number): boolean {
    for (const line of script) {
      if (typeof line === "string") {
        if (this.frames.length > limit) return false;
        this.#perform(line);
        continue;
      }
      const deadlineMs = this.#last.atMs + CONDITION_WAIT_MS_MAX;
      while (!line(this.#last)) {
        if (this.frames.length > limit) return false;
        if (this.#last.atMs < deadlineMs && this.frameAt(this.frames.length)) continue;
        this.unmetConditionCount++;
        break;
      }
    }
    return true;
  }

  #move({ frame, afterMs, action }: UserMove): void {
    if (this.frameAt(frame) === this.#last && afterMs > 0) {
      this.#advanceTo(this.#last.atMs + afterMs);
    }
    if (this.frames.length !== frame + 1) {
      throw new RangeError(`"${action}" cannot happen ${afterMs} ms after event ${frame}`);
    }
    this.#perform(action);
  }

  #advanceTo(atMs: number): void {
    const { queue } = this.#world.cluster;
    while (queue.nextMs < atMs) this.#add(this.#world.step());
    queue.advanceTo(atMs);
  }

  #perform(action: Action): void {
    this.#add(this.#world.record(() => performAction(this.#world, action)));
  }

  #add(frame: Frame | null): void {
    if (frame !== null) this.frames.push(frame);
  }
}
