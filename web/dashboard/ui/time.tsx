// Times in the reader's zone.

import type { JSX } from "preact";
import { readStale } from "../api/store.ts";
import { formatDuration, timeText } from "../format.ts";
import { useSession } from "../session.ts";
import { useQuery } from "./use_query.ts";

/** Shows a local time. Its tooltip says how long ago or ahead that is, and gives the time in UTC. */
export function Time({ ms }: { readonly ms: number }): JSX.Element {
  const agoMs = useSession().node.timeMs - ms;
  const utc = new Date(ms).toISOString();
  const distance = agoMs >= 0 ? `${formatDuration(agoMs)} ago` : `in ${formatDuration(-agoMs)}`;
  return <time dateTime={utc} title={`${distance}, ${utc}`}>{timeText(ms)}</time>;
}

/** Shows the time of a revision, if the history has it. The token must be able to read the prefix. */
export function RevisionTime(
  { revision, prefix }: { readonly revision: number; readonly prefix: string | undefined },
): JSX.Element | null {
  const load = () => readStale("diff", { prefix, from: revision, revision });
  const ms = useQuery(load, { key: [revision] }).value?.timeMs;
  return ms === undefined ? null : <Time ms={ms} />;
}
