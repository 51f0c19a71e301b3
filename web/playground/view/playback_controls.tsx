// The controls of playback, and the present event.

import type { VNode } from "preact";
import type { PlaygroundSession } from "../play/link.ts";
import { stepPlayback, togglePlayback } from "./transport.ts";

type PlaybackButtonSpec = readonly [label: string, key: string, icon: string, onClick: () => void];

const SPEEDS = [0.25, 0.5, 1, 2, 4, 16];

/** Buttons to step and play, and the choice of speed. */
export function PlaybackControls(
  { session, hasDigest }: { readonly session: PlaygroundSession; readonly hasDigest: boolean },
): VNode {
  const { player } = session;
  const { frame, index, isPlaying } = player;
  const step = (direction: 1 | -1) => () => stepPlayback(session, { direction, skips: false });
  const skip = (direction: 1 | -1) => () => stepPlayback(session, { direction, skips: true });
  const toggle = () => togglePlayback(session);
  const buttons: readonly PlaybackButtonSpec[] = [
    ["Previous notable event", "Shift+Left", "M8 4 3 9l5 5M15 4l-5 5 5 5", skip(-1)],
    ["One event back", "Left", "M11 4 6 9l5 5", step(-1)],
    isPlaying
      ? ["Pause", "Space", "M5 4h1v10H5zM12 4h1v10h-1z", toggle]
      : ["Play", "Space", "M6 4l8 5-8 5z", toggle],
    ["One event forward", "Right", "M7 4l5 5-5 5", step(1)],
    ["Next notable event", "Shift+Right", "M3 4l5 5-5 5M10 4l5 5-5 5", skip(1)],
  ];
  return (
    <div class="transport">
      {buttons.map(([label, key, icon, onClick]) => (
        <button
          key={key}
          type="button"
          class={key === "Space" ? "primary" : ""}
          aria-label={label}
          title={`${label} (${key})`}
          onClick={onClick}
        >
          <svg viewBox="0 0 18 18" aria-hidden="true">
            <path d={icon} />
          </svg>
        </button>
      ))}
      <select
        aria-label="Speed"
        value={player.speed}
        onChange={(event) => player.speed = Number(event.currentTarget.value)}
      >
        {SPEEDS.map((speed) => <option key={speed} value={speed}>{speed}×</option>)}
      </select>
      <p id="cause">{frame.cause}</p>
      <p id="position" class="quiet">
        {((frame.atMs - player.recording.frames[0]!.atMs) / 1_000).toFixed(3)} s · event {index}
        {hasDigest && ` · digest ${frame.digest}`}
      </p>
    </div>
  );
}
