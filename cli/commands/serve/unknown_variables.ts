// Finds environment variables that were probably meant as settings. They get a warning rather than
// an error, so that a node still starts with the variables of a later release.

import { variableOf } from "@raftkv/core/api/setting-names";
import { closestString } from "@raftkv/core/closest-string";
import type { Setting } from "@raftkv/server";

const PREFIX = "RAFTKV_";

/** The flags of `raftkv serve` that have a variable, but are not settings of the node. */
const SERVE_FLAG_NAMES = ["memory-share", "pause"];

/** Matches the variables of clients, and those that `raftkv` sets for a program that it runs. */
const CLIENT_VARIABLE_PATTERN =
  /^RAFTKV_(?:(?:ACCESS_|FENCING_)?TOKEN|TOKEN_FILE|CACERT|CLIENT_(?:CERT|KEY)|DATABASE|ENDPOINTS|ETCD_PASSWORD|KEY|NODE)$/;

/** Matches the variables that Kubernetes adds for each service, such as `RAFTKV_SERVICE_HOST`. */
const KUBERNETES_VARIABLE_PATTERN = /_SERVICE_(?:HOST$|PORT)|_PORT(?:$|_\d)/;

/** An unknown variable, and the variable of the setting that it resembles. */
interface MisspelledVariable {
  readonly variable: string;
  readonly resembles: string;
}

/** Returns the unknown `RAFTKV_*` variables that misspell, shorten or extend that of a setting. */
export function findMisspelledVariables(
  names: readonly string[],
  settings: readonly Setting<unknown>[],
): readonly MisspelledVariable[] {
  const known = [...settings.map(({ name }) => name), ...SERVE_FLAG_NAMES].map(variableOf);
  return names.flatMap((variable) => {
    const isExpected = !variable.startsWith(PREFIX) || known.includes(variable) ||
      CLIENT_VARIABLE_PATTERN.test(variable) || KUBERNETES_VARIABLE_PATTERN.test(variable);
    const resembles = isExpected ? undefined : nearestVariable(variable.toUpperCase(), known);
    return resembles === undefined ? [] : [{ variable, resembles }];
  });
}

function nearestVariable(variable: string, known: readonly string[]): string | undefined {
  // The common prefix would make any two short names look alike.
  const withoutPrefix = (name: string) => name.slice(PREFIX.length);
  const closest = closestString(withoutPrefix(variable), known.map(withoutPrefix));
  if (closest !== undefined) return PREFIX + closest;
  return known.find((each) => each.startsWith(`${variable}_`)) ??
    known.findLast((each) => variable.startsWith(`${each}_`));
}
