// The id with which a client names a request in logs and in the audit.

/** Whether a value is a request id: 1 to 128 visible ASCII characters, which are safe to log. */
export function isRequestId(given: unknown): given is string {
  return typeof given === "string" && /^[!-~]{1,128}$/.test(given);
}
