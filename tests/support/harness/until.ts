// Polling for a condition of another process, up to a generous deadline.

const ASK_EVERY_MS = 10;
/** Far longer than any condition takes: a busy machine must not fail a test. */
const WAIT_MS_MAX = 60_000;

/**
 * Calls a function until it returns something other than null, undefined and false. An attempt that
 * throws counts as one without a result.
 *
 * @throws if there is none in time, with what the last attempt threw as the cause
 */
export async function until<T>(
  what: string,
  attempt: () => T | null | undefined | false | Promise<T | null | undefined | false>,
  { waitMsMax = WAIT_MS_MAX } = {},
): Promise<T> {
  const deadlineMs = performance.now() + waitMsMax;
  for (;;) {
    let cause: unknown;
    try {
      const answer = await attempt();
      if (answer !== null && answer !== undefined && answer !== false) return answer;
    } catch (error) {
      cause = error;
    }
    if (performance.now() > deadlineMs) {
      throw new Error(`Cannot wait any longer for ${what}: ${waitMsMax} ms are over`, { cause });
    }
    await new Promise((resolve) => setTimeout(resolve, ASK_EVERY_MS));
  }
}
