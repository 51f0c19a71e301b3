// Who may use the store of a member, and what a member changes about that.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { type EmbeddedNodeEvent, RaftKV } from "@raftkv/embed";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";
import { Members, ROOT_TOKEN, SECRET, statusOf } from "./members.ts";

const OPEN = { allowUnauthenticated: ["localhost"] };

/** Opens the store of a member with `RaftKV.open`. */
function openAt(members: Members, at: number, options: object = {}) {
  const place = { directory: members.directoryOf(at), listen: `127.0.0.1:${members.ports[at]}` };
  return RaftKV.open({ ...place, timeoutMs: 60_000, onEvent() {}, ...options });
}

Deno.test(
  "without a root token, a member's port admits only the store's own tokens",
  heavy,
  async () => {
    await using members = new Members();
    const { kv, url } = await members.start(0);
    await kv.auth.putRole("reader", { read: [""] });
    const { token } = await kv.auth.createToken("script", { roles: ["reader"] });
    const statuses = [undefined, ROOT_TOKEN, token].map((each) => statusOf(`${url}/v1/kv`, each));
    assertEquals(await Promise.all(statuses), [401, 401, 200]);
    assertMatch(await (await fetch(`${url}/v1/kv`)).text(), /unless it has `allowUnauthenticated`/);
  },
);

Deno.test("a member without a root token leaves its store open to RaftKV.open", heavy, async () => {
  await using members = new Members();
  const member = await members.start(0);
  await member.kv.put("a", 1);
  await member.close();
  await using kv = await openAt(members, 0);
  assertEquals((await kv.get("a"))?.value, 1);
});

Deno.test(
  "a member whose directory has peers needs a root token, or the leave to serve without",
  heavy,
  async () => {
    await using members = new Members();
    const first = await openAt(members, 0, { secret: SECRET });
    await using second = await openAt(members, 1, { secret: SECRET, join: [members.urlOf(0)] });
    await until(
      "the promotion",
      async () => (await second.members()).members.every(({ role }) => role === "voter"),
    );
    await first.close();

    assertMatch(await members.refusal(0, {}), /^secret: Not set/);
    assertMatch(
      await members.refusal(0, { secret: SECRET }),
      /^rootToken: Not set.*allowUnauthenticated/,
    );
    const member = await members.start(0, { secret: SECRET, ...OPEN });
    await member.kv.put("a", 1);
    assertEquals([(await second.get("a"))?.value, await statusOf(`${member.url}/v1/kv`)], [1, 200]);
  },
);

Deno.test(
  "a member logs that its root token enables authentication, and an app can disable it again",
  heavy,
  async () => {
    await using members = new Members();
    const events: EmbeddedNodeEvent[] = [];
    const locking = await members.start(0, {
      rootToken: ROOT_TOKEN,
      onEvent: (event) => events.push(event),
    });
    const event = await until(
      "the event",
      () => events.find(({ kind }) => kind === "auth_enabled"),
    );
    assertMatch(`${event.level} ${event.message}`, /^info enabled authentication/);
    await locking.close();
    {
      await using kv = await openAt(members, 0);
      assertEquals(
        (await assertRejects(() => kv.get("a"), KvError)).code,
        "unauthenticated",
      );
    }

    // This is the step of CHANGELOG.md.
    const unlocking = await members.start(0, OPEN);
    await unlocking.kv.auth.configure({ enabled: false });
    await unlocking.close();
    await using kv = await openAt(members, 0);
    assertEquals(await kv.get("a"), null);
  },
);

Deno.test("the app's calls have only the rights of its token", heavy, async () => {
  await using members = new Members();
  const root = await members.start(0);
  await root.kv.auth.putRole("own", { read: ["own/"], write: ["own/"] });
  const { token } = await root.kv.auth.createToken("app", { roles: ["own"] });
  await root.close();

  const member = await members.start(0, { token });
  const database = await member.openKv();
  const codeOf = async (call: () => Promise<unknown>) => (await assertRejects(call, KvError)).code;
  await member.kv.put("own/a", 1);
  assertEquals(await codeOf(() => member.kv.put("other/a", 1)), "permission_denied");
  assertEquals(await codeOf(() => database.get(["a"])), "permission_denied");
  await member.close();
  const { kv } = await members.start(0, { token: "a-token-that-the-store-lacks" });
  assertEquals(await codeOf(() => kv.get("own/a")), "unauthenticated");
});
