/**
 * Roles and tokens that are created, narrowed and revoked.
 *
 * @module
 */

import { assertEquals } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import type { User } from "../user.ts";
import type { Workload } from "../workload.ts";

const KEY = "own/guarded";
const KEPT_MAX = 6;

/** A token with a role of the same name, and the answer that it must get. */
interface Grant {
  readonly name: string;
  readonly token: string;
  readonly answer: "allowed" | "permission_denied" | "unauthenticated";
}

/** An acknowledged change of access holds at once, and from then on. */
export const ACCESS: Workload = {
  users: 3,
  pauseMs: 2_000,
  isRoot: true,
  create() {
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
        const { token } = await auth.createToken(name, { roles: [name] });
        await check(user, { name, token, answer: "allowed" });
        const answer = draw.pick(["allowed", "permission_denied", "unauthenticated"] as const);
        if (answer === "permission_denied") await auth.putRole(name, { read: others });
        if (answer === "unauthenticated") await auth.revokeToken(name);
        await check(user, { name, token, answer });
        kept.push({ name, token, answer });
        for (const old of kept.splice(0, kept.length - KEPT_MAX)) {
          await auth.deleteRole(old.name);
          if (old.answer !== "unauthenticated") await auth.revokeToken(old.name);
        }
      },
      async verify(user) {
        for (const grant of kept) await check(user, grant);
      },
    };
  },
};

async function check(user: User, { name, token, answer }: Grant): Promise<void> {
  await using kv = connect({ ...user.connectOptions, token });
  const got = await kv.get(KEY).then(() => "allowed", (error) => {
    if (error instanceof KvError && !error.retryable) return error.code;
    throw error;
  });
  assertEquals(got, answer, `The answer to token ${name}`);
}
