// Shared setup of the commands that make a node scan all keys below a prefix: `du` and `search`.

import type { Client, NodeAnswer, ReadOptions } from "@raftkv/client";
import type { Invocation } from "../command.ts";
import { resolvePrefixArgument } from "../parse/keys.ts";
import { resolveReadOptions } from "../parse/read_options.ts";
import { parseDurationMsFlag } from "../parse/units.ts";

/**
 * The default timeout of a scan. The client starts another attempt after at most a third of it, and
 * a busy node needs seconds for a million keys.
 */
const TIMEOUT_MS_DEFAULT = 120_000;

/** A paragraph for the help of such a command. */
export const SCAN_HELP: string =
  "A node reads all keys below PREFIX between its other requests, so the default --timeout is 2m. " +
  "A token that may read only parts of PREFIX gets those parts.";

/** The prefixes to scan, the options of those reads, and the node's description of itself. */
interface ScanPlan {
  /** The prefix of the argument, or the parts of it that the token may read. */
  readonly prefixes: readonly string[];
  readonly options: ReadOptions;
  readonly node: NodeAnswer;
}

/**
 * Works out which prefixes to scan. These preparatory requests use the usual short timeout, so that
 * the command fails soon if no node is running.
 */
export async function planScan(
  invocation: Invocation<"stale", "at">,
  { client, argument }: { readonly client: Client; readonly argument: string },
): Promise<ScanPlan> {
  const { flags, output } = invocation;
  const timeoutMs = parseDurationMsFlag(flags, "timeout") ?? TIMEOUT_MS_DEFAULT;
  const options = { ...await resolveReadOptions(client, flags), timeoutMs };
  const prefix = await resolvePrefixArgument(client, argument);
  const node = await client.describeNode();
  const prefixes = narrowToReadablePrefixes(prefix, node.permissions.read);
  if (prefixes[0] !== prefix) await output.note("these are only the keys that your token may read");
  return { prefixes, options, node };
}

/**
 * Returns the parts of `prefix` that the token may read. Returns `prefix` itself if the token may
 * read all of it, or none of it, in which case the node will refuse the scan.
 */
function narrowToReadablePrefixes(prefix: string, readable: readonly string[]): readonly string[] {
  if (readable.some((each) => prefix.startsWith(each))) return [prefix];
  const below = [...new Set(readable)].filter((each) => each.startsWith(prefix)).sort();
  const outermost = below.filter((each) => below.find((other) => each.startsWith(other)) === each);
  return outermost.length > 0 ? outermost : [prefix];
}
