/**
 * The positions of nodes and links in the picture of the cluster.
 *
 * @module
 */

/** A point, with the centre of the ring as its origin. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

/** The radius of a node, with its timer. */
export const NODE_RADIUS = 41;

/** Places nodes on a ring, the first at the top. Returns them with the box that holds their labels. */
export function ringOf(
  count: number,
): { readonly points: readonly Point[]; readonly viewBox: string } {
  const radius = Math.max(168, 30 * count);
  const points = Array.from({ length: count }, (_, at) => {
    const angle = 2 * Math.PI * at / count;
    return { x: 1.12 * radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const half = Math.max(160, ...points.map(({ x }) => x)) + 62;
  const height = radius + Math.max(...points.map(({ y }) => y)) + 168;
  return { points, viewBox: `${-half} ${-radius - 84} ${2 * half} ${height}` };
}

/** Returns the point at a share of the way between the edges of two nodes, `aside` to the right. */
export function along(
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
export function translate({ x, y }: Point): string {
  return `translate(${x.toFixed(1)} ${y.toFixed(1)})`;
}

/** Returns the SVG transform that turns the x axis along a way. */
export function rotate([from, to]: readonly [Point, Point]): string {
  return `rotate(${Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI})`;
}
