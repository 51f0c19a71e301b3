/**
 * The size, the version and the last backup of the store.
 *
 * @module
 */

import type { JSX } from "preact";
import type { ClusterStatusAnswer } from "@raftkv/core/api";
import { RELEASE } from "@raftkv/core/api/release";
import { read } from "../api/store.ts";
import { counted, duration, grouped, size } from "../format.ts";
import { covers } from "../permissions.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Fact } from "../ui/fact.tsx";
import { useStoreQuery } from "../ui/use_query.ts";

/** Shows the figures of the store on the node that serves the page. */
export function StoreCard({ status }: { readonly status: ClusterStatusAnswer }): JSX.Element {
  const { revision, compactRevision, permissions } = useSession().node;
  const { memory, clusterVersion, backups, nodes, nodeId } = status;
  const host = nodes.find(({ id }) => id === nodeId)?.host;
  const load = async () =>
    covers(permissions.read, "") ? await read("range", { countOnly: true }) : null;
  const { value: keys } = useStoreQuery(load, { key: [] });
  return (
    <Card id="store" title="Store">
      <dl>
        {keys && "count" in keys && <Fact name="Keys">{grouped(keys.count)}</Fact>}
        {memory && (
          <Fact name="Memory" note={`${size(memory.historyBytes)} of it is history`}>
            {size(memory.usedBytes)} of {size(memory.quotaBytes)}
          </Fact>
        )}
        {host?.disk && <Fact name="Disk">{size(host.disk.usedBytes)}</Fact>}
        <Fact name="Revision" note={`history from ${grouped(Math.max(1, compactRevision))}`}>
          {grouped(revision)}
        </Fact>
        <Fact name="Version" note={`cluster version ${clusterVersion}`}>{RELEASE}</Fact>
        <LastBackup backups={backups} />
      </dl>
    </Card>
  );
}

function LastBackup(
  { backups }: { readonly backups: ClusterStatusAnswer["backups"] },
): JSX.Element {
  const name = "Last good backup";
  if (backups === undefined) return <Fact name={name} note="set --backup-dir">not scheduled</Fact>;
  const { last, intervalMs, failures } = backups;
  const note = [
    last && `on ${last.nodeId}`,
    `every ${duration(intervalMs)}`,
    failures.length > 0 && `${counted(failures.length, "node")} failed`,
  ].filter(Boolean).join(", ");
  return <Fact name={name} note={note}>{last ? `${duration(last.ageMs)} ago` : "none yet"}</Fact>;
}
