// The page of locks and leases.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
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
import { RevokeLeaseButton, RevokeLeaseDialog, type RevokeProps } from "./revoke_lease.tsx";

/** Shows the locks, and the leases if the token may list them. */
export function LeasesPage(): JSX.Element {
  const { permissions } = useSession().node;
  const [toRevoke, setToRevoke] = useState<string | null>(null);
  return (
    <>
      <LocksCard onRevoke={setToRevoke} />
      {isUnderAnyPrefix(permissions.read, "") && <LeasesCard onRevoke={setToRevoke} />}
      {toRevoke !== null && <RevokeLeaseDialog id={toRevoke} onClose={() => setToRevoke(null)} />}
    </>
  );
}

function LeasesCard({ onRevoke }: RevokeProps): JSX.Element {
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
                  {after === undefined
                    ? "There are no leases. A lease deletes its keys unless its owner renews it."
                    : "This page has no leases any more."}
                </p>
              )
              : (
                <table class="records">
                  <thead>
                    <tr>
                      <th>Lease</th>
                      <th>Keys</th>
                      <th>Time left</th>
                      <th class="number">Actions</th>
                    </tr>
                  </thead>
                  <tbody>
                    {leases.map((id) => <LeaseRow key={id} id={id} onRevoke={onRevoke} />)}
                  </tbody>
                </table>
              )}
            <Pager next={more ? leases.at(-1)! : null} />
          </>
        )}
      </QueryResultView>
    </Card>
  );
}

function LeaseRow({ id, onRevoke }: RevokeProps & { readonly id: string }): JSX.Element {
  const lease = useLease(id);
  const [first, ...others] = lease?.keys ?? [];
  return (
    <tr>
      <th scope="row" class="whole">{id}</th>
      <td data-title="Keys">
        {first === undefined ? "–" : (
          <a href={hrefOfKey(first)}>
            <code>{nameOfKey(first)}</code>
          </a>
        )}
        {others.length > 0 && <small>and {formatInteger(others.length)} more</small>}
      </td>
      <td data-title="Time left">
        <Countdown lease={lease} />
      </td>
      <td class="number">
        {lease && <RevokeLeaseButton id={id} keys={lease.keys} onRevoke={onRevoke} />}
      </td>
    </tr>
  );
}
