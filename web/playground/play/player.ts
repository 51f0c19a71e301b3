// The playback position within the branches of a run, and the controls that change it.

import { type Frame, linkStateOf, nodeOf } from "../record/frame.ts";
import { FRAMES_MAX, type Recording } from "../run/run.ts";
import type { Action } from "../run/scenario.ts";
import { Branch } from "./branch.ts";
import { isIdleClusterMessage } from "../record/wording.ts";

/** Maximum number of timeline branches. Adding another drops the oldest, except for the original. */
const BRANCHES_MAX = 4;

/** Maximum number of frames that `skip` searches for the next one with notes. */
const SKIP_FRAMES_MAX = 300;

/**
 * Plays a recording. Dispatches `change` when the frame or a control changes, and `tick` when only
 * the time advances.
 */
export class Player extends EventTarget {
  readonly branches: Branch[];
  #branch: Branch;
  #index = 0;
  #nowMs = 0;
  #speed = 1;
  /**
   * Real milliseconds for which playback still holds the current frame before virtual time continues.
   */
  #holdMs = 0;
  /**
   * `waiting` means that playback has not started or has reached the end of a step; a user action
   * then resumes it. `paused` means that the user stopped it; it then stays stopped.
   */
  #state: "playing" | "waiting" | "paused" = "waiting";
  /** For each step of the script, the factor by which it plays faster to fit into `stepMsMax`. */
  readonly #stepSpeeds: readonly number[];

  /** @param options `stepMsMax` limits the real time that a step of the script takes at speed 1. */
  constructor(recording: Recording, index: number, { stepMsMax = Infinity } = {}) {
    super();
    const { frames, stepEnds } = recording;
    this.#stepSpeeds = stepEnds.map((end, at) =>
      Math.max(1, playbackDurationMsOf(frames.slice(stepEnds[at - 1] ?? 0, end + 1)) / stepMsMax)
    );
    this.#branch = new Branch(recording);
    this.branches = [this.#branch];
    this.#moveTo(index);
  }

  get branch(): Branch {
    return this.#branch;
  }

  get recording(): Recording {
    return this.#branch.recording;
  }

  get index(): number {
    return this.#index;
  }

