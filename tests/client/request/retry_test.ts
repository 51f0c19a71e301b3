import { assertEquals } from "@std/assert";
import { type FailureCode, FAILURES } from "@raftkv/core/api";
import type { AttemptFailure, RequestKind } from "../../../client/connection/attempt.ts";
import { decideRetry, hedgeDelayMsOf } from "../../../client/request/retry.ts";
import { backoffMs } from "../../../client/time/backoff.ts";

type Decided = ReturnType<typeof decideRetry>["kind"];

const CODES = Object.keys(FAILURES).filter((code): code is FailureCode => code in FAILURES);

const answered = (code: FailureCode): AttemptFailure => ({
  kind: "responded",
  code,
  message: "",
  retryable: FAILURES[code].retryable,
  outcome: FAILURES[code].outcome,
});

const refused: AttemptFailure = { kind: "refused", message: "" };
const lost: AttemptFailure = { kind: "lost", message: "" };
const page = (status: number): AttemptFailure => ({ kind: "unrecognized", message: "", status });

function decide(
  failure: AttemptFailure,
  { request = "write", mayBeApplied = false, elapsedMs = 0 }: {
    request?: RequestKind;
    mayBeApplied?: boolean;
    elapsedMs?: number;
  } = {},
): ReturnType<typeof decideRetry> {
  return decideRetry({
    failure,
    request,
    mayBeApplied,
    elapsedMs,
    attempts: 1,
    timeoutMs: 1_000,
    random: 0.5,
  });
}

/** Codes that need an action of the client, or leave the outcome unknown. */
const SPECIAL: Partial<Record<FailureCode, readonly [Decided, Decided, Decided]>> = {
  session_expired: ["give_up", "retry_in_new_session", "unknown"],
  earlier_write_missing: ["retry", "retry", "retry"],
  overloaded: ["retry", "retry", "retry"],
  no_leader: ["retry", "retry", "retry"],
  leadership_lost: ["retry", "retry", "retry"],
  timeout: ["retry", "retry", "retry"],
  stopping: ["retry", "retry", "retry"],
  too_stale: ["retry", "retry", "retry"],
  revision_not_reached: ["retry", "retry", "retry"],
  storage_full: ["retry", "retry", "retry"],
  members_outdated: ["retry", "retry", "retry"],
  change_in_progress: ["retry", "retry", "retry"],
  no_heir: ["retry", "retry", "retry"],
  not_caught_up: ["retry", "retry", "retry"],
  not_taken_over: ["retry", "retry", "retry"],
  voters_unreachable: ["retry", "retry", "retry"],
  request_timeout: ["retry", "retry", "retry"],
  response_dropped: ["give_up", "unknown", "unknown"],
  internal: ["give_up", "unknown", "unknown"],
};

/** The decisions for a read, for the first attempt of a write, and for one after a lost attempt. */
const TABLE: readonly (readonly [AttemptFailure, Decided, Decided, Decided])[] = [
  [refused, "retry", "retry", "retry"],
  [lost, "retry", "retry", "retry"],
  // A client does not repeat a request that can never succeed.
  ...CODES.filter((code) => !(code in SPECIAL)).map((code) =>
    [answered(code), "give_up", "give_up", "unknown"] as const
  ),
  ...Object.entries(SPECIAL).map(([code, row]) => [answered(code as FailureCode), ...row] as const),
  [page(200), "give_up", "unknown", "unknown"],
  [page(302), "give_up", "unknown", "unknown"],
  [page(403), "give_up", "give_up", "unknown"],
  [page(429), "retry", "retry", "retry"],
  [page(502), "retry", "retry", "retry"],
];

Deno.test("the test's retry table lists every error code that is retryable or has an unknown outcome", () => {
  const marked = CODES.filter((code) =>
    FAILURES[code].retryable || FAILURES[code].outcome === "unknown"
  );
  assertEquals(marked.toSorted(), Object.keys(SPECIAL).toSorted());
});

