import { assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import { UnansweredRequestTracker } from "../../../core/replica/requests/unanswered_request_tracker.ts";

const READ = { kind: "read", requestId: 1, deadlineMs: 0 } as const;
const REPLY = { kind: "failed", requestId: 1, reason: "timeout" } as const;

// [P-1]
Deno.test("UnansweredRequestTracker throws InvariantViolation on a duplicate reply, a missing reply or a reused request id", () => {
  const mistakes: [string, (open: UnansweredRequestTracker) => void][] = [
    ["one reply at most", (open) => open.onReplies([REPLY, REPLY], 0)],
    ["without a reply", (open) => open.onReplies([], 0)],
    ["distinct ids", (open) => open.onInput(READ)],
  ];
  for (const [rule, make] of mistakes) {
    const open = new UnansweredRequestTracker();
    open.onInput(READ);
    open.onReplies([], 1);
    assertThrows(() => make(open), InvariantViolation, rule);
  }
});