  get frame(): Frame {
    return this.recording.frames[this.#index]!;
  }

  /** The current virtual time. It lies between the time of the current frame and that of the next. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get isPlaying(): boolean {
    return this.#state === "playing";
  }

  /**
   * Whether the user can act at the current frame: not in a simulator seed, and not from frame
   * `FRAMES_MAX` on.
   */
  get canAct(): boolean {
    return this.recording.branch !== undefined && this.#index < FRAMES_MAX;
  }

  /** The playback speed that the user has chosen; 1 is normal. */
  get speed(): number {
    return this.#speed;
  }

  set speed(speed: number) {
    this.#speed = speed;
    this.#changed(this.#state);
  }

  /** Plays to the end of the current step of the script. After the last step, it plays until paused. */
  play(): void {
    this.#changed("playing");
  }

  pause(): void {
    this.#changed("paused");
  }

  /** Pauses at a frame, or at the nearest that exists. */
  seek(index: number): void {
    this.#moveTo(index);
    this.#changed(this.recording.stepEnds.includes(index) ? "waiting" : "paused");
  }

  /** Pauses at the next frame with notes, in either direction, but not after `indexMax`. */
  skip(direction: 1 | -1, indexMax = Infinity): void {
    const { notable } = this.#branch;
    if (direction < 0) return this.seek(notable.findLast((at) => at < this.#index) ?? 0);
    let index = notable.find((at) => at > this.#index) ?? this.#index + 1;
    const limit = index + SKIP_FRAMES_MAX;
    while (index < limit && this.recording.frameAt(index)?.notes.length === 0) index++;
    this.seek(Math.min(index, indexMax));
  }

  /** Pauses in a branch at a virtual time. */
  seekTime(atMs: number, branch: Branch = this.#branch): void {
    this.#branch = branch;
    this.#moveTo(branch.indexAt(atMs));
    if (this.#index < branch.lastSeen) this.#nowMs = Math.max(this.#nowMs, atMs);
    this.#changed("paused");
  }

  /**
   * Performs a user action at the current time. If later frames were already seen or are scripted,
   * they are kept, and the action starts a new branch.
   */
  act(action: Action): void {
    if (!this.canAct) return;
    const frame = this.#index;
    const afterMs = Math.floor(this.#nowMs - this.frame.atMs);
    const branch = new Branch(this.recording.branch!({ frame, afterMs, action }));
    if (frame < Math.max(this.#branch.lastSeen, ...this.recording.stepEnds)) {
      if (this.branches.push(branch) > BRANCHES_MAX) this.branches.splice(1, 1);
    } else {
      this.branches[this.branches.indexOf(this.#branch)] = branch;
    }
    this.#branch = branch;
    this.#moveTo(frame + 1);
    this.#changed(this.#state === "paused" ? "paused" : "playing");
  }

  /** Advances playback by `realMs` milliseconds of real time. */
  advance(realMs: number): void {
    const start = this.#index;
    const step = this.recording.stepEnds.findIndex((end) => end > start);
    for (let leftMs = realMs * this.#speed * (this.#stepSpeeds[step] ?? 1); this.isPlaying;) {
      const heldMs = Math.min(leftMs, this.#holdMs);
      this.#holdMs -= heldMs;
      leftMs -= heldMs;
      if (this.#holdMs > 0) break;
      const next = this.recording.frameAt(this.#index + 1);
      if (next === undefined) return this.#changed("waiting");
      const pace = playbackRateOf(this.frame);
      const neededMs = (next.atMs - this.#nowMs) / pace;
      if (neededMs > leftMs) {
        this.#nowMs += leftMs * pace;
        break;
      }
      leftMs -= neededMs;
      this.#moveTo(this.#index + 1);
      if (this.recording.stepEnds.includes(this.#index)) this.#state = "waiting";
      else this.#holdMs = framePauseMsOf(this.frame);
    }
    this.dispatchEvent(new Event(this.#index === start ? "tick" : "change"));
  }

  #moveTo(index: number): void {
    this.recording.frameAt(index);
    this.#index = Math.max(0, Math.min(index, this.recording.frames.length - 1));
    this.#nowMs = this.frame.atMs;
    this.#holdMs = 0;
    this.#branch.reveal(this.#index);
  }

  #changed(state: "playing" | "waiting" | "paused"): void {
    this.#state = state;
    this.dispatchEvent(new Event("change"));
  }
}

/** Real milliseconds in which a message crosses the picture. */
const MESSAGE_ANIMATION_MS = { notable: 650, routine: 220 };

const ACTION_OR_VIOLATION_PAUSE_MS = 700;
const DISK_SYNC_PLAYBACK_RATE = 0.03;
const IDLE_PLAYBACK_RATE = 0.25;

/**
 * Returns how many virtual milliseconds pass per real millisecond between this frame and the next. At
 * a constant pace, messages would be too fast to follow or timeouts too long to wait for. So time
 * slows down while messages are in flight or a disk syncs.
 */
function playbackRateOf(frame: Frame): number {
  let pace = frame.nodes.some(({ disk }) => disk === "syncing")
    ? DISK_SYNC_PLAYBACK_RATE
    : IDLE_PLAYBACK_RATE;
  for (const { from, to, message, sentMs, dueMs } of frame.flights) {
    const arrives = linkStateOf(frame, [from, to]) !== "cut" && nodeOf(frame, to)?.role !== "down";
    const crossingMs =
      MESSAGE_ANIMATION_MS[arrives && !isIdleClusterMessage(message) ? "notable" : "routine"];
    if (dueMs > sentMs) pace = Math.min(pace, (dueMs - sentMs) / crossingMs);
  }
  return pace;
}

/** Returns the real milliseconds that playback takes from the first of these frames to the last. */
function playbackDurationMsOf(frames: readonly Frame[]): number {
  return frames.slice(0, -1).reduce(
    (sum, frame, at) =>
      sum + framePauseMsOf(frame) + (frames[at + 1]!.atMs - frame.atMs) / playbackRateOf(frame),
    0,
  );
}

/**
 * Returns how many real milliseconds playback holds a frame with an action or a violation. These take
 * no virtual time, and would otherwise flash by.
 */
function framePauseMsOf({ notes }: Frame): number {
  return notes.some(({ kind }) => kind === "action" || kind === "violation")
    ? ACTION_OR_VIOLATION_PAUSE_MS
    : 0;
}
