// The tokens, and the dialogs that create and revoke one.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { NewTokenAnswer, RoleJson, TokenJson } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { send } from "../api/store.ts";
import { Card } from "../ui/card.tsx";
import { FormDialog } from "../ui/dialog.tsx";
import {
  CheckboxGroup,
  checkedOptionsOf,
  DurationField,
  durationSecondsOf,
  type FormFields,
  RadioGroup,
} from "../ui/form.tsx";
import { Time } from "../ui/time.tsx";

/** Lists the access tokens. `own` is the name of the token that the user is signed in with. */
export function TokensCard({ tokens, roles, own }: {
  readonly tokens: readonly TokenJson[];
  readonly roles: readonly RoleJson[];
  readonly own: string | undefined;
}): JSX.Element {
  const [isCreating, setCreating] = useState(false);
  const [toRevoke, setToRevoke] = useState<string | null>(null);
  return (
    <Card
      id="tokens"
      title="Tokens"
      controls={<button type="button" onClick={() => setCreating(true)}>New token</button>}
    >
      {tokens.length === 0 ? <p class="quiet">There are no tokens.</p> : (
        <table class="records">
          <thead>
            <tr>
              <th>Token</th>
              <th>Roles</th>
              <th>Expires</th>
              <th class="number">Actions</th>
            </tr>
          </thead>
          <tbody>
            {tokens.map(({ name, roles, expires, commonName }) => (
              <tr key={name}>
                <th scope="row">
                  {name}
                  {name === own && <small>yours</small>}
                  {commonName !== undefined && <small>certificate {printable(commonName)}</small>}
                </th>
                <td data-title="Roles">{roles.join(", ") || "–"}</td>
                <td data-title="Expires">
                  {expires ? <Time ms={Date.parse(expires)} /> : "never"}
                </td>
                <td class="number">
                  <button
                    type="button"
                    aria-label={`Revoke ${name}`}
                    onClick={() => setToRevoke(name)}
                  >
                    Revoke
                  </button>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {isCreating && <NewTokenDialog roles={roles} onClose={() => setCreating(false)} />}
      {toRevoke !== null && (
        <FormDialog
          title={`Revoke ${toRevoke}?`}
          verb="Revoke"
          change={async () => void await send("revokeToken", { name: toRevoke })}
          onClose={() => setToRevoke(null)}
        >
          <p>Its requests fail from now on, and its watches end. You cannot undo this.</p>
          {toRevoke === own && (
            <p class="notice warning">This is your own token: you will be signed out.</p>
          )}
        </FormDialog>
      )}
    </Card>
  );
}

function NewTokenDialog(
  { roles, onClose }: { readonly roles: readonly RoleJson[]; readonly onClose: () => void },
): JSX.Element {
  const [expiry, setExpiry] = useState<"never" | "ttl">("never");
  const [proof, setProof] = useState<"secret" | "certificate">("secret");
  const [created, setCreated] = useState<NewTokenAnswer | null>(null);

  async function create(_: string, fields: FormFields): Promise<undefined> {
    const token = {
      name: fields.name!,
      roles: checkedOptionsOf(fields),
      ttl: durationSecondsOf(fields),
    };
    if (token.roles.length === 0) throw new Error("A token needs a role");
    if (proof === "secret") return void setCreated(await send("createToken", token));
    await send("bindCertificate", { ...token, commonName: fields.commonName! });
  }

  if (created !== null) {
    return (
      <FormDialog key="done" title={`Created ${created.name}`} onClose={onClose}>
        <label>
          Secret{" "}
          <input readOnly value={created.token} onFocus={(event) => event.currentTarget.select()} />
        </label>
        <p>Copy it now. The cluster stores only its hash, and cannot show it again.</p>
      </FormDialog>
    );
  }
  return (
    <FormDialog
      title="New token"
      verb="Create"
      change={create}
      staysOpen={proof === "secret"}
      onClose={onClose}
    >
      <label>
        Name <input name="name" required />
      </label>
      <RadioGroup
        legend="Authenticates with"
        options={{ secret: "A secret", certificate: "A client certificate" }}
        chosen={proof}
        onChoose={setProof}
      />
      {proof === "certificate" && (
        <label>
          Common name <input name="commonName" required />
        </label>
      )}
      <CheckboxGroup legend="Roles" options={roles.map(({ name }) => name)} />
      <RadioGroup
        legend="Expires"
        options={{ never: "Never", ttl: "After a time" }}
        chosen={expiry}
        onChoose={setExpiry}
      />
      {expiry === "ttl" && <DurationField label="Time to live" />}
    </FormDialog>
  );
}
