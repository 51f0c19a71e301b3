// The hooks that connect views to the player, the keyboard, the address bar and the rule book.

import { useEffect, useLayoutEffect, useReducer, useState } from "preact/hooks";
import { linkTo, type PlaygroundSession } from "../play/link.ts";
import type { Player } from "../play/player.ts";
import type { RuleBook } from "../rules.ts";
import { isKeyboardFocus } from "./focus_origin.ts";
import { stepPlayback, togglePlayback } from "./transport.ts";

/** Re-renders the calling component whenever the player dispatches an event of this type. */
export function usePlayerEvent(player: Player, type: "change" | "tick"): void {
  const [, render] = useReducer((count: number, _: Event) => count + 1, 0);
  useLayoutEffect(() => {
    player.addEventListener(type, render);
    return () => player.removeEventListener(type, render);
  }, [player]);
}

/** Advances the player while it plays. A paused or hidden page does no work. */
export function useAdvanceWhilePlaying(player: Player): void {
  useEffect(() => {
    if (!player.isPlaying) return;
    let lastMs: number | undefined;
    let request = requestAnimationFrame(function draw(nowMs) {
      // The limit of 100 ms keeps playback from jumping ahead after the tab was hidden.
      player.advance(Math.min(nowMs - (lastMs ?? nowMs), 100));
      lastMs = nowMs;
      request = requestAnimationFrame(draw);
    });
    return () => cancelAnimationFrame(request);
  }, [player, player.isPlaying]);
}

/**
 * Installs the playback shortcuts while `isEnabled`: the arrow keys step, and Space plays or pauses.
 * Space presses a button only if the keyboard has focused it.
 */
export function usePlaybackShortcuts(session: PlaygroundSession, isEnabled: boolean): void {
  useLayoutEffect(() => {
    if (!isEnabled) return;
    const onKey = (event: KeyboardEvent) => {
      const { key, shiftKey } = event;
      const isForButton = isKeyboardFocus() &&
        (event.target as Element).closest("button, summary, [role=button], [type=checkbox]");
      if (shouldLeaveKeyToBrowser(event)) return;
      if (key === "ArrowLeft" || key === "ArrowRight") {
        stepPlayback(session, { direction: key === "ArrowLeft" ? -1 : 1, skips: shiftKey });
      } else if (key === " " && !isForButton) togglePlayback(session);
      else return;
      event.preventDefault();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [session, isEnabled]);
}

/** Calls `onArrow` with -1 for the key Left and with 1 for Right, while `isEnabled` is true. */
export function useArrowKeyCallback(
  isEnabled: boolean,
  onArrow: (direction: 1 | -1) => void,
): void {
  useLayoutEffect(() => {
    if (!isEnabled) return;
    const onKey = (event: KeyboardEvent) => {
      if (
        shouldLeaveKeyToBrowser(event) || (event.key !== "ArrowLeft" && event.key !== "ArrowRight")
      ) return;
      event.preventDefault();
      onArrow(event.key === "ArrowLeft" ? -1 : 1);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
}

/** Whether a key press is a browser shortcut, or goes to an element that handles keys itself. */
function shouldLeaveKeyToBrowser({ altKey, ctrlKey, metaKey, target }: KeyboardEvent): boolean {
  const handlers = isKeyboardFocus() ? "dialog, select, .scrolls" : "dialog";
  return altKey || ctrlKey || metaKey || (target as Element).closest(handlers) !== null;
}

/** Updates the URL in the address bar after each user action and while the run plays, so that it replays the run. */
export function useReplayUrlSync(session: PlaygroundSession): void {
  const { isPlaying, index, recording } = session.player;
  useLayoutEffect(() => {
    let { hash } = location;
    const sync = () => {
      if (location.hash !== hash) return;
      history.replaceState(null, "", linkTo(session));
      ({ hash } = location);
    };
    // Browsers limit the rate of changes to the history.
    const timer = index > 0 || hash.includes("at=") ? setTimeout(sync, 200) : undefined;
    const interval = isPlaying ? setInterval(sync, 400) : undefined;
    // A link to the outdated URL, such as the start of this lesson, would otherwise do nothing.
    const syncBeforeLink = ({ target }: Event) => (target as Element).closest("a") && sync();
    addEventListener("click", syncBeforeLink, true);
    return () => {
      clearTimeout(timer);
      clearInterval(interval);
      removeEventListener("click", syncBeforeLink, true);
    };
  }, [recording, isPlaying || index]);
}

/**
 * Fetches `rules.json`, which holds the text and code of the cited Raft rules, and the diffs of the
 * bugs.
 */
export function useRuleBook(): RuleBook | "loading" | "failed" {
  const [book, setBook] = useState<RuleBook | "loading" | "failed">("loading");
  useEffect(() => {
    ruleBookPromise ??= fetch("playground/rules.json").then((response) =>
      response.ok ? response.json() : Promise.reject()
    );
    ruleBookPromise.then(setBook, () => {
      ruleBookPromise = null;
      setBook("failed");
    });
  }, []);
  return book;
}

let ruleBookPromise: Promise<RuleBook> | null = null;
