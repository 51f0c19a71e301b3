// The author of a key's last change, from the audit.

import type { JSX } from "preact";
import { send } from "../api/store.ts";
import { useSession } from "../session.ts";
import { useQuery } from "../ui/use_query.ts";

/** Names the token and address that wrote a key, if the audit has them and the token may see it. */
export function Author(
  { name, modRevision }: { readonly name: string; readonly modRevision: number },
): JSX.Element | null {
  const mayAudit = useSession().node.permissions.rights.includes("audit");
  const load = async () => mayAudit ? await send("lastChange", { key: name }) : null;
  const { value } = useQuery(load, { key: [name, modRevision] });
  if (value?.modRevision !== modRevision || value.author === null) return null;
  return <small>Written by {value.author.token || "a client"} at {value.author.address}</small>;
}
