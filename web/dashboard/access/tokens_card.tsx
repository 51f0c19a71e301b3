// The tokens, and the dialogs that create and revoke one.

import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type NewTokenAnswer, type RequestOf, withoutToken } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { ensureDeleted, hasCode, send } from "../api/store.ts";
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
import { type Access, NAME_FIELD, readAccess } from "./access.ts";
import { useLockoutCheck } from "./use_lockout_check.tsx";

/** Lists the access tokens. */
export function TokensCard({ access }: { readonly access: Access }): JSX.Element {
  const { tokens, auth } = access;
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
                  {name === auth.token?.name && <small>yours</small>}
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
      {isCreating && <NewTokenDialog access={access} onClose={() => setCreating(false)} />}
      {toRevoke !== null && (
        <RevokeTokenDialog
          name={toRevoke}
          access={access}
          onClose={() => setToRevoke(null)}
        />
      )}
    </Card>
  );
}

function RevokeTokenDialog({ name, access, onClose }: {
  readonly name: string;
  readonly access: Access;
  readonly onClose: () => void;
}): JSX.Element {
  const revocationIn = (before: Access) => ({ before, after: withoutToken(before, name) });
  const lockout = useLockoutCheck(revocationIn(access));
  // Tokens have no revision. One of this name is another if it differs, or if a poll has missed it.
  const describe = ({ tokens }: Access) =>
    JSON.stringify(tokens.find((each) => each.name === name));
  const shown = useRef<string | undefined>(describe(access));
  if (describe(access) !== shown.current) shown.current = undefined;

  async function revoke(_: string, fields: FormFields): Promise<undefined> {
    const before = await readAccess();
    if (![shown.current, undefined].includes(describe(before))) {
      throw new Error(`Nothing was revoked: Somebody has created ${name} again in the meantime`);
    }
    lockout.check(revocationIn(before), fields);
    await ensureDeleted(send("revokeToken", { name }), "token_not_found");
  }

  return (
    <FormDialog title={`Revoke ${name}?`} verb="Revoke" change={revoke} onClose={onClose}>
      <p>Its requests fail from now on, and its watches end. You cannot undo this.</p>
      {name === access.auth.token?.name && (
        <p class="notice warning">This is your own token: you will be signed out.</p>
      )}
      {lockout.confirmation}
    </FormDialog>
  );
}

const LOST_SECRET_ADVICE =
  "If this request created the token, its secret is lost: revoke it, and create it again.";

/** Creates a token. The user or the browser may be repeating a request whose response was lost. */
async function createToken(
  token: RequestOf<"createToken">,
  earlierTokens: Access["tokens"],
): Promise<NewTokenAnswer> {
  try {
    return await send("createToken", token);
  } catch (error) {
    const isNew = earlierTokens.every(({ name }) => name !== token.name);
    if (!isNew || !hasCode(error, "token_exists")) throw error;
    throw new Error(`The token ${token.name} exists now. ${LOST_SECRET_ADVICE}`);
  }
}

function NewTokenDialog(
  { access: { tokens, roles }, onClose }: { readonly access: Access; readonly onClose: () => void },
): JSX.Element {
  const [expiry, setExpiry] = useState<"never" | "ttl">("never");
  const [proof, setProof] = useState<"secret" | "certificate">("secret");
  const [created, setCreated] = useState<NewTokenAnswer | null>(null);
  const [earlierTokens] = useState(tokens);
  const isClosed = useRef(false);
  useLayoutEffect(() => () => isClosed.current = true, []);

  async function create(_: string, fields: FormFields): Promise<undefined> {
    const token = {
      name: fields.name!,
      roles: checkedOptionsOf(fields),
      ttl: durationSecondsOf(fields),
    };
    if (token.roles.length === 0) throw new Error("A token needs a role");
    if (proof === "certificate") {
      return void await send("bindCertificate", { ...token, commonName: fields.commonName! });
    }
    setCreated(await createToken(token, earlierTokens));
    if (isClosed.current) throw new Error(`The dialog closed too early. ${LOST_SECRET_ADVICE}`);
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
      lostResponseAdvice={proof === "secret" ? LOST_SECRET_ADVICE : undefined}
      staysOpen={proof === "secret"}
      onClose={onClose}
    >
      <label>
        Name <input {...NAME_FIELD} />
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
