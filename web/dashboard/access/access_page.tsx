// The page of tokens and roles.

import type { JSX } from "preact";
import { useSession } from "../session.ts";
import { QueryResultView } from "../ui/loaded.tsx";
import { useQuery } from "../ui/use_query.ts";
import { readAccess } from "./access.ts";
import { RolesCard } from "./roles_card.tsx";
import { TokensCard } from "./tokens_card.tsx";

/** Shows tokens and roles, if the signed-in user has the right `tokens`. */
export function AccessPage(): JSX.Element {
  const { node: { permissions }, tick } = useSession();
  const mayManage = permissions.rights.includes("tokens");
  const load = async () => mayManage ? await readAccess() : null;
  return (
    <QueryResultView query={useQuery(load, { key: [mayManage], version: tick })}>
      {(access) => {
        if (access === null) {return (
            <p class="quiet">This page needs a token with the right "tokens".</p>
          );}
        return (
          <>
            {!access.auth.enabled && (
              <p class="notice warning">
                Authentication is off: anybody who reaches a node may do anything. Create a token
                with the role root, then run <code>raftkv auth enable</code> with it.
              </p>
            )}
            <TokensCard access={access} />
            <RolesCard access={access} />
          </>
        );
      }}
    </QueryResultView>
  );
}
