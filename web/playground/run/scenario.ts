// A scenario: the cluster at the start, and the script that plays until the reader acts.

import type { HideablePagePart } from "../parts.ts";
import type { Frame } from "../record/frame.ts";
import type { RuleId } from "../rules.ts";

/** A verb of `actions.ts` with its arguments, such as `kill n1`. */
export type Action = string;

/** A state of the cluster that a script waits for. */
export type Condition = (frame: Frame) => boolean;

/** Actions, and conditions to wait for between them. */
export type Script = readonly (Action | Condition)[];

/** The initial configuration and state of a scenario's cluster. */
export interface ScenarioClusterSetup {
  readonly voters: readonly string[];
  readonly learners?: readonly string[];
  /** The term that every node starts with; 0 if not given. */
  readonly term?: number;
  /** Whether a leader has only one entry in flight to each follower. */
  readonly isOneByOne?: boolean;
  /** Applied bytes of log after which a snapshot is due. */
  readonly snapshotLogBytesMin?: number;
  /** A script that runs unseen before the first frame, for example to elect a leader. */
  readonly prelude: Script;
}

/**
 * A lesson, the demonstration of a bug, or a sandbox: an initial cluster and the steps of its script.
 */
export interface Scenario {
  readonly title: string;
  readonly intro: string;
  readonly setup: ScenarioClusterSetup;
  readonly steps: readonly Step[];
  /** The name of the bug to inject into the nodes, a key of `BUGS`. */
  readonly bug?: string;
  /** The parts of the page at the start; all if not given. */
  readonly shows?: readonly HideablePagePart[];
}

/** A scenario that shows only the parts of the page that it needs. */
export interface Lesson extends Scenario {
  /** The description of the lesson in the menu. */
  readonly summary: string;
  readonly shows: readonly HideablePagePart[];
}

/** One step of a scenario: its text and its script. Playback stops at the end of each step. */
export interface Step {
  /** A quiz question that the user answers before the step plays. */
  readonly question?: Question;
  readonly text: string;
  /**
   * Text about the state at the end of the step. It appears only once the diagram has reached that
   * state.
   */
  readonly result?: string;
  readonly rule?: RuleId;
  /** The parts of the page that this step explains. They appear with the step, and stay visible. */
  readonly shows?: readonly HideablePagePart[];
  readonly script: Script;
}

/** A multiple-choice question about what will happen in the next step. */
export interface Question {
  readonly text: string;
  readonly choices: readonly string[];
  /** The correct item of `choices`. */
  readonly answer: string;
}
