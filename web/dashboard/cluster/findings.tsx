// The health findings of the cluster: what is wrong, since when, and what to do.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { describeOnset, type Finding, type Onset } from "@raftkv/core/api/findings";
import { formatQueryString } from "../route.ts";
import { useSession } from "../session.ts";
import { Icon } from "../ui/icon.tsx";
import type { Cluster } from "./cluster.ts";
import { MemberRecoveryDialog } from "./recovery_dialog.tsx";

const TIME_FORMAT = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const DATE_AND_TIME_FORMAT = new Intl.DateTimeFormat("en-GB", {
  dateStyle: "medium",
  timeStyle: "short",
});

/** Lists the health findings. The first is shown with its remedy; the others expand to show theirs. */
export function Findings({ findings: [first, ...others], cluster }: {
  readonly findings: readonly Finding[];
  readonly cluster: Cluster;
}): JSX.Element {
  const [recovering, setRecovering] = useState<string | null>(null);
  const member = cluster.members.find(({ id, reachable }) => id === recovering && !reachable);
  if (member === undefined && recovering !== null) setRecovering(null);
  return (
    <ul class="findings">
      {first && (
        <li class="finding">
          <div>
            <ProblemHeadline finding={first} />
            <p>{first.remedy}</p>
          </div>
          <RemedyButton finding={first} isMain onRecover={setRecovering} />
          {member && (
            <MemberRecoveryDialog
              cluster={cluster}
              member={member}
              onClose={() => setRecovering(null)}
            />
          )}
        </li>
      )}
      {others.map((finding) => (
        <li key={finding.problem.replace(/ [\d,.]+ /g, " ")}>
          <details>
            <summary>
              {finding.level === "critical" && <Icon name="bad" />}
              <ProblemHeadline finding={finding} />
            </summary>
            <div class="finding">
              <p>{finding.remedy}</p>
              <RemedyButton finding={finding} isMain={false} onRecover={setRecovering} />
            </div>
          </details>
        </li>
      ))}
    </ul>
  );
}

function ProblemHeadline(
  { finding: { problem, since } }: { readonly finding: Finding },
): JSX.Element {
  return (
    <span class="problem">
      <b>{problem}</b> {since && <ProblemStartTime onset={since} />}
    </span>
  );
}

/** Shows when a problem started. The date is included unless that was today. */
function ProblemStartTime({ onset }: { readonly onset: Onset }): JSX.Element {
  const date = new Date(onset.timeMs);
  const isToday = date.toDateString() === new Date(onset.timeMs + onset.ageMs).toDateString();
  const text = describeOnset(onset, (isToday ? TIME_FORMAT : DATE_AND_TIME_FORMAT).format(date));
  return <time dateTime={date.toISOString()} title={date.toISOString()}>{text}</time>;
}

/** Shows a button or link that starts the remedy of a finding, if the dashboard has one for it. */
function RemedyButton({ finding: { kind, nodeId }, isMain, onRecover }: {
  readonly finding: Finding;
  readonly isMain: boolean;
  readonly onRecover: (id: string) => void;
}): JSX.Element | null {
  const { read } = useSession().node.permissions;
  const rank = isMain ? "primary" : "";
  if (kind === "member" && nodeId !== undefined) {
    return (
      <button type="button" class={rank} onClick={() => onRecover(nodeId)}>
        Bring {nodeId} back…
      </button>
    );
  }
  if ((kind !== "quota" && kind !== "disk") || read.length === 0) return null;
  return (
    <a class={`button ${rank}`} href={`#keys${formatQueryString({ sort: "size" })}`}>
      Find the largest keys
    </a>
  );
}
