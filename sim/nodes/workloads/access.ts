// Roles, tokens and bound certificates that are created, narrowed and revoked.

import { assertEquals } from "@std/assert";
import { connect, type ConnectOptions, KvError } from "@raftkv/client";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const KEY = "own/guarded";
const KEPT_MAX = 6;

/** A token or a certificate with a role of the same name, and the answer that it must get. */
interface Grant {
  readonly name: string;
  readonly credentials: Pick<ConnectOptions, "token" | "tls">;
  readonly answer: "allowed" | "permission_denied" | "unauthenticated";
}

/** An acknowledged change of access holds at once, and from then on. */
export const ACCESS: Workload = {
  rule: "access",
  users: 3,
  pauseMs: 2_000,
  isRoot: true,
  create({ certify }) {
    const kept: Grant[] = [];
    return {
      async step(user) {
        const { kv: { auth }, draw } = user;
        const name = draw.word();
        const others = Array.from(
          { length: draw.size(63) },
          () => draw.word().padEnd(draw.size(2_048), "k"),
        );
        await auth.putRole(name, { read: [KEY, ...others], write: others });
        const roles = [name];
        const created = certify === undefined || draw.chance(0.5)
          ? auth.createToken(name, { roles }).then(({ token }) => ({ token }))
          : auth.bindCertificate(name, { roles }).then(() => ({ tls: certify(name) }));
        const credentials = await created.catch(secondCopy(user, "token_exists"));
        if (credentials === null) return;
        const revoke = (token: string) =>
          auth.revokeToken(token).catch(secondCopy(user, "token_not_found"));
        await check(user, { name, credentials, answer: "allowed" });
        const answer = draw.pick(["allowed", "permission_denied", "unauthenticated"] as const);
        if (answer === "permission_denied") await auth.putRole(name, { read: others });
        if (answer === "unauthenticated") await revoke(name);
        await check(user, { name, credentials, answer });
        kept.push({ name, credentials, answer });
        for (const old of kept.splice(0, kept.length - KEPT_MAX)) {
          await auth.deleteRole(old.name).catch(secondCopy(user, "role_not_found"));
          if (old.answer !== "unauthenticated") await revoke(old.name);
        }
      },
      async verify(user) {
        for (const grant of kept) await check(user, grant);
      },
    };
  },
};

/** Accepts the refusal of a change that a browser's `fetch` has sent twice, if the client says `unknown`. */
function secondCopy(user: User, code: KvError["code"]): (error: unknown) => null {
  return (error) => {
    const isInDoubt = error instanceof KvError && error.code === code &&
      error.outcome === "unknown";
    if (isInDoubt && user.options.connect.fetchOnce === undefined) return null;
    throw error;
  };
}

async function check(user: User, { name, credentials, answer }: Grant): Promise<void> {
  const { token: _, fetch: send, ...common } = user.options.connect;
  // The user's own connections have no certificate.
  const transport = send === undefined || credentials.tls !== undefined ? {} : { fetch: send };
  await using kv = connect({ ...common, ...transport, ...credentials });
  const got = await kv.get(KEY).then(() => "allowed", (error) => {
    if (error instanceof KvError && !error.retryable) return error.code;
    throw error;
  });
  assertEquals(got, answer, `The answer to token ${name}`);
}
