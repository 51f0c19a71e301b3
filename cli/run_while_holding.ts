// Holds a lock or a leadership while a program runs, or until Ctrl-C.

import { type Claim, ClaimLostError, type ClaimOptions, type Kv, KvError } from "@raftkv/client";
import type { Invocation } from "./command.ts";
import type { Flag } from "./flag.ts";
import { createOutageNotes, openCommandClient } from "./connect/connection.ts";
import { lostDashesHint } from "./parse/dashes.ts";
import { parseDurationMsFlag, parseSecondsFlag } from "./parse/units.ts";
import { EXIT } from "./exit_code.ts";
import { CommandFailure } from "./failures.ts";
import { listenForStop, waitForAnyAbort } from "./stop_signal.ts";
import { printable } from "./terminal/printable.ts";
import { tokenFromEnvironment } from "./connect/credentials.ts";

const TTL_SECONDS_DEFAULT = 15;

/** The flags of `lock` and `elect`. */
export const LOCK_AND_ELECT_FLAGS = [
  {
    name: "ttl",
    value: "TIME",
    summary: `time until release after a crash (default ${TTL_SECONDS_DEFAULT}s)`,
  },
  {
    name: "wait",
    value: "TIME",
    summary: "stop waiting after this time, such as 500ms, 5s or 2m (default: never)",
  },
] as const satisfies readonly Flag[];

/** A lock or an election, and the program that needs it. */
interface ClaimAndProgram {
  /** Acquires the lock or wins the election, waiting as long as `options` allow. */
  readonly claim: (client: Kv, options: ClaimOptions) => Promise<Claim>;
  /** The program to run, with its arguments; empty to hold it until Ctrl-C. */
  readonly program: readonly string[];
  /** The name of what is held, such as `lock nightly`. */
  readonly what: string;
  /** The message to print once the lock or leadership is held, if there is no program. */
  readonly held: string;
}

/**
 * Waits for the lock or election, runs the program, releases it; returns the program's exit code.
 * Fails instead if the lock or leadership was lost meanwhile.
 */
export async function runWhileHolding(
  invocation: Invocation<never, "ttl" | "wait">,
  holding: ClaimAndProgram,
): Promise<number> {
  const { output, context } = invocation;
  if (hasFlagsAfterProgram(holding.program, context.args)) {
    const note = "flags after PROGRAM go to raftkv; to pass them on, put -- before PROGRAM";
    await output.note(note + lostDashesHint(context.args));
  }
  using stop = listenForStop(context, { holdsKey: true });
  const notes = createOutageNotes(invocation);
  await using client = openCommandClient(invocation, { isLong: true, onError: notes.onError });
  // The wait for the lock lasts through any outage. At the start a failure more likely means a
  // wrong address, so check once.
  await client.health({ signal: stop.signal });
  notes.start();
  const options = { ...claimOptions(invocation), signal: stop.signal };
  const claim = await output.track(holding.claim(client, options));
  let code: number;
  try {
    const hold = holding.program.length === 0 ? holdUntilStopped : runProgramUnderClaim;
    code = await hold(invocation, { claim, stop: stop.signal, holding });
  } catch (error) {
    await claim[Symbol.asyncDispose]();
    throw error;
  }
  try {
    await claim.release({ confirm: true, timeoutMs: (options.ttl ?? TTL_SECONDS_DEFAULT) * 1_000 });
  } catch (error) {
    if (error instanceof ClaimLostError) {
      throw new CommandFailure(printable(error.message), { code: "lost" });
    }
    if (!(error instanceof KvError)) throw error;
    if (code === EXIT.ok) throw unconfirmedClaimFailure(holding.what, error);
  }
  return code;
}

/**
 * Whether flags that follow the program's name were parsed as raftkv's own, because the `--` is
 * missing.
 */
function hasFlagsAfterProgram(program: readonly string[], args: readonly string[]): boolean {
  const words = args.includes("--") ? args.toSpliced(args.indexOf("--"), 1) : args;
  return program.some((word, at) => word !== words.at(at - program.length));
}

/** A lock or leadership that the command has acquired. */
interface AcquiredClaim {
  readonly claim: Claim;
  /** Aborted by Ctrl-C. */
  readonly stop: AbortSignal;
  readonly holding: ClaimAndProgram;
}

async function holdUntilStopped(
  { output }: Invocation,
  { claim, stop, holding }: AcquiredClaim,
): Promise<number> {
  const { key, token } = claim;
  await output.result({ json: { key, token }, text: `${holding.held}, token ${token}` });
  await waitForAnyAbort(stop, claim.signal);
  return EXIT.ok;
}

function runProgramUnderClaim(
  invocation: Invocation,
  { claim, stop, holding }: AcquiredClaim,
): Promise<number> {
  const token = tokenFromEnvironment(invocation);
  const access = token === "" ? {} : { RAFTKV_ACCESS_TOKEN: token };
  return invocation.context.runProgram(holding.program, {
    env: {
      RAFTKV_KEY: claim.key,
      RAFTKV_FENCING_TOKEN: `${claim.token}`,
      RAFTKV_TOKEN: `${claim.token}`,
      ...access,
    },
    signal: AbortSignal.any([claim.signal, stop]),
    lost: claim.signal,
    onLongWait: (processes) => {
      // A broken standard error must not end the wait.
      invocation.output.note(`waiting for ${printable(processes.join(", "))} to end`).catch(
        () => {},
      );
    },
  });
}

function claimOptions({ flags }: Invocation<never, "ttl" | "wait">): ClaimOptions {
  const ttl = parseSecondsFlag(flags, "ttl");
  const timeoutMs = parseDurationMsFlag(flags, "wait");
  return {
    ...ttl === undefined ? {} : { ttl },
    ...timeoutMs === undefined ? {} : { timeoutMs },
  };
}

function unconfirmedClaimFailure(what: string, { code, message }: KvError): CommandFailure {
  const text = `Cannot confirm that the ${what} was held to the end: ${message}`;
  return new CommandFailure(text, { code, exitCode: EXIT.unknown });
}
