// Adds the command and its arguments to a generic error from a node, so that the user sees what was
// refused.

import { KvError, type KvErrorCode } from "@raftkv/client";
import { FAILURES } from "@raftkv/core/api";
import type { Invocation } from "./command.ts";
import { printable, shortened } from "./terminal/printable.ts";
import { REMEDIES_BY_ERROR_CODE } from "./terminal/remedies.ts";

/** For each error code, the flag whose value the error is about. */
const RELATED_FLAG_BY_ERROR_CODE: Readonly<Partial<Record<KvErrorCode, string>>> = {
  lease_full: "lease",
  lease_not_found: "lease",
  precondition_failed: "if-revision",
  role_not_found: "role",
};

/**
 * Prefixes a generic error message from a node with the command and the key or name that it
 * concerns, if the error code is in `REMEDIES_BY_ERROR_CODE`. The message of `precondition_failed`
 * always counts as generic. Other errors are returned unchanged.
 */
export function prefixGenericErrorWithCommand(
  error: unknown,
  { path, positionals, flags }: Pick<Invocation<never, string>, "positionals" | "flags"> & {
    readonly path: string;
  },
): unknown {
  if (!(error instanceof KvError) || !(error.code in REMEDIES_BY_ERROR_CODE)) return error;
  const { code, message } = error;
  const isGeneric = code === "precondition_failed" ||
    message === FAILURES[code as keyof typeof FAILURES].meaning;
  if (!isGeneric) return error;
  const flag = RELATED_FLAG_BY_ERROR_CODE[code];
  const named = flag === undefined ? [] : flags.all(flag).map((value) => `--${flag} ${value}`);
  // Subcommands take only names. The second argument of another command may be a value.
  const words = [...path.includes(" ") ? positionals : positionals.slice(0, 1), ...named];
  const subject = [
    path,
    ...words.map((word) => shortened(printable(word), SHOWN_ARGUMENT_LENGTH_MAX)),
  ];
  return new KvError(`${subject.join(" ")}: ${message}`, error);
}

const SHOWN_ARGUMENT_LENGTH_MAX = 80;
