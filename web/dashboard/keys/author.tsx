// Shows who last changed a key, according to the audit records.

import type { JSX } from "preact";
import { send } from "../api/store.ts";
import { useSession } from "../session.ts";
import { useQuery } from "../ui/use_query.ts";

/**
 * Shows the token name and address that last wrote a key, if they are recorded and the user has the
 * right `audit`.
 */
export function Author(
  { name, modRevision }: { readonly name: string; readonly modRevision: number },
): JSX.Element | null {
  const mayAudit = useSession().node.permissions.rights.includes("audit");
  const load = async () => mayAudit ? await send("lastChange", { key: name }) : null;
  const { value } = useQuery(load, { key: [name, modRevision] });
  if (value?.modRevision !== modRevision || value.author === null) return null;
  return <small>Written by {value.author.token || "a client"} at {value.author.address}</small>;
}
