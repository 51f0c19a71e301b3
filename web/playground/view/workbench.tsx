// The panels of an opened run.

import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { ALL_PARTS } from "../parts.ts";
import type { PlaygroundSession } from "../play/link.ts";
import { progressOf, visiblePartsOf } from "../play/progress.ts";
import { leaderOf, nodeOf } from "../record/frame.ts";
import { headlineOf } from "../record/summary.ts";
import type { RuleId } from "../rules.ts";
import { QuickActions } from "./controls.tsx";
import { Events } from "./events.tsx";
import { Guide } from "./guide.tsx";
import {
  useAdvanceWhilePlaying,
  usePlaybackShortcuts,
  usePlayerEvent,
  useReplayUrlSync,
} from "./hooks.ts";
import { Inspector } from "./inspector.tsx";
import { Logs } from "./logs.tsx";
import { ClusterDiagram } from "./cluster_diagram.tsx";
import { RuleDialog, ShowRuleContext } from "./rule.tsx";
import { Timeline } from "./timeline.tsx";
import { PlaybackControls } from "./playback_controls.tsx";

/** Lays out the panels, and holds the selection that they share. */
export function Workbench({ session, hasMotion, showsAll, onShowAll }: {
  readonly session: PlaygroundSession;
  readonly hasMotion: boolean;
  readonly showsAll: boolean;
  readonly onShowAll: (showsAll: boolean) => void;
}): VNode {
  const { player, kind, fields, story } = session;
  const { frame } = player;
  const shown = showsAll ? ALL_PARTS : visiblePartsOf(session);
  const hasTools = shown.has("tools");
  // Null selects the messages in flight.
  const [selectedId, select] = useState<string | null>((leaderOf(frame) ?? frame.nodes[0]!).id);
  const [rule, showRule] = useState<RuleId | null>(null);
  const selected = selectedId === null ? undefined : nodeOf(frame, selectedId);
  usePlayerEvent(player, "change");
  useAdvanceWhilePlaying(player);
  usePlaybackShortcuts(session, shown.has("time"));
  useReplayUrlSync(session);
  useLayoutEffect(() => {
    document.title = `${story.title} · RaftKV playground`;
    if (hasMotion && kind !== "lesson" && kind !== "seed" && !fields.has("at")) player.play();
  }, []);
  return (
    <ShowRuleContext.Provider value={showRule}>
      <main class={hasTools ? "workbench" : "lesson"}>
        <div class="column">
          <Guide
            session={session}
            hasMotion={hasMotion}
            showsAll={showsAll}
            onShowAll={onShowAll}
          />
          {hasTools && <Events player={player} />}
        </div>
        <section id="cluster" aria-label="Cluster">
          {shown.has("terms") && <h2 id="headline">{headlineOf(frame)}</h2>}
          <ClusterDiagram
            player={player}
            shown={shown}
            start={progressOf(session).start}
            hasMotion={hasMotion}
            selected={selected}
            onSelect={select}
          />
          {hasTools && <QuickActions player={player} />}
        </section>
        <div class="column">
          {shown.has("log") && <Logs frame={frame} shown={shown} />}
          {hasTools && <Inspector player={player} node={selected} onSelect={select} />}
        </div>
        {shown.has("time") && (
          <section id="time" aria-label="Time">
            <PlaybackControls session={session} hasDigest={hasTools} />
            <Timeline player={player} />
          </section>
        )}
        {rule && <RuleDialog id={rule} onClose={() => showRule(null)} />}
      </main>
    </ShowRuleContext.Provider>
  );
}
