// `raftkv register`: keeps a key in the store while a program runs.

import { KvError, type Registration } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { timeoutMsOf } from "../connect/connection.ts";
import { EXIT } from "../exit_code.ts";
import { reasonOf, UsageError } from "../failures.ts";
import { parseJsonValue } from "../parse/json_value.ts";
import { programIn } from "../parse/program_line.ts";
import { secondsIn } from "../parse/units.ts";
import { pause, retryPauseMs } from "../pause.ts";
import { anyAborted, stopSignal } from "../stop_signal.ts";
import { supervise } from "../supervise.ts";
import { printableKey } from "../terminal/printable.ts";
import { connectWaiting } from "../waiting_client.ts";

/** Lists a program for service discovery. */
export const registerCommand: Command = defineCommand({
  name: "register",
  summary: "Keep a key in the store while a program runs",
  usage: "KEY VALUE [-- PROGRAM ARGUMENTS]",
  arity: [2, Infinity],
  flags: [
    { name: "value-json", summary: "parse VALUE as JSON" },
    { name: "ttl", value: "TIME", summary: "time until the key goes after a crash (default 10s)" },
  ],
  details: [
    "Writes the key, runs PROGRAM, and deletes the key when PROGRAM ends. SIGHUP, SIGINT and " +
    "SIGTERM go to PROGRAM, and the exit code is that of PROGRAM. Without PROGRAM, the key stays " +
    "until Ctrl-C.",
    "The key is written again after its deletion, the end of its lease or a restore. A key that " +
    "somebody else has created is left alone, with a note, until it is gone.",
    "An outage never stops PROGRAM, and delays its start by --timeout at most. If a node refuses " +
    "the key within that time, as for a wrong token, the command fails, and starts nothing. The " +
    "token must be able to read and write KEY.",
  ],
  examples: [
    {
      line: "raftkv register services/api/a http://10.0.0.1:8080 -- ./server",
      meaning: "List a server while it runs",
    },
  ],
  job: "change",
  run: register,
});

/** Resolves once the key is in the store. The signal ends the wait, and later the registration. */
type Open = (signal: AbortSignal) => Promise<Registration>;

async function register(
  invocation: Invocation<"value-json", "ttl">,
  key: string,
  text: string,
): Promise<number> {
  const { flags, context } = invocation;
  const program = programIn(invocation, ["KEY", "VALUE"]);
  if (key === "") throw new UsageError("Cannot use an empty KEY");
  const value = flags.has("value-json") ? parseJsonValue(text) : text;
  const ttl = secondsIn(flags, "ttl");
  const timeoutMs = timeoutMsOf(invocation);
  // It listens to the end, so that a late signal does not prevent the deletion of the key.
  using stop = stopSignal(context);
  const mustWait = new AbortController();
  await using waiting = connectWaiting(invocation, {
    onAllRefused: () => mustWait.abort(),
    onError: (error) => isTaken(error) && mustWait.abort(),
  });
  const open: Open = (signal) =>
    waiting.client.register(key, value, { signal, ...ttl === undefined ? {} : { ttl } });
  if (program.length === 0) return await keepUntilStopped(invocation, { open, stop: stop.signal });

  const ended = new AbortController();
  const first = open(ended.signal);
  let kept: Promise<Registration | null> = first.catch(() => null);
  try {
    const limit = pause(timeoutMs, AbortSignal.any([mustWait.signal, stop.signal]));
    const listed = await Promise.race([first, limit]).finally(() => mustWait.abort());
    stop.signal.throwIfAborted();
    if (listed === undefined) {
      waiting.tell(`the program starts now, and ${key} will be registered as soon as possible`);
      kept = insist(first, { open, signal: ended.signal, tell: waiting.tell });
    }
    return await supervise(context, program);
  } finally {
    ended.abort();
    await (await kept)?.close();
  }
}

/** Tries again after each refusal, since a role may be corrected. Returns null if the signal ends that. */
async function insist(
  first: Promise<Registration>,
  { open, signal, tell }: { open: Open; signal: AbortSignal; tell: (cause: string) => void },
): Promise<Registration | null> {
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      return await (failures === 0 ? first : open(signal));
    } catch (error) {
      if (!signal.aborted) tell(`the key is not registered: ${reasonOf(error)}`);
      await pause(retryPauseMs(failures + 1), signal);
    }
  }
  return null;
}

function isTaken(error: Error): boolean {
  return error instanceof KvError && error.code === "precondition_failed";
}

async function keepUntilStopped(
  { output }: Invocation,
  { open, stop }: { readonly open: Open; readonly stop: AbortSignal },
): Promise<number> {
  try {
    await using registration = await open(stop);
    const { key } = registration;
    await output.result({ json: { key }, text: `${printableKey(key)} is registered` });
    await anyAborted(stop);
  } catch (error) {
    if (!stop.aborted) throw error;
  }
  return EXIT.ok;
}
