// Refuses a release of Deno that cannot run a command, and warns of one with known faults.

import { CommandFailure } from "./failures.ts";

/** The oldest Deno release that can lock a data directory, which a node needs. */
const NODE_CAPABLE_DENO_VERSION_MIN = "2.7.0";
/** Before this release, a TLS connection may hang at its end, or crash the process in a write. */
const TLS_STABLE_DENO_VERSION_MIN = "2.9.5";

const UPGRADE_ADVICE = `upgrade to Deno ${TLS_STABLE_DENO_VERSION_MIN} or later with deno upgrade`;

/**
 * Returns a warning if this Deno release is too old for some commands, or has bugs that affect the
 * nodes that the command starts; otherwise null.
 *
 * @throws {CommandFailure} if the command starts nodes, and the release cannot run one
 */
export function denoVersionWarningOrThrow(
  version: string,
  { startsNodes }: { readonly startsNodes: boolean },
): string | null {
  if (isOlder(version, NODE_CAPABLE_DENO_VERSION_MIN)) {
    if (!startsNodes) return `Deno ${version} is too old for some commands; ${UPGRADE_ADVICE}`;
    const message = `Cannot start a node: Deno ${version} is too old; ${UPGRADE_ADVICE}`;
    throw new CommandFailure(message, { code: "node_failed" });
  }
  if (!startsNodes || !isOlder(version, TLS_STABLE_DENO_VERSION_MIN)) return null;
  return `Deno ${version} has faults that can stall or crash a node with TLS; ${UPGRADE_ADVICE}`;
}

function isOlder(version: string, other: string): boolean {
  const partsOf = (text: string) => text.split(".", 3).map((part) => parseInt(part));
  const others = partsOf(other);
  const differences = partsOf(version).map((part, index) => part - others[index]!);
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}
