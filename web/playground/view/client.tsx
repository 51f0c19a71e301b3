// The client in the picture of the cluster, with its latest request.

import type { VNode } from "preact";
import type { ClientRequest } from "../record/frame.ts";
import { requestCaptions } from "./captions.ts";
import { type Point, pointAlong, svgRotateAlong, svgTranslateTo } from "./geometry.ts";

/**
 * Draws the client. Its arrow points to the node it asked, and turns around once the request
 * succeeds.
 */
export function Client({ point, request, pointOf }: {
  readonly point: Point;
  readonly request: ClientRequest | undefined;
  readonly pointOf: (id: string) => Point;
}): VNode {
  return (
    <g id="client" class={request?.outcome}>
      <g transform={svgTranslateTo(point)}>
        <rect class="box" x={-34} y={-24} width={68} height={48} rx={8} />
        <text class="name" y={5}>client</text>
        <text class="state" y={-36}>{request && requestCaptions(request).state}</text>
      </g>
      {request && (
        <RequestArrow
          way={request.outcome === "ok"
            ? [pointOf(request.node), point]
            : [point, pointOf(request.node)]}
          label={requestCaptions(request).message}
        />
      )}
    </g>
  );
}

function RequestArrow(
  { way, label }: { readonly way: readonly [Point, Point]; readonly label: string },
): VNode {
  const at = (share: number) => pointAlong(way, share, { aside: 0 });
  const [start, end] = [at(0.02), at(0.97)];
  const width = 14 + 8.4 * label.length;
  return (
    <g class="arrow">
      <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
      <path d="M-8-5 0 0-8 5" transform={svgTranslateTo(end) + svgRotateAlong(way)} />
      <g transform={svgTranslateTo(at(0.5))}>
        <rect x={-width / 2} y={-11} width={width} height={22} rx={6} />
        <text y={5}>{label}</text>
      </g>
    </g>
  );
}
