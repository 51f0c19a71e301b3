/**
 * The page of a cluster that requires a token.
 *
 * @module
 */

import type { JSX } from "preact";
import { switchToken, token } from "./api/token.ts";
import { Card } from "./ui/card.tsx";
import { Form } from "./ui/form.tsx";

/** Asks for a token. `refusal` is the node's answer to the present one. */
export function SignIn({ refusal }: { readonly refusal: string }): JSX.Element {
  return (
    <Card id="sign-in" title="This cluster requires a token">
      {token !== null && <p class="notice bad" role="alert">{refusal}</p>}
      <Form class="stack" onSubmit={({ token = "" }) => switchToken(token.trim())}>
        <label>
          Token <input name="token" type="password" pattern="\s*[!-~]+\s*" required />
        </label>
        <p class="quiet">This tab keeps it until you close the tab or sign out.</p>
        <button type="submit" class="primary">Sign in</button>
      </Form>
    </Card>
  );
}
