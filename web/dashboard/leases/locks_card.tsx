// The holders of locks and the leaders of elections.

import type { JSX } from "preact";
import type { KeyJson } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { readEntry, readStale } from "../api/store.ts";
import { formatInteger } from "../format.ts";
import { Author } from "../keys/author.tsx";
import { formatValue } from "../keys/value.ts";
import { permittedPrefixesWithin } from "../permissions.ts";
import { hrefOf, hrefOfKey } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { useQuery, useStoreQuery } from "../ui/use_query.ts";
import { LeaseCountdown } from "./countdown.tsx";
import { LOCK_AND_ELECTION_PREFIXES, type LockOrElection, locksAndElectionsOf } from "./queues.ts";
import { RevokeLeaseButton, type RevokeProps } from "./revoke_lease.tsx";

/** Maximum number of locks and elections to list, since each row polls its lease separately. */
const ROWS_MAX = 25;
const HOLDER_LENGTH_MAX = 80;

/** Shows the locks and elections that the token may read. */
export function LocksCard({ onRevoke }: RevokeProps): JSX.Element {
  const { permissions } = useSession().node;
  const prefixes = LOCK_AND_ELECTION_PREFIXES.flatMap((prefix) =>
    permittedPrefixesWithin(permissions.read, prefix)
  );
  const load = async () => (await Promise.all(prefixes.map(readLocksAndElections))).flat();
  return (
    <Card id="locks" title="Locks and elections">
      <QueryResultView query={useStoreQuery(load, { key: prefixes })}>
        {(queues) =>
          queues.length === 0 ? <p class="quiet">Nobody holds a lock that you may read.</p> : (
            <>
              <table>
                <thead>
                  <tr>
                    <th>Name</th>
                    <th>Held by</th>
                    <th>Fencing token</th>
                    <th>Waiting</th>
                    <th>Time left</th>
                    <th class="number">Actions</th>
                  </tr>
                </thead>
                <tbody>
                  {queues.slice(0, ROWS_MAX).map((queue) => (
                    <LockOrElectionRow key={queue.holder.key} {...queue} onRevoke={onRevoke} />
                  ))}
                </tbody>
              </table>
              {queues.length > ROWS_MAX && (
                <a href={hrefOf({ page: "keys", prefix: "raftkv/" })}>
                  There are more: see their keys
                </a>
              )}
            </>
          )}
      </QueryResultView>
    </Card>
  );
}

function LockOrElectionRow(
  { kind, name, holder, waiting, onRevoke }: LockOrElection & RevokeProps,
): JSX.Element {
  const { key, lease, createRevision, modRevision } = holder;
  const { value: entry } = useQuery(() => readEntry(key), { key: [key], version: modRevision });
  const value = entry
    ? formatValue(entry, "text", { lengthMax: HOLDER_LENGTH_MAX }).slice(0, HOLDER_LENGTH_MAX)
    : "";
  const isAnonymous = value === "" || value === "null";
  return (
    <tr>
      <th scope="row">
        {printable(name)}
        <small>{kind}</small>
      </th>
      <td data-title="Held by">
        <a href={hrefOfKey(key)}>{isAnonymous ? `lease ${lease ?? "missing"}` : value}</a>
        <Author name={key} modRevision={modRevision} />
      </td>
      <td data-title="Token" class="whole">{formatInteger(createRevision)}</td>
      <td data-title="Waiting">{formatInteger(waiting)}</td>
      <td data-title="Time left">{lease && <LeaseCountdown id={lease} />}</td>
      <td class="number">
        {lease && <RevokeLeaseButton id={lease} keys={[key]} onRevoke={onRevoke} />}
      </td>
    </tr>
  );
}

/**
 * Reads the locks or elections under a prefix, page by page, until the first `ROWS_MAX` have all
 * their keys.
 */
async function readLocksAndElections(prefix: string): Promise<LockOrElection[]> {
  const keys: KeyJson[] = [];
  let cursor: string | undefined;
  for (;;) {
    const page = await readStale("range", { prefix, cursor, keysOnly: true, limit: 1_000 });
    if (!("items" in page)) return [];
    keys.push(...page.items);
    const queues = locksAndElectionsOf(keys);
    if (page.cursor === null || queues.length > ROWS_MAX) return queues;
    cursor = page.cursor;
  }
}
