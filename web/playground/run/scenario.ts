// A scenario: the cluster at the start, and the script that plays until the reader acts.

import type { Part } from "../parts.ts";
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
  /** The parts of the page at the start; all if not given. */
  readonly shows?: readonly Part[];
}

/** A scenario that shows only the parts of the page that it needs. */
export interface Lesson extends Scenario {
  /** Its line in the menu. */
  readonly summary: string;
  readonly shows: readonly Part[];
}

/** A part of a scenario. Playback stops at its end. */
export interface Step {
  /** Asked before the step plays. */
  readonly question?: Question;
  readonly text: string;
  /** The state at the end of the step. It appears only then, when the picture shows it too. */
  readonly result?: string;
  readonly rule?: RuleId;
  /** The parts that the text explains. They appear with it, and stay. */
  readonly shows?: readonly Part[];
  readonly script: Script;
}

/** A guess about the next step. */
export interface Question {
  readonly text: string;
  readonly choices: readonly string[];
  /** The right one of the choices. */
  readonly answer: string;
}
