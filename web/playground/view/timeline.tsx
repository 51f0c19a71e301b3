// The roles and terms of all nodes over time. Branches stand below each other, on one scale.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Branch } from "../play/branch.ts";
import type { Player } from "../play/player.ts";
import { headlineOf } from "../record/summary.ts";
import { roleName } from "../record/wording.ts";
import { termClass } from "./term_class.ts";

/** The time axis grows in steps of this length, so that the timeline is seldom rescaled. */
const AXIS_GROWTH_STEP_MS = 250;

interface TimeAxisRange {
  readonly startMs: number;
  readonly lengthMs: number;
}

/** Shows each branch with one row of roles per node, overlaid by a slider that seeks in time. */
export function Timeline({ player }: { readonly player: Player }): VNode {
  const { branches } = player;
  const startMs = player.recording.frames[0]!.atMs;
  const endMs = Math.max(
    ...branches.map(({ recording, lastSeen }) => recording.frames[lastSeen]!.atMs),
  );
  const lengthMs = (Math.floor((endMs - startMs) / AXIS_GROWTH_STEP_MS) + 1) * AXIS_GROWTH_STEP_MS;
  return (
    <div id="timeline">
      {branches.map((branch, at) => (
        <div key={at} class={branch === player.branch ? "branch current" : "branch"}>
          {branches.length > 1 && (
            <p>
              <button
                type="button"
                aria-pressed={branch === player.branch}
                onClick={() => player.seekTime(player.nowMs, branch)}
              >
                Future {at + 1}
              </button>
              {describeBranch(branch)}
            </p>
          )}
          <div class="lanes">
            <NodeRoleLanes branch={branch} startMs={startMs} lengthMs={lengthMs} />
            <span
              class="cursor"
              style={{ left: formatCssPercent(player.frame.atMs - startMs, lengthMs) }}
            />
            <input
              type="range"
              aria-label={`Milliseconds in future ${at + 1}`}
              max={lengthMs}
              value={Math.round(player.nowMs - startMs)}
              onInput={(event) =>
                player.seekTime(startMs + event.currentTarget.valueAsNumber, branch)}
            />
          </div>
        </div>
      ))}
    </div>
  );
}

/** Describes the user's last action in a branch, and the state at the last frame seen. */
function describeBranch({ recording: { frames, moves }, lastSeen }: Branch): string {
  const move = moves.at(-1);
  const end = frames[lastSeen]!;
  return `${move ? frames[move.frame + 1]!.cause : "Left alone."} ${end.harm ?? headlineOf(end)}`;
}

function NodeRoleLanes(
  { branch, startMs, lengthMs }: TimeAxisRange & { readonly branch: Branch },
): VNode {
  const { recording: { frames }, lastSeen, lanes, notable } = branch;
  const left = (atMs: number) => formatCssPercent(atMs - startMs, lengthMs);
  return useMemo(() => (
    <div aria-hidden="true">
      <div class="marks">
        {notable.map((at) => {
          const { atMs, notes } = frames[at]!;
          const note = notes.findLast(({ kind }) => kind !== "protocol");
          return note && <i key={at} class={note.kind} style={{ left: left(atMs) }} />;
        })}
      </div>
      {[...lanes].map(([id, periods]) => (
        <div key={id} class="lane">
          <b>{id.slice(-4)}</b>
          {periods.map((period, at) => {
            const { role, term, fromMs } = period;
            const toMs = periods[at + 1]?.fromMs ?? frames[lastSeen]!.atMs;
            return (
              <span
                key={at}
                class={`${role} ${termClass(role === "down" ? 0 : term)}`}
                style={{ left: left(fromMs), width: formatCssPercent(toMs - fromMs, lengthMs) }}
              >
                <span>{role === "down" ? role : `${roleName(period)} t${term}`}</span>
              </span>
            );
          })}
        </div>
      ))}
    </div>
  ), [branch, lastSeen, lengthMs]);
}

function formatCssPercent(part: number, whole: number): string {
  return `${100 * part / whole}%`;
}
