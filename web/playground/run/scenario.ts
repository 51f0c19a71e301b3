/**
 * A scenario: the cluster at the start, and the script that plays until the reader acts.
 *
 * @module
 */

import type { Frame } from "../record/frame.ts";
import type { RuleId } from "../rules.ts";

/** A verb of `actions.ts` with its arguments, such as `kill n1`. */
export type Action = string;

/** A state of the cluster that a script waits for. */
export type Condition = (frame: Frame) => boolean;

/** Actions, and conditions to wait for between them. */
export type Script = readonly (Action | Condition)[];

/** The cluster at the start. */
export interface Setup {
  readonly voters: readonly string[];
  readonly learners?: readonly string[];
  /** The term on every disk; 0 if not given. */
  readonly term?: number;
  /** Whether a leader has only one entry in flight to each follower. */
  readonly isOneByOne?: boolean;
  /** Applied bytes of log after which a snapshot is due. */
  readonly snapshotLogBytesMin?: number;
  /** Plays before the first frame. */
  readonly prelude: Script;
}

/** A lesson, the story of a bug, or a cluster to play with. */
export interface Scenario {
  readonly title: string;
  readonly intro: string;
  readonly setup: Setup;
  readonly steps: readonly Step[];
  /** The name of the bug that the nodes have. */
  readonly bug?: string;
}

/** A part of a scenario. Playback stops at its end. */
export interface Step {
  /** Asked before the step plays. */
  readonly question?: Question;
  readonly text: string;
  readonly rule: RuleId;
  readonly script: Script;
}

/** A guess about the next step. */
export interface Question {
  readonly text: string;
  readonly choices: readonly string[];
  /** The right one of the choices. */
  readonly answer: string;
}
