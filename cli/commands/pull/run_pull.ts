// Reads a prefix for a pull, once or for as long as it runs.

import type { MirrorState } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { connectFor } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { asksToDelete } from "../../parse/deletion_flags.ts";
import { programIn } from "../../parse/program_line.ts";
import { counted, countIn, durationMsIn } from "../../parse/units.ts";
import { pause } from "../../pause.ts";
import { matcherOf } from "../../sources/exclusion.ts";
import { stopSignal } from "../../stop_signal.ts";
import { connectWaiting } from "../../waiting_client.ts";
import { follow } from "./follow.ts";
import { Puller, type PullGoal, type Snapshot } from "./puller.ts";

const SETTLE_MS_DEFAULT = 500;

type PullInvocation = Invocation<"delete" | "watch", "exclude" | "max-delete" | "settle">;

/** A pull that has begun. */
interface Pulling {
  readonly prefix: string;
  readonly puller: Puller;
  readonly signal: AbortSignal;
}

/** Runs the command. */
export async function pull(invocation: PullInvocation): Promise<ExitCode> {
  const goal = goalOf(invocation);
  using stop = stopSignal(invocation.context);
  const { signal } = stop;
  const pulling = { prefix: goal.prefix, puller: new Puller(invocation, { goal, signal }), signal };
  await (invocation.flags.has("watch") ? keepPulling : pullOnce)(invocation, pulling);
  return EXIT.ok;
}

function goalOf(invocation: PullInvocation): PullGoal {
  const { flags, positionals: [prefix = "", folder = ""] } = invocation;
  const command = programIn(invocation, ["PREFIX", "FOLDER"]);
  // An unset variable of the shell must mean neither the whole store nor the present folder.
  if (prefix === "") throw new UsageError("Cannot use an empty PREFIX");
  if (folder === "") throw new UsageError("Cannot use an empty FOLDER");
  if (!flags.has("watch") && flags.get("settle") !== undefined) {
    throw new UsageError("Cannot use --settle without --watch");
  }
  return {
    prefix,
    folder,
    command,
    mayDelete: asksToDelete(flags, prefix),
    deletionsMax: countIn(flags, "max-delete") ?? Infinity,
    isExcluded: matcherOf(flags.all("exclude")),
  };
}

async function pullOnce(invocation: PullInvocation, pulling: Pulling): Promise<void> {
  const skipped = await pulling.puller.pull(await readOnce(invocation, pulling));
  if (skipped === 0) return;
  const message = `Cannot write ${counted(skipped, "key")}; rename or --exclude each`;
  throw new CommandFailure(message, { code: "invalid_key" });
}

/** Unlike a mirror, a list has every write that was acknowledged before it, and a time limit. */
async function readOnce(invocation: Invocation, { prefix, signal }: Pulling): Promise<Snapshot> {
  await using client = connectFor(invocation);
  const { revision } = await client.listPage({ prefix, limit: 1, signal });
  const keys = await Array.fromAsync(
    client.list({ prefix, revision, pageSize: 1_000, signal }),
    ({ key, raw }) => ({ name: key.slice(prefix.length), raw }),
  );
  return { revision, keys };
}

async function keepPulling(
  invocation: PullInvocation,
  { prefix, puller, signal }: Pulling,
): Promise<void> {
  const settleMs = durationMsIn(invocation.flags, "settle") ?? SETTLE_MS_DEFAULT;
  let lastFailure: string | null = null;
  const act = async (state: MirrorState) => {
    try {
      await puller.pull(snapshotOf(state));
      lastFailure = null;
    } catch (error) {
      // Each attempt stages its files under new names.
      const failure = reasonOf(error).replaceAll(/[\da-f-]{36}\.tmp/g, "");
      if (failure !== lastFailure && !signal.aborted) await invocation.output.fail(error);
      lastFailure = failure;
    }
    return lastFailure === null;
  };
  await using waiting = connectWaiting(invocation);
  try {
    await using mirror = await waiting.client.mirror(prefix, { signal });
    await follow(mirror, { act, settleMs, pause, signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function snapshotOf(state: MirrorState): Snapshot {
  const keys = Array.from(state.keys(), (name) => ({ name, raw: state.entry(name)!.raw }));
  return { revision: state.revision, keys };
}
