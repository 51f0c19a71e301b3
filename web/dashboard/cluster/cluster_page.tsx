// The Cluster page: events, nodes, store, rates and clients, or the view "How this cluster works".

import type { JSX } from "preact";
import { QueueNotice } from "../queues/queue_notice.tsx";
import { useSession } from "../session.ts";
import { Charts } from "./charts.tsx";
import { ClientsCard } from "./clients_card.tsx";
import type { Cluster } from "./cluster.ts";
import { EventsCard } from "./events_card.tsx";
import { LastElectionCard } from "./leader_card.tsx";
import { NodeTable } from "./node_table.tsx";
import { StoreCard } from "./store_card.tsx";
import { LastWriteTimingCard } from "./write_card.tsx";

/** Shows the cluster. */
export function ClusterPage({ cluster }: { readonly cluster: Cluster }): JSX.Element {
  const { route, node: { permissions } } = useSession();
  if (route.view === "explained") {
    return (
      <>
        <a href="#cluster">Back to the cluster</a>
        <div class="columns">
          <LastElectionCard cluster={cluster} />
          {permissions.write.length > 0 && <LastWriteTimingCard />}
        </div>
      </>
    );
  }
  return (
    <>
      <QueueNotice />
      <div class="columns">
        <EventsCard nodeId={cluster.nodeId} />
        <NodeTable cluster={cluster} />
      </div>
      <StoreCard status={cluster.status} />
      {permissions.rights.includes("metrics") && <Charts nodeId={cluster.nodeId} />}
      {permissions.rights.includes("tokens") && <ClientsCard nodeId={cluster.nodeId} />}
    </>
  );
}
