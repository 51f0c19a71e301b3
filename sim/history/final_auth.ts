/**
 * Compares the settings, roles, tokens and authors at the end of a run with the reference store.
 *
 * @module
 */

import type { AuthReader } from "@raftkv/core/kv";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import { isSame } from "./kv_operation.ts";
import type { ModelStore } from "./model_store.ts";

/** Finds the first difference. */
export function checkFinalAuth(final: AuthReader, store: ModelStore): Finding[] {
  const { isEnabled, isAudited, roles, tokens } = store.auth;
  const { access, audit } = HISTORY_RULES;
  const written = new Set([...store.changes.values()].flat().map(({ key }) => key));
  const pairs: (readonly [rule: string, what: string, found: unknown, expected: unknown])[] = [
    [access, "the settings", [final.isEnabled, final.isAudited], [isEnabled, isAudited]],
    [access, "the roles", final.roles(), roles.toSorted(byName)],
    [access, "the tokens", final.tokens(), tokens.toSorted(byName)],
    ...[...written].map((key) => {
      return [audit, `the author of ${key}`, final.authorOf(key), store.authors.get(key)] as const;
    }),
  ];
  const wrong = pairs.find(([, , found, expected]) => !isSame(found, expected));
  if (wrong === undefined) return [];
  const [rule, what, found, expected] = wrong;
  const evidence = `The store at the end has ${JSON.stringify(found)} as ${what}, not ${
    JSON.stringify(expected)
  }`;
  return [{ rule, evidence, operations: [] }];
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}
