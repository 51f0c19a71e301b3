/**
 * The first page: nodes, leader, store, rates and events.
 *
 * @module
 */

import type { JSX } from "preact";
import { duration } from "../format.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Icon } from "../ui/icon.tsx";
import { Charts } from "./charts.tsx";
import type { Cluster } from "./cluster.ts";
import { describeEvent } from "./events.ts";
import { LeaderCard } from "./leader_card.tsx";
import { NodeTable } from "./node_table.tsx";
import { StoreCard } from "./store_card.tsx";
import { WriteCard } from "./write_card.tsx";

/** Shows the cluster. */
export function ClusterPage({ cluster }: { readonly cluster: Cluster }): JSX.Element {
  const { permissions, events, timeMs } = useSession().node;
  return (
    <>
      <div class="columns wide-first">
        <NodeTable cluster={cluster} />
        <LeaderCard cluster={cluster} />
      </div>
      <StoreCard status={cluster.status} />
      {permissions.rights.includes("metrics") && <Charts nodeId={cluster.nodeId} />}
      <div class="columns">
        <Card id="events" title="Recent events">
          <ol tabIndex={0} aria-label="Events, newest first">
            {events.map((event, at) => {
              const [icon, sentence] = describeEvent(event, cluster.nodeId);
              return (
                <li key={at}>
                  <Icon name={icon} />
                  <span>{sentence}</span>
                  <small title={new Date(event.timeMs).toISOString()}>
                    {duration(timeMs - event.timeMs)} ago
                  </small>
                </li>
              );
            }).reverse()}
          </ol>
        </Card>
        {permissions.write.length > 0 && <WriteCard />}
      </div>
    </>
  );
}
