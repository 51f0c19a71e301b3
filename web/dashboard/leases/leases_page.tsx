// The page of locks and leases.

import type { JSX } from "preact";
import { readStale } from "../api/store.ts";
import { formatInteger } from "../format.ts";
import { nameOfKey } from "../keys/names.ts";
import { isUnderAnyPrefix } from "../permissions.ts";
import { hrefOfKey } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { Pager } from "../ui/pager.tsx";
import { useQuery } from "../ui/use_query.ts";
import { Countdown, useLease } from "./countdown.tsx";
import { LocksCard } from "./locks_card.tsx";

/** Shows the locks, and the leases if the token may list them. */
export function LeasesPage(): JSX.Element {
  const { permissions } = useSession().node;
  return (
    <>
      <LocksCard />
      {isUnderAnyPrefix(permissions.read, "") && <LeasesCard />}
    </>
  );
}

function LeasesCard(): JSX.Element {
  const { route: { after }, tick } = useSession();
  const load = () => readStale("leases", { after, limit: 20 });
  return (
    <Card id="lease-list" title="Leases">
      <QueryResultView query={useQuery(load, { key: [after], version: tick })}>
        {({ leases, more }) => (
          <>
            {leases.length === 0
              ? (
                <p class="quiet">
                  There are no leases. A lease deletes its keys unless its owner renews it.
                </p>
              )
              : (
                <table>
                  <thead>
                    <tr>
                      <th>Lease</th>
                      <th>Keys</th>
                      <th>Time left</th>
                    </tr>
                  </thead>
                  <tbody>{leases.map((id) => <LeaseRow key={id} id={id} />)}</tbody>
                </table>
              )}
            <Pager next={more ? leases.at(-1)! : null} />
          </>
        )}
      </QueryResultView>
    </Card>
  );
}

function LeaseRow({ id }: { readonly id: string }): JSX.Element {
  const lease = useLease(id);
  const [first, ...others] = lease?.keys ?? [];
  return (
    <tr>
      <th scope="row">{id}</th>
      <td>
        {first === undefined ? "–" : (
          <a href={hrefOfKey(first)}>
            <code>{nameOfKey(first)}</code>
          </a>
        )}
        {others.length > 0 && <small>and {formatInteger(others.length)} more</small>}
      </td>
      <td>
        <Countdown lease={lease} />
      </td>
    </tr>
  );
}
