// The health of the cluster at the top of every page.

import type { JSX } from "preact";
import { Icon } from "../ui/icon.tsx";
import type { Query } from "../ui/use_query.ts";
import type { Cluster } from "./cluster.ts";
import { Findings } from "./findings.tsx";
import { type Health, healthOf } from "./health.ts";

/**
 * Shows the health of the cluster. If the serving node fails, shows the error and links to the other
 * nodes.
 */
export function ClusterHealthBanner({ cluster: { value, error }, isLive, isBrief }: {
  readonly cluster: Query<Cluster>;
  readonly isLive: boolean;
  /** Whether to show a link to the Cluster page in place of the list of findings. */
  readonly isBrief: boolean;
}): JSX.Element {
  const health: Health | undefined = error
    ? { level: "bad", headline: error.message, findings: [], note: "This page may be out of date." }
    : value && healthOf(value);
  const others = error && value?.members.filter(({ id }) => id !== value.nodeId);
  const hasFindings = value !== undefined && health !== undefined && health.findings.length > 0;
  return (
    <div id="summary" class={`${health?.level ?? ""} ${isBrief ? "brief" : ""}`}>
      <div class="headline">
        {health && <Icon name={health.level} />}
        <div>
          <p role="status">{health?.headline ?? "Asking the node…"}</p>
          {(!isBrief || health?.level === "bad") && health?.note && <p>{health.note}</p>}
          {!isLive && (
            <p>
              <b>Updates are paused.</b>
            </p>
          )}
          {others && (
            <p class="row">{others.map(({ id, url }) => <a key={id} href={url}>Open {id}</a>)}</p>
          )}
        </div>
        {isBrief && hasFindings && <a href="#cluster">Details</a>}
      </div>
      {!isBrief && hasFindings && <Findings findings={health.findings} cluster={value} />}
    </div>
  );
}
