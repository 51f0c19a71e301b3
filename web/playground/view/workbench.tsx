/**
 * All panels of an opened run.
 *
 * @module
 */

import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Session } from "../play/link.ts";
import { leaderOf, nodeOf } from "../record/frame.ts";
import { headlineOf } from "../record/verdict.ts";
import type { RuleId } from "../rules.ts";
import { QuickActions } from "./controls.tsx";
import { Events } from "./events.tsx";
import { Guide } from "./guide.tsx";
import { useAddressBar, useKeyboard, usePlayback, usePlayerEvent } from "./hooks.ts";
import { Inspector } from "./inspector.tsx";
import { Logs } from "./logs.tsx";
import { Ring } from "./ring.tsx";
import { RuleDialog, ShowRule } from "./rule.tsx";
import { Timeline } from "./timeline.tsx";
import { Transport } from "./transport.tsx";

/** Lays out the panels, and holds the selection that they share. */
export function Workbench(
  { session, hasMotion }: { readonly session: Session; readonly hasMotion: boolean },
): VNode {
  const { player, kind, fields, story } = session;
  const { frame } = player;
  // Null selects the messages in flight.
  const [selectedId, select] = useState<string | null>((leaderOf(frame) ?? frame.nodes[0]!).id);
  const [rule, showRule] = useState<RuleId | null>(null);
  const selected = selectedId === null ? undefined : nodeOf(frame, selectedId);
  usePlayerEvent(player, "change");
  usePlayback(player);
  useKeyboard(player);
  useAddressBar(session);
  useLayoutEffect(() => {
    document.title = `${story.title} · RaftKV playground`;
    if (hasMotion && kind !== "lesson" && kind !== "seed" && !fields.has("at")) player.play();
  }, []);
  return (
    <ShowRule.Provider value={showRule}>
      <main class="workbench">
        <div class="column">
          <Guide session={session} hasMotion={hasMotion} />
          <Events player={player} />
        </div>
        <section id="cluster" aria-label="Cluster">
          <h2 id="headline">{headlineOf(frame)}</h2>
          <Ring player={player} hasMotion={hasMotion} selected={selected} onSelect={select} />
          <QuickActions player={player} />
        </section>
        <div class="column">
          <Logs frame={frame} />
          <Inspector player={player} node={selected} onSelect={select} />
        </div>
        <section id="time" aria-label="Time">
          <Transport player={player} />
          <Timeline player={player} />
        </section>
        {rule && <RuleDialog id={rule} onClose={() => showRule(null)} />}
      </main>
    </ShowRule.Provider>
  );
}
