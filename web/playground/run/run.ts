// A run: the frames that follow from a scenario and the moves of the reader. Equal inputs give equal
// frames, so a link holds only the inputs, and a move in the past plays the run again up to there.

import type { Frame } from "../record/frame.ts";
import { perform } from "./actions.ts";
import { bugSwitch } from "./bug_switch.ts";
import type { Action, Scenario, Script } from "./scenario.ts";
import { World } from "./world.ts";

/** An action of the reader. */
export interface Move {
  /** The frame that it follows. */
  readonly frame: number;
  /** Whole virtual milliseconds since that frame. */
  readonly afterMs: number;
  readonly action: Action;
}

/** Frames to play. */
export interface Recording {
  /** The frames that exist so far. */
  readonly frames: readonly Frame[];
  readonly moves: readonly Move[];
  /** The last frame of each step of the script. */
  readonly stepEnds: readonly number[];
  /** Returns a frame, and simulates up to it if needed; undefined beyond the end. */
  frameAt(index: number): Frame | undefined;
  /** Returns the run in which this move replaces all later ones; absent if the reader cannot act. */
  branch?(move: Move): Recording;
}

/** Length of the longest run: it bounds the memory, and the time that a move takes. */
export const FRAMES_MAX = 30_000;

/** Longest virtual time that a script waits for a condition. */
const WAIT_MS_MAX = 2_000;

/** A run of a scenario. The first move ends the script. */
export class Run implements Recording {
  readonly frames: Frame[] = [];
  readonly stepEnds: number[] = [];
  readonly moves: readonly Move[];
  /** Number of conditions that the script waited for in vain. */
  unmetCount = 0;
  readonly #scenario: Scenario;
  readonly #world: World;
  /** Null during the prelude, so that every story begins with a sound cluster. */
  readonly #bug: string | null = null;

  /** @throws {RangeError} if a move is impossible */
  constructor(scenario: Scenario, moves: readonly Move[] = []) {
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

  branch(move: Move): Run {
    return new Run(this.#scenario, [...this.moves.filter(({ frame }) => frame < move.frame), move]);
  }

  get #last(): Frame {
    return this.frames.at(-1)!;
  }

  /** Plays a script up to frame `limit` at most. Returns whether it came to its end. */
  #play(script: Script, limit: number): boolean {
    for (const line of script) {
      if (typeof line === "string") {
        if (this.frames.length > limit) return false;
        this.#perform(line);
        continue;
      }
      const deadlineMs = this.#last.atMs + WAIT_MS_MAX;
      while (!line(this.#last)) {
        if (this.frames.length > limit) return false;
        if (this.#last.atMs < deadlineMs && this.frameAt(this.frames.length)) continue;
        this.unmetCount++;
        break;
      }
    }
    return true;
  }

  #move({ frame, afterMs, action }: Move): void {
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
    this.#add(this.#world.record(() => perform(this.#world, action)));
  }

  #add(frame: Frame | null): void {
    if (frame !== null) this.frames.push(frame);
  }
}