Deno.test("decideRetry decides by the kind of failure, the kind of request and earlier attempts", () => {
  for (const [failure, read, firstWrite, laterWrite] of TABLE) {
    const name = JSON.stringify(failure);
    assertEquals(decide(failure, { request: "read" }).kind, read, `read: ${name}`);
    assertEquals(decide(failure).kind, firstWrite, `first write: ${name}`);
    assertEquals(decide(failure, { mayBeApplied: true }).kind, laterWrite, `later: ${name}`);
  }
});

Deno.test("an admin request is retried only if it certainly had no effect", () => {
  for (const failure of [lost, page(502), answered("timeout"), answered("leadership_lost")]) {
    assertEquals(decide(failure, { request: "admin" }).kind, "unknown", JSON.stringify(failure));
  }
  for (const failure of [refused, answered("no_leader"), answered("change_in_progress")]) {
    assertEquals(decide(failure, { request: "admin" }).kind, "retry", JSON.stringify(failure));
  }
  const final = decide(answered("configuration_changed"), { request: "admin" });
  assertEquals(final.kind, "give_up");
});

Deno.test("an idempotent write is retried like a read, but can end with an unknown outcome like a write", () => {
  assertEquals(decide(lost, { request: "idempotent_write" }).kind, "retry");
  const late = decide(lost, { request: "idempotent_write", elapsedMs: 990 });
  assertEquals(late, { kind: "timeout", outcome: "unknown" });
  const gone = answered("lease_not_found");
  assertEquals(decide(gone, { request: "idempotent_write" }).kind, "give_up");
  assertEquals(decide(gone, { request: "idempotent_write", mayBeApplied: true }).kind, "unknown");
});

Deno.test("a timed-out write has an unknown outcome if any attempt may have reached a server", () => {
  const UNKNOWN_ALONE = new Set(["lost", "leadership_lost", "timeout", "502"]);
  for (const [failure, , firstWrite] of TABLE) {
    if (firstWrite !== "retry" && firstWrite !== "retry_in_new_session") continue;
    const name = failure.kind === "responded"
      ? failure.code
      : failure.kind === "unrecognized"
      ? `${failure.status}`
      : failure.kind;
    const outcome = UNKNOWN_ALONE.has(name) ? "unknown" : "not_applied";
    assertEquals(decide(failure, { elapsedMs: 990 }), { kind: "timeout", outcome }, name);
    if (firstWrite === "retry_in_new_session") continue;
    assertEquals(decide(failure, { elapsedMs: 990, mayBeApplied: true }), {
      kind: "timeout",
      outcome: "unknown",
    });
    assertEquals(decide(failure, { elapsedMs: 990, request: "read" }), {
      kind: "timeout",
      outcome: "not_applied",
    });
  }
});

Deno.test("a write that is certainly not applied is not retried just before its deadline", () => {
  for (const request of ["write", "idempotent_write", "admin"] as const) {
    assertEquals(decide(refused, { request, elapsedMs: 880 }).kind, "retry");
    const late = decide(refused, { request, elapsedMs: 900 });
    assertEquals(late, { kind: "timeout", outcome: "not_applied" });
  }
  assertEquals(decide(refused, { request: "read", elapsedMs: 980 }).kind, "retry");
  assertEquals(decide(refused, { mayBeApplied: true, elapsedMs: 980 }).kind, "retry");
});

Deno.test("backoffMs grows exponentially up to one second, with full jitter", () => {
  assertEquals(backoffMs(1, 0), 0);
  assertEquals(backoffMs(1, 1), 25);
  assertEquals(backoffMs(4, 0.5), 100);
  assertEquals(backoffMs(1_000, 1), 1_000);
});

Deno.test("hedgeDelayMsOf is at least one second, and is capped for long or infinite timeouts", () => {
  assertEquals([400, 2_000, 9_000, 3_600_000, Infinity].map((ms) => hedgeDelayMsOf(ms)), [
    1_000,
    1_000,
    3_000,
    70_000,
    5_000,
  ]);
});
