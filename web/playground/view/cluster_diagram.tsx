// The picture of the cluster: the client, nodes, links with their faults, messages in flight.

import type { VNode } from "preact";
import type { VisibleParts } from "../parts.ts";
import type { Player } from "../play/player.ts";
import {
  type Frame,
  type InFlightMessage,
  linkStateOf,
  nodeOf,
  type NodeView,
} from "../record/frame.ts";
import { activeRequest, messageCaption } from "./captions.ts";
import { Client } from "./client.tsx";
import {
  NARROW_SCREEN_QUERY,
  NODES_BESIDE_CLIENT_MAX,
  type Point,
  pointAlong,
  ringLayout,
  svgRotateAlong,
  svgTranslateTo,
  triangleLayout,
} from "./geometry.ts";
import { usePlayerEvent } from "./hooks.ts";
import { Node } from "./node.tsx";
import { termClass } from "./term_class.ts";

type LineSegment = readonly [Point, Point];
type LinkState = ReturnType<typeof linkStateOf>;

interface ClusterDiagramProps {
  readonly player: Player;
  readonly shown: VisibleParts;
  /**
   * The frame at which the current step began. A client request that had ended by then is not drawn.
   */
  readonly start: Frame;
  readonly hasMotion: boolean;
  readonly selected: NodeView | undefined;
  readonly onSelect: (id: string | null) => void;
}

/**
 * Draws the cluster at the current playback time. With motion off, messages stand still about
 * halfway.
 */
export function ClusterDiagram(
  { player, shown, start, hasMotion, selected, onSelect }: ClusterDiagramProps,
): VNode {
  usePlayerEvent(player, "tick");
  const { frame } = player;
  const nowMs = hasMotion ? player.nowMs : frame.atMs;
  const ids = frame.nodes.map(({ id }) => id);
  const hasClient = shown.has("client") && ids.length <= NODES_BESIDE_CLIENT_MAX;
  const isFlat = !shown.has("tools") && matchMedia(NARROW_SCREEN_QUERY).matches;
  const { points, client, viewBox } = hasClient
    ? triangleLayout(ids.length)
    : ringLayout(ids.length, { isFlat });
  const pointOf = (id: string) => points[ids.indexOf(id)]!;
  const wayOf = (from: string, to: string): LineSegment => [pointOf(from), pointOf(to)];
  // Labels lie above the small arrows.
  const hasLabel = ({ message }: InFlightMessage) =>
    Number(Boolean(messageCaption(message, shown)));
  const flights = frame.flights.toSorted((a, b) => hasLabel(a) - hasLabel(b));
  const inspectMessages = () => {
    if (!shown.has("tools")) return;
    player.pause();
    onSelect(null);
  };
  return (
    <svg id="ring" viewBox={viewBox} role="group" aria-label="Nodes">
      {ids.flatMap((from) =>
        ids.filter((to) => to !== from).map((to) => (
          <OneWayLink
            key={`${from} ${to}`}
            way={wayOf(from, to)}
            state={linkStateOf(frame, [from, to])}
            back={linkStateOf(frame, [to, from])}
          />
        ))
      )}
      {client && <Client point={client} request={activeRequest(frame, start)} pointOf={pointOf} />}
      {frame.nodes.map((node, at) => (
        <Node
          key={node.id}
          node={node}
          shown={shown}
          point={points[at]!}
          isTop={at === 0 || points[at]!.y < -1}
          nowMs={nowMs}
          isSelected={node === selected}
          onSelect={() => onSelect(node.id)}
        />
      ))}
      <g aria-hidden="true" onPointerDown={inspectMessages}>
        {flights.map((flight) => {
          const { id, from, to, sentMs, dueMs } = flight;
          const share = hasMotion ? (nowMs - sentMs) / (dueMs - sentMs || 1) : 0.45;
          const isDoomed = linkStateOf(frame, [from, to]) === "cut" ||
            nodeOf(frame, to)?.role === "down";
          return (
            <Message
              key={id}
              flight={flight}
              shown={shown}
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

/**
 * Draws one direction of a network link: as half of a shared line if both directions have the same
 * state, and otherwise as a separate arrow.
 */
function OneWayLink(
  { way, state, back }: {
    readonly way: LineSegment;
    readonly state: LinkState;
    readonly back: LinkState;
  },
): VNode {
  const isAlike = state === back;
  const at = (share: number) => pointAlong(way, share, { aside: isAlike ? 0 : 6 });
  const [start, end] = [at(0.02), at(isAlike ? 0.5 : 0.96)];
  return (
    <g class={`link ${state}`}>
      <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
      {!isAlike && <path d="M-8-4 0 0-8 4" transform={svgTranslateTo(end) + svgRotateAlong(way)} />}
      {state === "cut" && <path d="M-4-4 4 4M4-4-4 4" transform={svgTranslateTo(at(0.5))} />}
    </g>
  );
}

function Message({ flight: { message }, shown, way, share, isDoomed }: {
  readonly flight: InFlightMessage;
  readonly shown: VisibleParts;
  readonly way: LineSegment;
  readonly share: number;
  readonly isDoomed: boolean;
}): VNode | null {
  const label = messageCaption(message, shown);
  if (label === null) return null;
  const term = "term" in message ? message.term : 0;
  const width = 12 + 6.6 * label.length;
  const kind = /request|timeout_now/.test(message.type) ? "request" : "response";
  const isDot = label === "" || isDoomed;
  // Labels keep clear of the nodes, where those of a broadcast would cover each other.
  const margin = isDot ? 0.04 : 0.25;
  const point = pointAlong(
    way,
    margin + share * ((isDoomed ? 0.5 : 1 - margin) - margin),
    { aside: isDot ? 0 : 9 },
  );
  return (
    <g
      class={`flight ${kind} ${termClass(shown.has("terms") ? term : 1)}`}
      transform={svgTranslateTo(point) + svgRotateAlong(way)}
      opacity={isDoomed ? 1 - 0.8 * share : 1}
    >
      <path d={isDot ? "M6 0-5-5-3 0-5 5z" : `M${-width / 2}-8h${width}l7 8-7 8h${-width}z`} />
      {!isDot && <text y={4} transform={way[1].x < way[0].x ? "rotate(180)" : ""}>{label}</text>}
    </g>
  );
}
