// The positions of nodes and links in the picture of the cluster.

/** A point, with the centre of the ring as its origin. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

/** The radius of a node, with its timer. */
export const NODE_RADIUS = 41;

/**
 * The positions of the nodes and the client in the diagram, and the SVG view box that contains them.
 */
interface Layout {
  readonly points: readonly Point[];
  readonly client?: Point;
  readonly viewBox: string;
}

/**
 * The client is drawn only with up to this many nodes, so that its arrow never crosses another node.
 */
export const NODES_BESIDE_CLIENT_MAX = 3;

/** Places a client and up to three nodes. A node keeps its place when another joins. */
export function triangleLayout(count: number): Layout {
  return {
    points: [{ x: 50, y: -100 }, { x: 160, y: 110 }, { x: -110, y: 110 }].slice(0, count),
    client: { x: -175, y: -100 },
    viewBox: count === 1 ? "-235 -250 360 300" : "-225 -186 450 384",
  };
}

/** The screens on which the panels of a lesson lie in one column, as in `lesson.css`. */
export const NARROW_SCREEN_QUERY = "(width < 46rem)";

/**
 * Places nodes on a ring, the first at the top. A flat ring is lower, so that it fits on a phone
 * together with the logs and the text without being scaled down.
 */
export function ringLayout(count: number, { isFlat = false } = {}): Layout {
  const radiusX = 1.12 * Math.max(168, 30 * count);
  const radius = radiusX / (isFlat ? 2.2 : 1.12);
  const points = Array.from({ length: count }, (_, at) => {
    const angle = 2 * Math.PI * at / count;
    return { x: radiusX * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const half = Math.max(160, ...points.map(({ x }) => x)) + 62;
  const height = radius + Math.max(...points.map(({ y }) => y)) + 168;
  return { points, viewBox: `${-half} ${-radius - 84} ${2 * half} ${height}` };
}

/**
 * Returns the point at the fraction `share` of the line between the edges of two nodes, shifted
 * `aside` units to the right of the direction of travel.
 */
export function pointAlong(
  [from, to]: readonly [Point, Point],
  share: number,
  { aside }: { readonly aside: number },
): Point {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  const distance = NODE_RADIUS + share * (length - 2 * NODE_RADIUS);
  return { x: from.x + dx * distance - dy * aside, y: from.y + dy * distance + dx * aside };
}

/** Returns the SVG transform that moves the origin to a point. */
export function svgTranslateTo({ x, y }: Point): string {
  return `translate(${x.toFixed(1)} ${y.toFixed(1)})`;
}

/** Returns the SVG rotation that points the x axis from `from` to `to`. */
export function svgRotateAlong([from, to]: readonly [Point, Point]): string {
  return `rotate(${Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI})`;
}
