// The workload that tests access control (I43): an acknowledged change of a role or a token takes
// effect at once, and stays in effect. `workload.ts` explains how workloads run.
//
// Each step creates a role, and a token or a client certificate with that role. It then narrows the
// role, revokes the credential, or leaves both alone. It reads a key with the credential before and
// after that. The final check repeats the read for the most recent credentials.
//
// A violation:
// 1. The revocation of a token is acknowledged.
// 2. A read with that token succeeds.
//
// Exceptions:
// - A `fetch` may send a change twice, and the store may then refuse the second copy.

import { assertEquals } from "@std/assert";
import { connect, type ConnectOptions, KvError } from "@raftkv/client";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const GUARDED_KEY = "own/guarded";
const KEPT_CREDENTIALS_MAX = 6;

/**
 * A token or a client certificate, with the expected result of a read that uses it. Its role has
 * the same name.
 */
interface CredentialWithExpectedAnswer {
  readonly name: string;
  readonly credentials: Pick<ConnectOptions, "token" | "tls">;
  readonly answer: "allowed" | "permission_denied" | "unauthenticated";
}

/**
 * The workload that tests that a change of a role, a token or a client certificate takes effect at
 * once.
 */
export const ACCESS_CONTROL_WORKLOAD: Workload = {
  rule: "access",
  users: 3,
  pauseMs: 2_000,
  isRoot: true,
  create({ certify }) {
    const kept: CredentialWithExpectedAnswer[] = [];
    return {
      async step(user) {
        const { kv: { auth }, draw } = user;
        const name = draw.word();
        const others = Array.from(
          { length: draw.size(63) },
          () => draw.word().padEnd(draw.size(2_048), "k"),
        );
        await auth.putRole(name, { read: [GUARDED_KEY, ...others], write: others });
        const roles = [name];
        const created = certify === undefined || draw.chance(0.5)
          ? auth.createToken(name, { roles }).then(({ token }) => ({ token }))
          : auth.bindCertificate(name, { roles }).then(() => ({ tls: certify(name) }));
        const credentials = await created.catch(ignoreRefusalOfDuplicate(user, "token_exists"));
        if (credentials === null) return;
        const revoke = (token: string) =>
          auth.revokeToken(token).catch(ignoreRefusalOfDuplicate(user, "token_not_found"));
        await checkReadWithCredential(user, { name, credentials, answer: "allowed" });
        const answer = draw.pick(["allowed", "permission_denied", "unauthenticated"] as const);
        if (answer === "permission_denied") await auth.putRole(name, { read: others });
        if (answer === "unauthenticated") await revoke(name);
        await checkReadWithCredential(user, { name, credentials, answer });
        kept.push({ name, credentials, answer });
        for (const old of kept.splice(0, kept.length - KEPT_CREDENTIALS_MAX)) {
          await auth.deleteRole(old.name).catch(ignoreRefusalOfDuplicate(user, "role_not_found"));
          if (old.answer !== "unauthenticated") await revoke(old.name);
        }
      },
      async verify(user) {
        for (const grant of kept) await checkReadWithCredential(user, grant);
      },
    };
  },
};

/**
 * Returns an error handler that ignores the refusal `code` if it may be the response to a second
 * copy of the request. A browser's `fetch` can send such a copy. The handler ignores the error only
 * if the client has no `fetchOnce` and the error's outcome is `unknown`.
 */
function ignoreRefusalOfDuplicate(user: User, code: KvError["code"]): (error: unknown) => null {
  return (error) => {
    const isInDoubt = error instanceof KvError && error.code === code &&
      error.outcome === "unknown";
    if (isInDoubt && user.options.connect.fetchOnce === undefined) return null;
    throw error;
  };
}

async function checkReadWithCredential(
  user: User,
  { name, credentials, answer }: CredentialWithExpectedAnswer,
): Promise<void> {
  const { token: _, fetch: send, ...common } = user.options.connect;
  // The user's own `fetch` presents no certificate, so a read with a certificate cannot use it.
  const transport = send === undefined || credentials.tls !== undefined ? {} : { fetch: send };
  await using kv = connect({ ...common, ...transport, ...credentials });
  const got = await kv.get(GUARDED_KEY).then(() => "allowed", (error) => {
    if (error instanceof KvError && !error.retryable) return error.code;
    throw error;
  });
  assertEquals(got, answer, `The answer to token ${name}`);
}
