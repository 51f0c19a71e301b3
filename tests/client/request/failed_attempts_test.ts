import { assertEquals } from "@std/assert";
import { FailedAttempts } from "../../../client/request/failed_attempts.ts";
import { type AttemptFailure, silenceFailure } from "../../../client/connection/attempt.ts";

function described(...attempts: (readonly [string, AttemptFailure])[]): string {
  const failures = new FailedAttempts();
  for (const [endpoint, failure] of attempts) failures.add(endpoint, failure);
  return failures.describe();
}

const REFUSED = { kind: "refused", message: "Connection refused" } as const;
const BROKEN = { kind: "lost", message: "The connection broke" } as const;
const NO_LEADER: AttemptFailure = {
  kind: "responded",
  code: "no_leader",
  message: "No leader",
  retryable: true,
  outcome: "not_applied",
};

Deno.test("a timeout message names the most informative failure, not a last attempt that was cut short", () => {
  const [long, brief] = [silenceFailure(1_500), silenceFailure(1)];
  assertEquals(described(["a", long], ["b", long], ["c", brief]), "with no response from a, b");
  assertEquals(described(["a", brief]), "with no response from a");
  assertEquals(described(["a", BROKEN], ["b", brief]), "the last at a: The connection broke");
  assertEquals(
    described(["a", long], ["b", REFUSED], ["a", brief]),
    "the last at b: Connection refused; no response from a",
  );
  assertEquals(
    described(["a", NO_LEADER], ["b", REFUSED], ["c", long]),
    "the last response from a: No leader",
  );
});
