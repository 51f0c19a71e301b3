import { assertEquals } from "@std/assert";
import { ApiError, FAILURES } from "@raftkv/core/api";
import { isFailureCode } from "./failure_codes.ts";
import { appUnderTest, assertFailure } from "../app_under_test.ts";

const CODES = Object.keys(FAILURES).filter(isFailureCode);

Deno.test("each ApiError code is sent with the status, Retry-After and body that the FAILURES table specifies", async () => {
  const { service, request } = appUnderTest();
  for (const code of CODES) {
    service.failure = new ApiError(code);
    const { status, retryable, outcome, meaning } = FAILURES[code];
    for (const init of [{}, { method: "DELETE" }]) {
      const answer = await request("/kv/k", init);
      const mayPass = status === 429 || status === 503;
      assertEquals(answer.headers.get("retry-after"), mayPass ? "1" : null, code);
      const { error } = await assertFailure(answer, status, code);
      assertEquals(error, { code, message: meaning, retryable, outcome });
    }
  }
});

Deno.test("an ApiError can override the default outcome and message of its code", async () => {
  const { service, request } = appUnderTest();
  service.failure = new ApiError("leadership_lost", "Another entry took its place.", "not_applied");
  const answer = await request("/kv/k", { method: "DELETE" });
  const { error } = await assertFailure(answer, 503, "leadership_lost");
  assertEquals([error.outcome, error.message], ["not_applied", "Another entry took its place."]);
});

Deno.test("an unexpected error gets a generic 500 response, and its details go only to the internal error handler", async () => {
  const { service, request, internalErrors } = appUnderTest();
  service.failure = new Error("Cannot open /secret/path");
  const answer = await request("/kv/k");
  const { error } = await assertFailure(answer, 500, "internal");
  assertEquals(error, {
    code: "internal",
    message: FAILURES.internal.meaning,
    retryable: false,
    outcome: "unknown",
  });
  assertEquals(internalErrors, [service.failure]);
});

Deno.test("a command result of the wrong kind for the request gets a 500 internal error", async () => {
  const { service, request, internalErrors } = appUnderTest();
  service.result = { kind: "refused", reason: "malformed" };
  await assertFailure(await request("/kv/k", { method: "DELETE" }), 500, "internal");
  service.result = { kind: "session_opened", session: 1, revision: 1 };
  await assertFailure(await request("/kv/k", { method: "DELETE" }), 500, "internal");
  service.result = { kind: "committed", revision: 1, succeeded: true, results: [] };
  await assertFailure(await request("/sessions", { method: "POST" }), 500, "internal");
  assertEquals(internalErrors.length, 3);
});
