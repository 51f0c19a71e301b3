// Holds a lock or a leadership while a program runs, or until Ctrl-C.

import { type Claim, ClaimLostError, type ClaimOptions, type Kv, KvError } from "@raftkv/client";
import type { Invocation } from "./command.ts";
import type { Flag } from "./flag.ts";
import { connectFor, outageNotes } from "./connect/connection.ts";
import { lostDashesHint } from "./parse/dashes.ts";
import { durationMsIn, secondsIn } from "./parse/units.ts";
import { EXIT } from "./exit_code.ts";
import { CommandFailure } from "./failures.ts";
import { anyAborted, stopSignal } from "./stop_signal.ts";
import { printable } from "./terminal/printable.ts";
import { tokenFromEnvironment } from "./connect/credentials.ts";

const TTL_SECONDS_DEFAULT = 15;

/** The flags of `lock` and `elect`. */
export const HOLDING_FLAGS = [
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
export interface Holding {
  /** Acquires the lock or wins the election, waiting as long as necessary. */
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
  holding: Holding,
): Promise<number> {
  const { output, context } = invocation;
  if (hasFlagsAfter(holding.program, context.args)) {
    const note = "flags after PROGRAM go to raftkv; to pass them on, put -- before PROGRAM";
    await output.note(note + lostDashesHint(context.args));
  }
  using stop = stopSignal(context, { holdsKey: true });
  const notes = outageNotes(invocation);
  await using client = connectFor(invocation, { isLong: true, onError: notes.onError });
  // The wait for the lock lasts through any outage. At the start a failure more likely means a
  // wrong address, so check once.
  await client.health({ signal: stop.signal });
  notes.start();
  const options = { ...claimOptions(invocation), signal: stop.signal };
  const claim = await output.track(holding.claim(client, options));
  let code: number;
  try {
    const hold = holding.program.length === 0 ? holdUntilStopped : runHeld;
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
    if (code === EXIT.ok) throw unconfirmed(holding.what, error);
  }
  return code;
}

/**
 * Whether flags that follow the program's name were parsed as raftkv's own, because the `--` is
 * missing.
 */
function hasFlagsAfter(program: readonly string[], args: readonly string[]): boolean {
  const words = args.includes("--") ? args.toSpliced(args.indexOf("--"), 1) : args;
  return program.some((word, at) => word !== words.at(at - program.length));
}

/** A lock or leadership that the command has acquired. */
interface Held {
  readonly claim: Claim;
  /** Aborted by Ctrl-C. */
  readonly stop: AbortSignal;
  readonly holding: Holding;
}

async function holdUntilStopped(
  { output }: Invocation,
  { claim, stop, holding }: Held,
): Promise<number> {
  const { key, token } = claim;
  await output.result({ json: { key, token }, text: `${holding.held}, token ${token}` });
  await anyAborted(stop, claim.signal);
  return EXIT.ok;
}

function runHeld(invocation: Invocation, { claim, stop, holding }: Held): Promise<number> {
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
  const ttl = secondsIn(flags, "ttl");
  const timeoutMs = durationMsIn(flags, "wait");
  return {
    ...ttl === undefined ? {} : { ttl },
    ...timeoutMs === undefined ? {} : { timeoutMs },
  };
}

function unconfirmed(what: string, { code, message }: KvError): CommandFailure {
  const text = `Cannot confirm that the ${what} was held to the end: ${message}`;
  return new CommandFailure(text, { code, exitCode: EXIT.unknown });
}
