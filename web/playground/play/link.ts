// Parses and builds playground URLs. The fragment names a scenario or a seed, the user's actions, a
// frame and its digest. web/playground/README.md lists the fields.

import { NODES_MAX } from "../run/actions.ts";
import { FRAMES_MAX, type Recording, Run, type UserMove } from "../run/run.ts";
import type { Scenario } from "../run/scenario.ts";
import { BUGS, bugScenarioOf } from "../scenarios/bugs.ts";
import { clusterWithLeaderAndOneWrite } from "../scenarios/conditions.ts";
import { LESSONS } from "../scenarios/lessons.ts";
import { nodeStopScenario } from "../scenarios/what_if.ts";
import { Player } from "./player.ts";

/** Maps the URL field that selects each kind of run to the other fields that this kind accepts. */
const URL_FIELDS_BY_RUN_KIND = {
  seed: ["without", "storm-ms", "bug"],
  lesson: ["do"],
  bug: ["fixed", "do"],
  from: ["stop", "do"],
  nodes: ["do"],
} as const;

/** The longest that a step of a lesson animates. A step with more events plays faster. */
const LESSON_STEP_ANIMATION_MS_MAX = 10_000;

/** The run that a playground URL describes, with its text and its player. */
export interface PlaygroundSession {
  readonly kind: keyof typeof URL_FIELDS_BY_RUN_KIND;
  readonly fields: URLSearchParams;
  readonly story: Pick<Scenario, "title" | "intro" | "steps" | "shows">;
  readonly player: Player;
  /** Whether the replay produced a different digest than the one in the URL. */
  readonly hasDiverged: boolean;
}

type OpenedRun = Pick<PlaygroundSession, "story"> & { readonly recording: Recording };

/**
 * Simulates the run that a URL fragment describes, and positions the player at the requested frame.
 *
 * @throws {RangeError} with the reason, if the link is malformed
 */
export async function simulateLinkedRun(fragment: string): Promise<PlaygroundSession> {
  const fields = new URLSearchParams(fragment.replace(/^#/, ""));
  const kind =
    (Object.keys(URL_FIELDS_BY_RUN_KIND) as PlaygroundSession["kind"][]).find((name) =>
      fields.has(name)
    ) ??
      "nodes";
  const known: readonly string[] = [kind, ...URL_FIELDS_BY_RUN_KIND[kind], "at", "digest"];
  for (const name of fields.keys()) {
    if (!known.includes(name)) throw new RangeError(`The field "${name}" has no meaning here`);
  }
  const at = parseIntegerField(fields, "at");
  const { story, recording } = kind === "seed"
    ? await openSeed(fields)
    : openScenario(kind, fields);
  const last = kind === "seed" || recording.moves.length > 0 ? recording.frames.length - 1 : 0;
  const player = new Player(recording, at ?? last, {
    stepMsMax: kind === "lesson" ? LESSON_STEP_ANIMATION_MS_MAX : Infinity,
  });
  player.branch.reveal(last);
  const hasDiverged = fields.has("digest") && fields.get("digest") !== player.frame.digest;
  return { kind, fields, story, player, hasDiverged };
}

/** Returns the URL fragment that replays a session up to its current frame. */
export function linkTo({ fields, player }: PlaygroundSession): string {
  const link = new URLSearchParams(
    [...fields].filter(([name]) => !["do", "at", "digest"].includes(name)),
  );
  for (const { frame, afterMs, action } of player.recording.moves) {
    link.append("do", `${frame} ${afterMs} ${action}`);
  }
  return `#${new URLSearchParams([...link, ["at", `${player.index}`], [
    "digest",
    player.frame.digest,
  ]])}`;
}

function openScenario(kind: PlaygroundSession["kind"], fields: URLSearchParams): OpenedRun {
  const story = scenarioOf(kind, fields);
  return { story, recording: new Run(story, fields.getAll("do").map(parseMove)) };
}

function scenarioOf(kind: PlaygroundSession["kind"], fields: URLSearchParams): Scenario {
  if (kind === "lesson") return LESSONS.get(parseChoiceField(fields, kind, LESSONS))!;
  if (kind === "bug") {
    return bugScenarioOf(parseChoiceField(fields, kind, BUGS), { isFixed: fields.has("fixed") });
  }
  if (kind === "from") return nodeStopScenario(fields.get(kind)!, fields.get("stop"));
  const size = parseIntegerField(fields, "nodes") ?? 5;
  if (size < 1 || size > NODES_MAX) {
    throw new RangeError(`A cluster has 1 to ${NODES_MAX} nodes here`);
  }
  return {
    title: "Try to lose a write",
    intro:
      "These nodes run the Raft code of RaftKV on a simulated network and disks. They store one value, x. Write it, break something, and go back in time to try again.",
    setup: clusterWithLeaderAndOneWrite(size),
    steps: [],
  };
}

async function openSeed(fields: URLSearchParams): Promise<OpenedRun> {
  const seed = parseIntegerField(fields, "seed")!;
  const options = {
    without: fields.get("without")?.split(",") ?? [],
    stormMsMax: parseIntegerField(fields, "storm-ms") ?? Infinity,
    bug: fields.has("bug") ? parseChoiceField(fields, "bug", BUGS) : null,
  };
  const { recordSeed } = await import("../run/seed.ts");
  const { recording, report } = await recordSeed(seed, options);
  const title = `Seed ${seed} ${report.violation === null ? "passes" : "fails"}`;
  return { recording, story: { title, intro: `${report.plan}.`, steps: [] } };
}

function parseMove(text: string): UserMove {
  const [, frame, afterMs, action] = /^(\d+) (\d{1,5}) (.+)$/.exec(text) ?? [];
  if (action === undefined || Number(frame) >= FRAMES_MAX) {
    throw new RangeError(`"${text}" is not a valid move: Expected "EVENT MS ACTION"`);
  }
  return { frame: Number(frame), afterMs: Number(afterMs), action };
}

function parseChoiceField(
  fields: URLSearchParams,
  name: string,
  choices: ReadonlyMap<string, unknown>,
): string {
  const key = fields.get(name) ?? "";
  if (choices.has(key)) return key;
  throw new RangeError(
    `There is no ${name} "${key}". Choose from ${[...choices.keys()].join(", ")}`,
  );
}

function parseIntegerField(fields: URLSearchParams, name: string): number | null {
  const text = fields.get(name);
  if (text === null) return null;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new RangeError(`"${name}" must be a whole number, not "${text}"`);
}
