// The entry point of `raftkv pull`, which reads a prefix once, or follows it with `--watch`.

import type { MirrorState } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { parseDeleteFlag } from "../../parse/deletion_flags.ts";
import { programAfterDashes } from "../../parse/program_line.ts";
import { countWithNoun, parseCountFlag, parseDurationMsFlag } from "../../parse/units.ts";
import { pause } from "../../pause.ts";
import { createExcludeMatcher } from "../../sources/exclusion.ts";
import { listenForStop } from "../../stop_signal.ts";
import { connectOutageTolerant } from "../../waiting_client.ts";
import {
  isFileSystemRoot,
  protectedFileMatcher,
  StoreReplacementDetector,
} from "./deletion_guards.ts";
import { actOnStateChanges } from "./follow.ts";
import { FolderUpdaterAndReloader, type KeysAtRevision, type PullOptions } from "./puller.ts";

const SETTLE_MS_DEFAULT = 500;

const STORE_REPLACED_MESSAGE =
  "Cannot use --delete any longer: The store was replaced by one that began empty; " +
  "restart this pull once all keys are back";

type PullInvocation = Invocation<
  "delete" | "dry-run" | "raw" | "watch",
  "exclude" | "max-delete" | "settle"
>;

/** What a running `raftkv pull` needs, with or without `--watch`. */
interface PullContext {
  readonly prefix: string;
  readonly puller: FolderUpdaterAndReloader;
  readonly signal: AbortSignal;
}

/** Runs `raftkv pull`. */
export async function pull(invocation: PullInvocation): Promise<ExitCode> {
  const goal = parsePullOptions(invocation);
  using stop = listenForStop(invocation.context);
  const { signal } = stop;
  const puller = new FolderUpdaterAndReloader(invocation, { goal, signal, pause });
  const pulling = { prefix: goal.prefix, puller, signal };
  await (invocation.flags.has("watch") ? keepPulling : pullOnce)(invocation, pulling);
  return EXIT.ok;
}

function parsePullOptions(invocation: PullInvocation): PullOptions {
  const { flags, positionals: [prefix = "", folder = ""] } = invocation;
  const command = programAfterDashes(invocation, ["PREFIX", "FOLDER"]);
  // An empty argument, as from an unset shell variable, must mean neither the whole store nor the
  // current folder.
  if (prefix === "") throw new UsageError("Cannot use an empty PREFIX");
  if (folder === "") throw new UsageError("Cannot use an empty FOLDER");
  if (!flags.has("watch") && flags.get("settle") !== undefined) {
    throw new UsageError("Cannot use --settle without --watch");
  }
  if (flags.has("watch") && flags.has("dry-run")) {
    throw new UsageError("Cannot use --dry-run with --watch");
  }
  if (flags.has("delete") && isFileSystemRoot(folder)) {
    throw new UsageError("Cannot use --delete: FOLDER is the root of the file system");
  }
  return {
    prefix,
    folder,
    command,
    mayDelete: parseDeleteFlag(flags, prefix),
    deletionsMax: parseCountFlag(flags, "max-delete") ?? Infinity,
    isExcluded: createExcludeMatcher(flags.all("exclude")),
    isProtected: protectedFileMatcher(invocation, folder),
    isDry: flags.has("dry-run"),
    isRaw: flags.has("raw"),
  };
}

async function pullOnce(invocation: PullInvocation, pulling: PullContext): Promise<void> {
  const skipped = await pulling.puller.pull(await readOnce(invocation, pulling));
  if (skipped === 0) return;
  const message = `Cannot write ${countWithNoun(skipped, "key")}; rename or --exclude each`;
  throw new CommandFailure(message, { code: "invalid_key" });
}

/**
 * Reads the prefix with a list. Unlike a mirror, a list includes every write that was acknowledged
 * before it, and has a timeout.
 */
async function readOnce(
  invocation: Invocation,
  { prefix, signal }: PullContext,
): Promise<KeysAtRevision> {
  await using client = openCommandClient(invocation);
  const { revision } = await client.listPage({ prefix, limit: 1, signal });
  const keys = await Array.fromAsync(
    client.list({ prefix, revision, pageSize: 1_000, signal }),
    ({ key, raw }) => ({ name: key.slice(prefix.length), raw }),
  );
  return { revision, keys };
}

async function keepPulling(
  invocation: PullInvocation,
  { prefix, puller, signal }: PullContext,
): Promise<void> {
  const settleMs = parseDurationMsFlag(invocation.flags, "settle") ?? SETTLE_MS_DEFAULT;
  await using waiting = connectOutageTolerant(invocation);
  const replacement = new StoreReplacementDetector(waiting.client);
  let lastFailure: string | null = null;
  const act = async (state: MirrorState) => {
    try {
      if (puller.mayDelete && await replacement.isReplacedAt(state, signal)) {
        puller.mayDelete = false;
        await invocation.output.fail(
          new CommandFailure(STORE_REPLACED_MESSAGE, { code: "empty_source" }),
        );
      }
      await puller.pull(keysOfMirrorState(state));
      lastFailure = null;
    } catch (error) {
      // Each attempt stages its files under new names, so drop those to recognize a repeated error.
      const failure = reasonOf(error).replaceAll(/[\da-f-]{36}\.tmp/g, "");
      if (failure !== lastFailure && !signal.aborted) await invocation.output.fail(error);
      lastFailure = failure;
    }
    return lastFailure === null;
  };
  try {
    await using mirror = await waiting.client.mirror(prefix, { signal });
    await actOnStateChanges(mirror, { act, settleMs, pause, signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function keysOfMirrorState(state: MirrorState): KeysAtRevision {
  const keys = Array.from(state.keys(), (name) => ({ name, raw: state.entry(name)!.raw }));
  return { revision: state.revision, keys };
}
