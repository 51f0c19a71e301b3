// Tokens, roles and authors in the state machine.

import { assertEquals } from "@std/assert";
import {
  type AuthChange,
  type Command,
  encodeCommand,
  KvStateMachine,
  VOUCHED,
  withCaller,
} from "@raftkv/core/kv";
import { del, keyOf, Log, put, restored, snapshotBytes } from "../../core/kv/apply.ts";

const ROLE = { name: "r", read: [], write: [keyOf("a")], rights: [] };
const WRITE: Command = { kind: "commit", operations: [put("a", "1")] };

/** A closed and audited store, in which the credential `h` may write `a` until the time 5,000. */
class Store {
  readonly log = new Log();
  machine = new KvStateMachine();

  constructor() {
    this.change({ kind: "put_role", role: ROLE });
    this.change({
      kind: "create_token",
      token: { name: "t", hash: "h", roles: ["r"], expiresMs: 5_000 },
    });
    this.change({ kind: "settings", enabled: true, audit: true });
  }

  change(change: AuthChange): string {
    return this.send(VOUCHED.root, { kind: "auth", change });
  }

  send(credential: string, command: Command, address = "10.0.0.7"): string {
    const payload = withCaller(encodeCommand(command), { credential, address, requestId: "q" });
    const result = this.machine.apply(this.log.entry(payload));
    return result.kind === "refused" ? result.reason : "replayed" in result ? "replayed" : "ok";
  }
}

Deno.test("the state machine checks a write's token and permissions when it applies the log entry", () => {
  const store = new Store();
  assertEquals(store.send("h", WRITE), "ok");
  assertEquals(
    store.send("h", { kind: "commit", operations: [put("b", "1")] }),
    "permission_denied",
  );
  assertEquals(store.log.apply(store.machine, WRITE), {
    kind: "refused",
    reason: "unauthenticated",
  });
  store.change({ kind: "revoke_token", name: "t" });
  assertEquals(store.send("h", WRITE), "unauthenticated");
  assertEquals([store.machine.size, store.machine.get(keyOf("a"))?.version], [1, 1]);
});

Deno.test("a token expires by the log entry's timestamp, after which its name can be reused", () => {
  const store = new Store();
  const again = {
    kind: "create_token",
    token: { name: "t", hash: "i", roles: [], expiresMs: 0 },
  } as const;
  store.log.timeMs = 4_999;
  assertEquals([store.send("h", WRITE), store.change(again)], ["ok", "token_exists"]);
  store.log.timeMs = 5_000;
  assertEquals([store.send("h", WRITE), store.change(again)], ["unauthenticated", "ok"]);
});

Deno.test("a write with an idempotency key is replayed for the same token from any address, but not for other tokens", () => {
  const store = new Store();
  const named = { ...WRITE, once: { idempotencyKey: "k" } };
  assertEquals([store.send("h", named), store.send("h", named, "::1")], ["ok", "replayed"]);
  assertEquals(store.send(VOUCHED.member, named), "permission_denied");
  // The hash of a request can be matched on purpose, so the same hash is not enough.
  store.machine = restored(snapshotBytes(store.machine));
  assertEquals([store.send(VOUCHED.root, named), store.send("h", named)], [
    "idempotency_key_reused",
    "replayed",
  ]);
});

Deno.test("recreating a deleted role does not restore the permissions of the tokens that had it", () => {
  const store = new Store();
  store.change({ kind: "delete_role", name: "r" });
  store.change({ kind: "put_role", role: ROLE });
  assertEquals(store.send("h", WRITE), "permission_denied");
});

Deno.test("creating more than 1,000 roles fails with auth_full, but existing roles can still be updated", () => {
  const store = new Store();
  const results = Array.from(
    { length: 1_000 },
    (_, at) => store.change({ kind: "put_role", role: { ...ROLE, name: `${at}` } }),
  );
  assertEquals(results.indexOf("auth_full"), 999);
  assertEquals(store.change({ kind: "put_role", role: ROLE }), "ok");
});

Deno.test("a snapshot round-trips auth settings, roles, tokens and key authors, and uses format 2 only if it has them", () => {
  const store = new Store();
  for (let at = 0; at < 5_000; at++) {
    store.send("h", { kind: "commit", operations: [put(`a${at}`, "")] });
  }
  const bytes = snapshotBytes(store.machine);
  store.machine = restored(bytes);
  assertEquals(snapshotBytes(store.machine), bytes);
  assertEquals([store.send("", WRITE), store.send("h", WRITE)], ["unauthenticated", "ok"]);
  assertEquals(store.machine.auth.authorOf(keyOf("a999")), {
    timeMs: 1_000,
    token: "t",
    address: "10.0.0.7",
    requestId: "q",
  });
  assertEquals([snapshotBytes(new KvStateMachine())[4], bytes[4]], [1, 2]);
});

Deno.test("a key's recorded author is dropped when the key is deleted or expires, or when auditing is disabled", () => {
  const store = new Store();
  const authors = () =>
    ["a1", "a2", "a3"].map((key) => store.machine.auth.authorOf(keyOf(key))?.token);
  store.send("h", {
    kind: "commit",
    operations: [put("a1", ""), put("a2", ""), { ...put("a3", ""), ttlMs: 10 }],
  });
  const seen: unknown[] = [];
  store.machine.onAudited = ({ changed }) => seen.push(changed);
  store.log.timeMs += 10;
  store.send("h", { kind: "commit", operations: [del("a2")] });
  assertEquals(seen, [{ put: [], deleted: ["a2"], expired: ["a3"] }]);
  assertEquals(authors(), ["t", undefined, undefined]);
  store.change({ kind: "settings", enabled: null, audit: false });
  assertEquals(authors(), [undefined, undefined, undefined]);
});
