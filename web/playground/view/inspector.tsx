// The panel with the state of one node or the messages in flight, and the buttons that inject faults.

import type { VNode } from "preact";
import { describeMessage } from "@raftkv/sim/cluster";
import type { Player } from "../play/player.ts";
import { leaderOf, linkStateOf, type NodeView } from "../record/frame.ts";
import { roleName } from "../record/wording.ts";
import { CLOCK_RATES } from "../run/actions.ts";
import { ActionButton, ActionChoiceButtons, type LabeledAction } from "./controls.tsx";

/** Shows the state and actions of the selected node, or the messages in flight if none is selected. */
export function Inspector({ player, node, onSelect }: {
  readonly player: Player;
  readonly node: NodeView | undefined;
  readonly onSelect: (id: string | null) => void;
}): VNode {
  return (
    <section id="inspector" aria-label="Details">
      <div class="tabs">
        {player.frame.nodes.map(({ id }) => (
          <button
            key={id}
            type="button"
            aria-pressed={id === node?.id}
            onClick={() => onSelect(id)}
          >
            {id}
          </button>
        ))}
        <button type="button" aria-pressed={!node} onClick={() => onSelect(null)}>Messages</button>
      </div>
      {node && player.canAct && <NodeActions player={player} node={node} />}
      {node ? <NodeState node={node} /> : <AllMessagesInFlight player={player} />}
    </section>
  );
}

function NodeState({ node }: { readonly node: NodeView }): VNode {
  const { voters, votersOutgoing, progress } = node;
  const fields = {
    role: roleName(node),
    term: node.term,
    "voted for": node.votedFor ?? "nobody",
    leader: node.leaderId ?? "unknown",
    "last index": node.lastIndex,
    "on disk": node.durableIndex,
    committed: node.commitIndex,
    applied: node.appliedIndex,
    voters: voters.join(" "),
    "old voters": votersOutgoing.join(" "),
    "match/next index": progress.map((each) => `${each.id} ${each.matchIndex}/${each.nextIndex}`)
      .join(", "),
  };
  return (
    <dl>
      {Object.entries(fields).filter(([, value]) => value !== "").map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

function NodeActions(
  { player, node }: { readonly player: Player; readonly node: NodeView },
): VNode {
  const { id, isPaused, disk } = node;
  const { frame } = player;
  const isUp = node.role !== "down";
  const leader = leaderOf(frame);
  const actions: readonly LabeledAction[] = [
    isUp ? ["Kill", `kill ${id}`] : ["Start again", `restart ${id}`],
    isPaused ? ["Resume", `resume ${id}`] : ["Freeze", isUp && `pause ${id}`],
    ["Isolate", `isolate ${id}`],
    ["Time out", node.timer !== null && `timeout ${id}`],
    ["Remove", leader && `remove ${leader.id} ${id}`],
    ["Write here", isUp && `write ${id}`],
    ["Read", isUp && `read ${id}`],
    ["Stale read", isUp && `stale-read ${id}`],
  ];
  return (
    <>
      <div class="buttons">
        {actions.map(([label, action], at) => (
          <ActionButton key={at} player={player} label={label} action={action} />
        ))}
      </div>
      <div class="choices">
        {isUp && (
          <ActionChoiceButtons
            player={player}
            label="Disk"
            action={`disk ${id}`}
            choices={["ok", "hung", "full"]}
            names={{ full: "low" }}
            value={disk === "hung" || disk === "full" ? disk : "ok"}
          />
        )}
        <ActionChoiceButtons
          player={player}
          label="Clock"
          action={`clock ${id}`}
          choices={CLOCK_RATES}
          value={node.clockRate}
          unit="×"
        />
        {frame.nodes.filter((peer) => peer !== node).map(({ id: to }) => (
          <ActionChoiceButtons
            key={to}
            player={player}
            label={`To ${to}`}
            action={`link ${id} ${to}`}
            choices={["open", "slow", "cut"]}
            value={linkStateOf(frame, [id, to])}
          />
        ))}
      </div>
    </>
  );
}

function AllMessagesInFlight({ player }: { readonly player: Player }): VNode {
  const { flights } = player.frame;
  if (flights.length === 0) {
    return <p class="quiet">No message is in flight. Step forward to catch one.</p>;
  }
  return (
    <ul id="messages">
      {flights.map(({ id, from, to, message }) => (
        <li key={id}>
          <span>
            <b>{from} to {to}</b> <code>{describeMessage(message)}</code>
          </span>
          <ActionButton player={player} label="Drop" action={`drop ${id}`} />
        </li>
      ))}
    </ul>
  );
}
