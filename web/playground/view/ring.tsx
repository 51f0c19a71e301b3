/**
 * The picture of the cluster: nodes with their timers, links with their faults, messages in flight.
 *
 * @module
 */

import type { VNode } from "preact";
import type { Player } from "../play/player.ts";
import { type Flight, linkOf, nodeOf, type NodeView } from "../record/frame.ts";
import { isRoutine, messageNames, roleName, shortName } from "../record/wording.ts";
import { along, NODE_RADIUS, type Point, ringOf, rotate, translate } from "./geometry.ts";
import { usePlayerEvent } from "./hooks.ts";
import { termClass } from "./term_class.ts";

type Way = readonly [Point, Point];
type LinkState = ReturnType<typeof linkOf>;

/** The cluster at the player's time. Without motion, messages stand halfway. */
export function Ring({ player, hasMotion, selected, onSelect }: {
  readonly player: Player;
  readonly hasMotion: boolean;
  readonly selected: NodeView | undefined;
  readonly onSelect: (id: string | null) => void;
}): VNode {
  usePlayerEvent(player, "tick");
  const { frame } = player;
  const nowMs = hasMotion ? player.nowMs : frame.atMs;
  const ids = frame.nodes.map(({ id }) => id);
  const { points, viewBox } = ringOf(ids.length);
  const wayOf = (
    from: string,
    to: string,
  ): Way => [points[ids.indexOf(from)]!, points[ids.indexOf(to)]!];
  const inspectMessages = () => {
    player.pause();
    onSelect(null);
  };
  return (
    <svg id="ring" viewBox={viewBox} role="group" aria-label="Nodes">
      {ids.flatMap((from) =>
        ids.filter((to) => to !== from).map((to) => (
          <Link
            key={`${from} ${to}`}
            way={wayOf(from, to)}
            state={linkOf(frame, [from, to])}
            back={linkOf(frame, [to, from])}
          />
        ))
      )}
      {frame.nodes.map((node, at) => (
        <Node
          key={node.id}
          node={node}
          point={points[at]!}
          isTop={at === 0 || points[at]!.y < -1}
          nowMs={nowMs}
          isSelected={node === selected}
          onSelect={() => onSelect(node.id)}
        />
      ))}
      <g aria-hidden="true" onPointerDown={inspectMessages}>
        {frame.flights.map((flight) => {
          const { id, from, to, sentMs, dueMs } = flight;
          const share = hasMotion ? (nowMs - sentMs) / (dueMs - sentMs || 1) : 0.45;
          const isDoomed = linkOf(frame, [from, to]) === "cut" ||
            nodeOf(frame, to)?.role === "down";
          return (
            <Message
              key={id}
              flight={flight}
              way={wayOf(from, to)}
              share={share}
              isDoomed={isDoomed}
            />
          );
        })}
      </g>
    </svg>
  );
}

/** Draws one direction of a link: half of one line if both are alike, else an arrow of its own. */
function Link(
  { way, state, back }: { readonly way: Way; readonly state: LinkState; readonly back: LinkState },
): VNode {
  const isAlike = state === back;
  const at = (share: number) => along(way, share, { aside: isAlike ? 0 : 6 });
  const [start, end] = [at(0.02), at(isAlike ? 0.5 : 0.96)];
  return (
    <g class={`link ${state}`}>
      <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
      {!isAlike && <path d="M-8-4 0 0-8 4" transform={translate(end) + rotate(way)} />}
      {state === "cut" && <path d="M-4-4 4 4M4-4-4 4" transform={translate(at(0.5))} />}
    </g>
  );
}

function Message({ flight: { message }, way, share, isDoomed }: {
  readonly flight: Flight;
  readonly way: Way;
  readonly share: number;
  readonly isDoomed: boolean;
}): VNode {
  const [label] = messageNames(message);
  const width = 8 + 6.6 * label.length;
  const kind = /request|timeout_now/.test(message.type) ? "request" : "response";
  const isDot = isRoutine(message) || isDoomed;
  // Labels keep clear of the nodes, where those of a broadcast would cover each other.
  const margin = isDot ? 0.04 : 0.25;
  const point = along(
    way,
    margin + share * ((isDoomed ? 0.5 : 1 - margin) - margin),
    { aside: isDot ? 0 : 9 },
  );
  return (
    <g
      class={`flight ${kind} ${termClass("term" in message ? message.term : 0)}`}
      transform={translate(point) + rotate(way)}
      opacity={isDoomed ? 1 - 0.8 * share : 1}
    >
      <path d={isDot ? "M6 0-5-5-3 0-5 5z" : `M${-width / 2}-8h${width}l7 8-7 8h${-width}z`} />
      {!isDot && <text y={4} transform={way[1].x < way[0].x ? "rotate(180)" : ""}>{label}</text>}
    </g>
  );
}

function Node({ node, point, isTop, nowMs, isSelected, onSelect }: {
  readonly node: NodeView;
  readonly point: Point;
  readonly isTop: boolean;
  readonly nowMs: number;
  readonly isSelected: boolean;
  readonly onSelect: () => void;
}): VNode {
  const { id, role, term, timer } = node;
  const left = timer && Math.max(0, (timer.toMs - nowMs) / Math.max(1, timer.toMs - timer.fromMs));
  const faults = faultsOf(node);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    onSelect();
  };
  return (
    <g
      class={`node ${role} ${termClass(role === "down" ? 0 : term)}`}
      transform={translate(point)}
      role="button"
      tabindex={0}
      aria-pressed={isSelected}
      onClick={onSelect}
      onKeyDown={onKeyDown}
    >
      <circle class="halo" r={NODE_RADIUS + 5} />
      {left !== null && (
        <circle
          class="timer"
          r={NODE_RADIUS - 2}
          pathLength={1}
          stroke-dasharray={`${left} 1`}
          transform="rotate(-90)"
        />
      )}
      <circle class="body" r={role === "leader" ? NODE_RADIUS - 1 : NODE_RADIUS - 8} />
      {role === "leader" && <path class="crown" d="M-9-19-11-30-5-25 0-33 5-25 11-30 9-19z" />}
      {role === "down" && (
        <path class="cross" d="M-29-29-18-18M29-29 18-18M-29 29-21 21M29 29 21 21" />
      )}
      <text class={id.length > 4 ? "id long" : "id"} y={1}>
        {shortName(id)}
      </text>
      <text class="term" y={17}>{term < 100 ? "term " : "t"}{term}</text>
      <text class="label" y={isTop ? -52 : 62}>{roleName(node)}</text>
      <text class={faults ? "label detail fault" : "label detail"} y={isTop ? -69 : 78}>
        {faults || activityOf(node)}
      </text>
    </g>
  );
}

function faultsOf({ disk, clockRate, isPaused }: NodeView): string {
  return [
    isPaused && "frozen",
    (disk === "hung" || disk === "full") && `disk ${disk}`,
    clockRate !== 1 && `clock ${+clockRate.toFixed(2)}×`,
  ].filter(Boolean).join(", ");
}

function activityOf({ role, disk, votes, voters, votedFor, leaderId }: NodeView): string {
  if (disk === "syncing") return "writing to disk";
  if (role.endsWith("candidate")) {
    return `${votes.length} of ${voters.length} ${role === "candidate" ? "votes" : "pre-votes"}`;
  }
  return role === "follower" && leaderId === null && votedFor !== null
    ? `voted for ${votedFor}`
    : "";
}
