// Finds the effects of `raftkv role put` that its user may not intend.

import type { RoleJson } from "@raftkv/core/api";
import { printable } from "../../terminal/printable.ts";

/** Returns a warning for each permission that the old role had and its replacement lacks. */
export function lostPermissionWarnings(old: RoleJson, role: RoleJson): string[] {
  const lostPrefixes = (mode: "read" | "write") =>
    old[mode].filter((prefix) => !role[mode].some((kept) => prefix.startsWith(kept)))
      .map((prefix) => `--${mode} ${printable(prefix) || "'*'"}`);
  const lostRights = old.rights.filter((right) => !role.rights.includes(right))
    .map((right) => `--right ${right}`);
  return [...lostPrefixes("read"), ...lostPrefixes("write"), ...lostRights]
    .map((flag) => `the role has lost ${flag}`);
}

/**
 * Returns a warning for each prefix that may match other keys than intended because it does not end
 * in a slash. The empty prefix gets none, nor does one in `raftkv/` that ends in an encoded slash.
 */
export function missingSlashWarnings({ read, write }: RoleJson): string[] {
  // The name of a lock or an election has its slashes encoded.
  const isFolder = (prefix: string) => /^$|\/$|^raftkv\/.*%2F$/.test(prefix);
  const others = [...new Set([...read, ...write])].filter((prefix) => !isFolder(prefix));
  return others.map(printable).map((prefix) =>
    /^deno\/[^/]+\/\[/.test(prefix)
      ? `${prefix} covers no key of Deno KV: use the stored form, such as deno/app/'users'/`
      : `${prefix} does not end with a slash, so it also covers keys such as ${prefix}-other/a`
  );
}
