// Decides whether a request that `fetch` rejected was sent. The standard has no field for that, so
// this reads the details that each runtime adds. If they are unclear, it assumes that the request
// may have been sent. An error describes only the last copy of a resent request;
// `connection/resending.ts` covers earlier ones.

import { isErrorLike } from "../kv_error.ts";

/** The system calls whose failure, in a Node error, proves that no byte was sent. */
const SYSCALLS_BEFORE_SENDING: readonly unknown[] = ["connect", "getaddrinfo"];

/** The codes with which Node refuses a server's certificate, before it sends anything. */
const CERTIFICATE_CODE_PATTERN =
  /^(?:UNABLE_TO_(?:VERIFY|GET)_|(?:DEPTH_ZERO_)?SELF_SIGNED_|CERT_)/;

/** The error of a `fetch` that has not sent its request. */
export class NotSentError extends TypeError {}

/** Returns `refused` for a request that was certainly not sent, else `lost`. */
export function classifyNetworkError(
  error: unknown,
): { kind: "refused" | "lost"; message: string } {
  const message = describeNetworkError(error);
  return { kind: wasNotSent(error) ? "refused" : "lost", message };
}

function wasNotSent(error: unknown): boolean {
  const cause = directCauseOf(error);
  if (cause === undefined) return error instanceof NotSentError;
  // Deno (hyper) names the phase that failed, Node the system call or undici's own code.
  if (cause.message.includes("client error (Connect)")) return true;
  if ("code" in cause && cause.code === "UND_ERR_CONNECT_TIMEOUT") return true;
  if ("code" in cause && CERTIFICATE_CODE_PATTERN.test(`${cause.code}`)) return true;
  if ("syscall" in cause && SYSCALLS_BEFORE_SENDING.includes(cause.syscall)) return true;
  return "errors" in cause && Array.isArray(cause.errors) && cause.errors.length > 0 &&
    cause.errors.every((each) => wasNotSent({ cause: each }));
}

function describeNetworkError(error: unknown): string {
  const cause = directCauseOf(error);
  const text = cause?.message || (isErrorLike(error) ? error.message : String(error));
  // Deno's text starts with the address and the phase, which the caller knows.
  return text.replace(/^.*client error \(\w+\): /s, "");
}

function directCauseOf(error: unknown): Error | undefined {
  if (typeof error !== "object" || error === null || !("cause" in error)) return undefined;
  return isErrorLike(error.cause) ? error.cause : undefined;
}
