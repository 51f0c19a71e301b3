import { assertEquals } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import {
  cacheLargestReplies,
  checkCombinedLimits,
  checkLimit,
  LIMIT_NAMES,
  Subject,
  VERSIONS,
} from "../core/kv/at_the_limits.ts";

for (const version of VERSIONS.slice(0, -1)) {
  for (const name of LIMIT_NAMES) {
    Deno.test(`a version ${version} store refuses only commands above the limit on ${name}, and its snapshot still restores`, () => {
      checkLimit(name, version);
    });
  }
}

Deno.test("snapshots round-trip for 100 random states that combine several size limits", async () => {
  await checkCombinedLimits({ seed: 2, numRuns: 100 });
});

for (const version of VERSIONS.slice(1)) {
  Deno.test(`at cluster version ${version}, a snapshot round-trips a session full of maximum-size cached replies`, () => {
    const store = new Subject(version);
    cacheLargestReplies(store, LIMITS.sessionAnswersMax + 1);
    store.restart();
  });

  Deno.test(`at cluster version ${version}, a snapshot round-trips full tables of sessions, idempotency keys and tokens`, () => {
    const store = new Subject(version);
    const fill = (limit: number, add: (name: string) => void) => {
      for (let count = 1; count <= limit + 1; count++) {
        add(`${count}`);
        if (count >= limit - 1) store.restart();
      }
    };
    fill(LIMITS.sessionsMax - 1, () => store.apply({ kind: "open_session" }));
    fill(10_000, (name) => {
      const token = { name, hash: name, roles: ["root"], expiresMs: 0 };
      store.apply({ kind: "auth", change: { kind: "create_token", token } });
    });
    assertEquals(store.machine.auth.tokens().length, 10_000);
    fill(LIMITS.idempotencyKeysMax, (idempotencyKey) => {
      store.apply({ kind: "commit", once: { idempotencyKey }, operations: [] });
    });
  });
}
