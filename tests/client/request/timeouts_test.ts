import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import type { ClaimStore } from "../../../client/lease/claim_store.ts";
import { claim } from "../../../client/lease/mutex.ts";
import { EndpointPicker } from "../../../client/nodes/endpoint_picker.ts";
import { systemTimers } from "../../../client/time/timers.ts";
import { watchWithReconnects } from "../../../client/watch/watcher.ts";
import { LeasesToRevokeOnClose } from "../../../client/lease/leases_to_revoke.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

const failed = (code: "timeout" | "compacted" | "invalid_key") =>
  new KvError(code, { code, retryable: code === "timeout", outcome: "not_applied" });

Deno.test("systemTimers splits delays above setTimeout's 32-bit limit, and sets no timer for Infinity", () => {
  const delays: (number | undefined)[] = [];
  const original = globalThis.setTimeout;
  globalThis.setTimeout = ((ring: () => void, delayMs?: number) => {
    if (delays.push(delayMs) < 3) ring();
    return 0;
  }) as unknown as typeof setTimeout;
  try {
    systemTimers.after(Infinity, () => {});
    assertEquals(delays, []);
    systemTimers.after(2 ** 31 + 4, () => {});
    assertEquals(delays, [2 ** 31 - 1, 5]);
  } finally {
    globalThis.setTimeout = original;
  }
});

Deno.test("an update that always conflicts fails with precondition_failed within the client's timeout", async () => {
  const time = new VirtualTime();
  const message = { code: "precondition_failed", message: "", retryable: false };
  await using kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    timeoutMs: 100,
    timers: time,
    fetch: (url, { method }) => {
      if (url.includes("/sessions")) return json({ session: "1", revision: 1 });
      if (method === "PUT") return json({ error: { ...message, outcome: "not_applied" } }, 409);
      return json({
        key: "k",
        value: 1,
        revision: 1,
        createRevision: 1,
        modRevision: 1,
        version: 1,
      });
    },
  });
  const error = await assertRejects(() => time.run(kv.update("k", () => 2)), KvError);
  assertEquals(error.code, "precondition_failed");
  assert(time.nowMs() <= 100, `${time.nowMs()} ms`);
});

Deno.test("lease.revoke() without a response times out with an unknown outcome", async () => {
  await using kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    fetch: (_, { method }) => {
      if (method === "DELETE") return Promise.reject(new TypeError("The connection broke"));
      return json({ lease: "1", ttl: 9, grantedTtl: 9, keys: [], revision: 1 });
    },
  });
  const lease = await kv.adoptLease("1");
  const error = await assertRejects(() => lease.revoke({ timeoutMs: 30 }), KvError);
  assertEquals([error.code, error.outcome], ["timeout", "unknown"]);
});

Deno.test("a watch retries its initial listing after a timeout or a compaction, but not after invalid_key", async () => {
  const answers = [failed("timeout"), failed("compacted"), { revision: 7, entries: [] }];
  const parts = {
    open: () => {
      throw new Error("Not before the state");
    },
    endpoints: new EndpointPicker(["http://n1.test"], () => 0),
    check: () => Promise.resolve(false),
    timers: systemTimers,
    random: () => 0,
    closed: new AbortController().signal,
    list: () => {
      const answer = answers.shift()!;
      return answer instanceof KvError ? Promise.reject(answer) : Promise.resolve(answer);
    },
  };
  const events = watchWithReconnects(parts, { initial: true });
  assertEquals((await events.next()).value, { type: "reset", revision: 7, entries: [] });
  await events.return();
  answers.push(failed("invalid_key"));
  await assertRejects(
    () => watchWithReconnects(parts, { initial: true }).next(),
    KvError,
    "invalid_key",
  );
});

Deno.test("aborting a watch's signal rejects next() and cancels a response body that never ends", async () => {
  let isCanceled = false;
  await using kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    fetch: () =>
      Promise.resolve(new Response(new ReadableStream({ cancel: () => void (isCanceled = true) }))),
  });
  const giveUp = new AbortController();
  const next = kv.watch({ signal: giveUp.signal }).next();
  setTimeout(() => giveUp.abort(new DOMException("Enough", "AbortError")), 0);
  await assertRejects(() => next, DOMException, "Enough");
  assertEquals(isCanceled, true);
});

