// Adds to the message of an error in place, so that the error keeps its class and its identity.

/** Appends text to the message of an error, also in its stack. */
export function appendToMessage(error: Error, text: string): void {
  error.stack = error.stack?.replace(error.message, (message) => message + text) ?? "";
  error.message += text;
}

/** Returns the error, with Deno's message about a missing permission if that caused it. */
export function withMissingPermission(error: unknown): unknown {
  if (!(error instanceof Error && error.cause instanceof Error)) return error;
  const { name, message } = error.cause;
  if (name === "NotCapable" && !error.message.includes(message)) {
    appendToMessage(error, `: ${message}`);
  }
  return error;
}
