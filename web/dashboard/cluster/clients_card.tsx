// The clients that cause the load of the node that serves the page.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { TypeOf } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { send } from "../api/store.ts";
import { formatInteger, formatMeasurement } from "../format.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { useQuery } from "../ui/use_query.ts";

const ROWS_BEFORE_SHOW_ALL = 10;

/** Lists the clients, the busiest first. */
export function ClientsCard({ nodeId }: { readonly nodeId: string }): JSX.Element {
  const version = Math.floor(useSession().tick / 2);
  const query = useQuery(() => send("clients", {}), { version });
  const [showsAll, setShowsAll] = useState(false);
  const hasMore = (query.value?.clients.length ?? 0) > ROWS_BEFORE_SHOW_ALL;
  return (
    <Card
      id="clients"
      title={`Clients of ${nodeId}`}
      controls={hasMore && (
        <button type="button" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? "Show fewer" : "Show all"}
        </button>
      )}
    >
      <QueryResultView query={query}>
        {({ clients }) => (
          <table class="records">
            <thead>
              <tr>
                <th>Client</th>
                <th class="number">Requests/s</th>
                <th class="number">Connections</th>
                <th class="number">Watches</th>
              </tr>
            </thead>
            <tbody>
              {clients.slice(0, showsAll ? Infinity : ROWS_BEFORE_SHOW_ALL).map((client) => (
                <ClientRow key={`${client.kind} ${client.name}`} {...client} />
              ))}
            </tbody>
          </table>
        )}
      </QueryResultView>
      <p class="quiet">
        Each node counts its own clients. <code>raftkv top</code> adds up all nodes.
      </p>
    </Card>
  );
}

function ClientRow(
  { kind, name, requestsPerSecond, connections, watches }: TypeOf<"ClientLoad">,
): JSX.Element {
  return (
    <tr>
      <th scope="row">
        {kind === "others" ? "All others" : printable(name) || "–"}
        {kind !== "others" && <small>{kind}</small>}
      </th>
      <td class="number" data-title="Requests/s">{formatMeasurement(requestsPerSecond)}</td>
      <td class="number" data-title="Connections">{formatInteger(connections)}</td>
      <td class="number" data-title="Watches">{formatInteger(watches)}</td>
    </tr>
  );
}
