// The logs of all nodes side by side, and the requests of clients.

import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { VisibleParts } from "../parts.ts";
import { type Frame, nodeIdsWithEntryOnDisk, type NodeView } from "../record/frame.ts";
import { LOG_ENTRIES_PER_FRAME_MAX } from "../record/node_view.ts";
import {
  describeDisks,
  describeRequestOutcome,
  requestName,
  truncateNodeId,
} from "../record/wording.ts";
import { termClass } from "./term_class.ts";

const ENTRY_STAGE_LABELS = {
  memory: "in memory",
  disk: "on disk",
  committed: "committed",
  applied: "applied",
};
const COLUMNS_MIN = 6;
const SHOWN_REQUESTS_MAX = 3;

/** Shows the Raft logs as a table, with a row for each node and a column for each recent log index. */
export function Logs(
  { frame, shown }: { readonly frame: Frame; readonly shown: VisibleParts },
): VNode {
  const last = Math.max(COLUMNS_MIN, ...frame.nodes.map(({ lastIndex }) => lastIndex));
  const first = Math.max(1, last - LOG_ENTRIES_PER_FRAME_MAX + 1);
  const indexes = Array.from({ length: last - first + 1 }, (_, at) => first + at)
    .filter((index) => shown.has("entries") || hasCommandAtIndex(frame, index));
  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => scroller.current?.scrollTo({ left: scroller.current.scrollWidth }), [last]);
  return (
    <section id="logs" aria-label="Logs">
      <div class="bar">
        <h2 class="eyebrow">Logs</h2>
        {shown.has("stages") && <Legend />}
      </div>
      <div ref={scroller} class="scrolls" tabIndex={0} role="group" aria-label="Entries">
        <table>
          {shown.has("entries") && (
            <thead>
              <tr>
                <th scope="col">index</th>
                {indexes.map((index) => <th key={index} scope="col">{index}</th>)}
              </tr>
            </thead>
          )}
          <tbody>
            {frame.nodes.map((node) => (
              <tr key={node.id} class={node.role}>
                <th scope="row">
                  {truncateNodeId(node.id)}
                  {(node.role === "leader" || node.role === "down") && <small>{node.role}</small>}
                  {node.lastIndex < last - COLUMNS_MIN && <small>ends at {node.lastIndex}</small>}
                </th>
                {indexes.map((index) => (
                  <td key={index}>
                    <Entry node={node} index={index} shown={shown} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {shown.has("requests") && <Requests frame={frame} />}
    </section>
  );
}

function hasCommandAtIndex({ nodes }: Frame, index: number): boolean {
  return nodes.some(({ entries }) =>
    entries.some((entry) => entry.index === index && entry.kind === "command")
  );
}

function Legend(): VNode {
  return (
    <ul class="legend term-0">
      {Object.entries(ENTRY_STAGE_LABELS).map(([stage, name]) => (
        <li key={stage}>
          <span class={`entry ${stage}`} />
          {name}
        </li>
      ))}
    </ul>
  );
}

function Entry({ node, index, shown }: {
  readonly node: NodeView;
  readonly index: number;
  readonly shown: VisibleParts;
}): VNode {
  if (index <= node.baseIndex) {
    return <span class="entry compacted" title="In the snapshot">snap</span>;
  }
  const entry = node.entries.find((each) => each.index === index);
  if (entry === undefined) {
    return <span class="entry absent">{index <= node.lastIndex && "lost"}</span>;
  }
  const hasTerm = shown.has("entries");
  const look = `entry ${entry.kind} ${termClass(hasTerm ? entry.term : 1)}`;
  const term = hasTerm && <small>t{entry.term}</small>;
  if (!shown.has("stages")) {
    // Until a lesson explains the stages, an uncommitted entry looks like the uncommitted value of a node.
    const isPending = index > node.commitIndexMax;
    const mark = isPending && entry.kind === "command" && "?";
    return (
      <span class={`${look} ${isPending ? "pending" : "disk"}`}>{entry.label}{mark}{term}</span>
    );
  }
  const stages: (keyof typeof ENTRY_STAGE_LABELS)[] = [
    index <= node.durableIndex ? "disk" : "memory",
  ];
  if (index <= node.commitIndex) stages.push(index <= node.appliedIndex ? "applied" : "committed");
  const name = `${entry.label}, term ${entry.term}, ${
    stages.map((stage) => ENTRY_STAGE_LABELS[stage]).join(", ")
  }`;
  return (
    <span
      class={`${look} ${stages.join(" ")}`}
      role="img"
      aria-label={name}
      title={name}
    >
      {entry.label}
      {term}
    </span>
  );
}

function Requests({ frame }: { readonly frame: Frame }): VNode | null {
  if (frame.requests.length === 0) return null;
  return (
    <ul id="requests" aria-label="Requests of clients">
      {frame.requests.slice(-SHOWN_REQUESTS_MAX).reverse().map((request, at) => (
        <li key={at} class={request.outcome}>
          <b>{requestName(request)}:</b> {describeRequestOutcome(request)}
          {request.kind === "write" && request.outcome === "waiting" &&
            `, on ${describeDisks(nodeIdsWithEntryOnDisk(frame, `x=${request.value}`))} so far`}
        </li>
      ))}
    </ul>
  );
}
