// The list of notable events, and their announcement to screen readers.

import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Player } from "../play/player.ts";
import { headlineOf } from "../record/summary.ts";
import { RuleLink } from "./rule.tsx";

const EVENTS_MAX = 40;
const ANNOUNCEMENT_INTERVAL_MS = 1_000;

/**
 * Lists the latest notable events up to the current frame, newest first. Clicking a time jumps to
 * that event.
 */
export function Events({ player }: { readonly player: Player }): VNode {
  const { frames } = player.recording;
  const shown = player.branch.notable.filter((at) => at <= player.index).slice(-EVENTS_MAX);
  const items = shown.flatMap((at) =>
    frames[at]!.notes.map(({ kind, text, rule }, position) => (
      <li key={`${at} ${position}`} class={kind}>
        <button
          type="button"
          title="Go back to this event"
          onClick={() =>
            player.seek(at)}
        >
          {((frames[at]!.atMs - frames[0]!.atMs) / 1_000).toFixed(3)}
        </button>
        <span>{text}</span>
        {rule && <RuleLink id={rule} />}
      </li>
    ))
  );
  return (
    <section id="events" aria-label="Events">
      <h2 class="eyebrow">What happened</h2>
      {items.length > 0 ? <ol>{items.reverse()}</ol> : <p class="quiet">Nothing notable yet.</p>}
      <Announcer player={player} />
    </section>
  );
}

/**
 * A live region for screen readers. While paused it announces each event; during playback it
 * announces the state of the cluster, at most once a second.
 */
function Announcer({ player }: { readonly player: Player }): VNode {
  const { frame, isPlaying } = player;
  const latest = useRef("");
  latest.current = frame.harm ?? headlineOf(frame);
  const [state, setState] = useState("");
  useEffect(() => {
    if (!isPlaying) return;
    const timer = setInterval(() => setState(latest.current), ANNOUNCEMENT_INTERVAL_MS);
    return () => clearInterval(timer);
  }, [isPlaying]);
  const event = new Set([frame.cause, ...frame.notes.map(({ text }) => text)]);
  return <p class="spoken" role="status">{isPlaying ? state : [...event].join(" ")}</p>;
}
