// The warning of tokens that are about to expire.

import { assertEquals, assertMatch } from "@std/assert";
import { findingsOf } from "@raftkv/core/api/findings";
import { AuthTable } from "@raftkv/core/kv";
import { ExpiringTokens } from "../../../server/auth/expiring_tokens.ts";
import { Guard } from "../../../server/auth/guard.ts";
import { withStore } from "../../support/client/virtual_store.ts";
import { heavy } from "../../support/heavy.ts";

const DAY_MS = 86_400_000;

Deno.test("ExpiringTokens lists a token during the last tenth of its lifetime, capped at one week", () => {
  let day = 0;
  const auth = new AuthTable();
  const credentials = { builtInByHash: new Map(), hasRootToken: true };
  const guard = new Guard({ auth, leaseKeys: () => [] }, credentials, {
    dateMs: () => day * DAY_MS,
  });
  const tokens = new ExpiringTokens(guard);
  const create = (name: string, lastDay: number) => {
    const token = { name, hash: name, roles: [], expiresMs: lastDay * DAY_MS };
    auth.apply({ kind: "create_token", token });
  };
  const namesOn = (date: number) => {
    day = date;
    return tokens.list().map(({ name }) => name).join();
  };
  create("short", 10);
  create("long", 90);
  create("endless", 0);
  assertEquals([0, 8.9, 9.1, 10, 82.9, 83.1].map(namesOn), ["", "", "short", "", "", "long"]);
  create("brief", 84);
  assertEquals([83.2, 83.99].map(namesOn), ["long", "brief,long"]);
  auth.apply({ kind: "revoke_token", name: "long" });
  create("long", 86);
  assertEquals([84, 85.9].map(namesOn), ["", "long"]);
  credentials.hasRootToken = false;
  assertEquals(namesOn(85.9), "");
});

Deno.test(
  "status warns of an expiring token, even after a restart, and names it only to callers who may list tokens",
  heavy,
  () =>
    withStore(async (store) => {
      const { auth } = store.program().kv;
      await auth.putRole("monitoring", { rights: ["metrics"] });
      const signIn = async (name: string, role: string, ttl: number) => {
        const { token } = await auth.createToken(name, { roles: [role], ttl });
        return store.program({ token }).kv;
      };
      const root = await signIn("hours", "root", 8 * 3_600);
      const monitor = await signIn("days", "monitoring", 3 * 86_400);
      await signIn("seconds", "monitoring", 40);
      await root.auth.configure({ enabled: true });
      const warningOf = async (kv: typeof root) =>
        findingsOf(await kv.status()).filter(({ kind }) => kind === "token")
          .map(({ level, problem }) => `${level}: ${problem}`).join();

      await store.pass(30_000);
      assertEquals(await warningOf(root), "");
      await store.pass(6_500);
      assertMatch(await warningOf(root), /^warning: A token expires in \d s: seconds\.$/);
      assertMatch(await warningOf(monitor), /^warning: A token expires in \d s\.$/);
      assertMatch(await monitor.metrics(), /^raftkv_auth_tokens_expiring 1$/m);

      // The node reads the tokens first from its log, and then from a snapshot.
      for (const _source of ["log", "snapshot"]) {
        store.stop();
        store.start();
        await store.pass(10_000);
        assertEquals(await warningOf(root), "warning: A token expires in 2 d: days.");
        await root.takeSnapshot();
      }
      await root.auth.revokeToken("days");
      await store.until(async () => await warningOf(root) === "");
    }),
);