Deno.test("a lock attempt that times out rejects promptly, even if revoking its lease hangs", async () => {
  const time = new VirtualTime();
  const closed = new AbortController().signal;
  const written = { modRevision: 2, version: 1 };
  const store = {
    timers: time,
    random: () => 0,
    places: new LeasesToRevokeOnClose({
      timers: time,
      lastUnknownMs: () => -Infinity,
      revoke: () => Promise.resolve(),
    }),
    watching: { waitReason: () => undefined },
    putFirst: () => Promise.resolve(null),
    leases: {
      grantUnrenewed: () => Promise.resolve({ id: "1", ttl: 3_000, sentMs: 0 }),
      contextOf: () => ({
        timers: time,
        closed,
        renew: () => Promise.resolve(),
        revoke: ({ timeoutMs = Infinity }) =>
          new Promise((_, reject) => time.after(timeoutMs, () => reject(failed("timeout")))),
      }),
    } satisfies Partial<ClaimStore["leases"]>,
    entries: () =>
      Promise.resolve({
        revision: 2,
        entries: [{ key: "q/other", createRevision: 1 }, {
          key: "q/0000000000000001",
          createRevision: 2,
        }].map((each) => ({ ...written, value: null, ...each })),
      }),
    kv: {
      put: () => Promise.resolve({ ...written, createRevision: 2 }),
      // deno-lint-ignore require-yield -- a watch without events
      async *watch({ signal }: { readonly signal?: AbortSignal }) {
        await new Promise((_, reject) =>
          signal?.addEventListener("abort", () => reject(signal.reason))
        );
      },
    },
  };
  const request = { what: "lock q", value: null, options: { timeoutMs: 100 } };
  const waiting = claim(store as unknown as ClaimStore, "q/", request);
  await time.run(assertRejects(() => waiting, KvError, "Another client holds it"));
  assert(time.nowMs() <= 5_000, `${time.nowMs()} ms`);
});

function json(body: unknown, status = 200): Promise<Response> {
  return Promise.resolve(Response.json(body, { status }));
}

/** Connects to two nodes, without delays between attempts. Each request takes a second. */
function hurried(fetch: (url: string) => Promise<Response>) {
  let nowMs = 0;
  const slowly = (url: string) => (nowMs += 1_000, fetch(url));
  const after = (delayMs: number, ring: () => void) => {
    if (delayMs === 0) queueMicrotask(ring);
    return () => {};
  };
  return connect({
    endpoints: ["http://n1.test", "http://n2.test"],
    discover: false,
    random: () => 0,
    timers: { nowMs: () => nowMs, after },
    fetch: slowly,
    fetchOnce: slowly,
  });
}

Deno.test("a timeout error includes a node's earlier error, even if later attempts only timed out", async () => {
  const codes = ["members_outdated"];
  await using kv = hurried((url) => {
    const code = url.includes("/v1/kv") && codes.shift() || "timeout";
    return json({ error: { code, message: code, retryable: true, outcome: "not_applied" } }, 503);
  });
  await assertRejects(() => kv.get("a", { timeoutMs: 9_000 }), KvError, "members_outdated");
});

Deno.test("an admin request with an unknown outcome includes a node's earlier error in its message", async () => {
  const late = { code: "timeout", message: "Late.", retryable: true, outcome: "unknown" };
  const outdated = { ...late, code: "members_outdated", message: "Old.", outcome: "not_applied" };
  const endings = [() => json({ error: late }, 504), () => Promise.reject(new TypeError("reset"))];
  for (const ending of endings) {
    let attempts = 0;
    await using kv = hurried((url) =>
      url.includes("/roles") && ++attempts > 1 ? ending() : json({ error: outdated }, 503)
    );
    const { message, outcome } = await assertRejects(() => kv.auth.deleteRole("r"), KvError);
    assertMatch(message, /. \(an earlier response from http:\/\/n\d\.test: Old\.\)$/);
    assertEquals([attempts, outcome], [2, "unknown"]);
  }
});

Deno.test("an admin request's single attempt gets nearly the whole timeout", async () => {
  const timeouts: (string | null)[] = [];
  await using kv = hurried((url) => {
    if (url.includes("/roles")) timeouts.push(new URL(url).searchParams.get("timeout"));
    return json({}, 400);
  });
  await assertRejects(() => kv.auth.deleteRole("r", { timeoutMs: 30_000 }), KvError);
  assertEquals(timeouts, ["27000ms"]);
});
