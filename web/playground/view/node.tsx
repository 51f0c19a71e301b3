// One node in the picture of the cluster, with its value, its role and its timer.

import type { VNode } from "preact";
import type { VisibleParts } from "../parts.ts";
import type { NodeView } from "../record/frame.ts";
import { truncateNodeId } from "../record/wording.ts";
import { drawnRoleOf, nodeCaptions } from "./captions.ts";
import { NODE_RADIUS, type Point, svgTranslateTo } from "./geometry.ts";
import { termClass } from "./term_class.ts";

/** Draws a node in the diagram. It is clickable only while the panel with a node's details is shown. */
export function Node({ node, shown, point, isTop, nowMs, isSelected, onSelect }: {
  readonly node: NodeView;
  readonly shown: VisibleParts;
  readonly point: Point;
  readonly isTop: boolean;
  readonly nowMs: number;
  readonly isSelected: boolean;
  readonly onSelect: () => void;
}): VNode {
  const { id, timer } = node;
  const role = drawnRoleOf(node, shown);
  const { value, term, faults, activity, role: label } = nodeCaptions(node, shown);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    onSelect();
  };
  const asButton = {
    role: "button",
    tabindex: 0,
    "aria-pressed": isSelected,
    onClick: onSelect,
    onKeyDown,
  } as const;
  const colour = termClass(role === "down" ? 0 : term ? node.term : 1);
  return (
    <g
      class={`node ${role} ${colour}`}
      transform={svgTranslateTo(point)}
      {...shown.has("tools") ? asButton : {}}
    >
      <circle class="halo" r={NODE_RADIUS + 5} />
      {term && timer && <ElectionTimerRing timer={timer} nowMs={nowMs} />}
      <circle class="body" r={role === "leader" || !term ? NODE_RADIUS - 1 : NODE_RADIUS - 8} />
      {role === "leader" && <path class="crown" d="M-9-19-11-30-5-25 0-33 5-25 11-30 9-19z" />}
      {role === "down" && (
        <path class="cross" d="M-33-33-22-22M33-33 22-22M-33 33-24 24M33 33 24 24" />
      )}
      <text class={id.length > 4 ? "id long" : "id"} y={term ? 1 : -1}>{truncateNodeId(id)}</text>
      {term && <text class="term" y={17}>{term}</text>}
      {value && <Value text={value} y={term ? 34 : 18} />}
      <text class="label role" y={isTop ? -52 : 62}>{label}</text>
      <text class={faults ? "label detail fault" : "label detail"} y={isTop ? -69 : 78}>
        {faults || activity}
      </text>
    </g>
  );
}

function ElectionTimerRing({ timer: { fromMs, toMs }, nowMs }: {
  readonly timer: NonNullable<NodeView["timer"]>;
  readonly nowMs: number;
}): VNode {
  const left = Math.max(0, (toMs - nowMs) / Math.max(1, toMs - fromMs));
  return (
    <circle
      class="timer"
      r={NODE_RADIUS - 2}
      pathLength={1}
      stroke-dasharray={`${left} 1`}
      transform="rotate(-90)"
    />
  );
}

function Value({ text, y }: { readonly text: string; readonly y: number }): VNode {
  const width = 14 + 9.5 * text.length;
  return (
    <g
      class={text.endsWith("?") ? "value pending" : "value"}
      transform={svgTranslateTo({ x: 0, y })}
    >
      <rect x={-width / 2} y={-10.5} width={width} height={21} rx={10.5} />
      <text y={5}>{text}</text>
    </g>
  );
}
