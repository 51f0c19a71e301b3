// `raftkv register`: keeps a key in the store while a program runs.

import { KvError } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { timeoutMsOf } from "../connect/connection.ts";
import { EXIT } from "../exit_code.ts";
import { reasonOf, UsageError } from "../failures.ts";
import { parseJsonValue } from "../parse/json_value.ts";
import { programAfterDashes } from "../parse/program_line.ts";
import { parseSecondsFlag } from "../parse/units.ts";
import { pause } from "../pause.ts";
import { listenForStop, waitForAnyAbort } from "../stop_signal.ts";
import { runChildUntilExit } from "../supervise.ts";
import { printableKey } from "../terminal/printable.ts";
import { connectOutageTolerant } from "../waiting_client.ts";
import { parseCheckUrl, runHealthCheckLoop } from "./register/check.ts";
import { RegisteredKey } from "./register/registered_key.ts";

/**
 * The `raftkv register` command, which keeps a key in the store for service discovery while a
 * program runs.
 */
export const registerCommand: Command = defineCommand({
  name: "register",
  summary: "Keep a key in the store while a program runs",
  usage: "KEY VALUE [-- PROGRAM ARGUMENTS]",
  arity: [2, Infinity],
  flags: [
    { name: "value-json", summary: "parse VALUE as JSON" },
    {
      name: "ttl",
      value: "TIME",
      summary: "time until the key expires after a crash (default 10s)",
    },
    {
      name: "check",
      value: "URL",
      summary: "keep the key only while this http, https or tcp URL responds",
    },
  ],
  details: [
    "Writes the key, runs PROGRAM, and deletes the key when PROGRAM ends. Signals go to " +
    "PROGRAM, and the exit code is that of PROGRAM. Without PROGRAM, the key stays until Ctrl-C.",
    "At SIGTERM and SIGQUIT the key is deleted first. The key is written again if PROGRAM still " +
    "runs ten seconds after SIGQUIT.",
    "--check tries its URL every second. The key is written after a status of 2xx, or an " +
    "accepted connection for tcp://HOST:PORT. It is deleted after three failures in a row.",
    "The key is also written again if someone deletes it, its lease ends or the store is " +
    "restored. A key that somebody else has created is left alone, with a note, until it is gone.",
    "An outage never stops PROGRAM, and delays its start by --timeout at most. If a node refuses " +
    "the key within that time, for example because of a wrong token, the command fails, and " +
    "starts nothing. The token must be able to read and write KEY.",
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

async function register(
  invocation: Invocation<"value-json", "ttl" | "check">,
  key: string,
  text: string,
): Promise<number> {
  const { flags, context, output } = invocation;
  const program = programAfterDashes(invocation, ["KEY", "VALUE"]);
  if (key === "") throw new UsageError("Cannot use an empty KEY");
  const value = flags.has("value-json") ? parseJsonValue(text) : text;
  const ttl = parseSecondsFlag(flags, "ttl");
  const check = parseCheckUrl(flags.get("check"));
  const timeoutMs = timeoutMsOf(invocation);
  // Listen for signals until the command ends, so that a late one does not prevent the deletion of
  // the key.
  using stop = listenForStop(context, { holdsKey: true });
  const mustWait = new AbortController();
  await using waiting = connectOutageTolerant(invocation, {
    onAllRefused: () => mustWait.abort(),
    onError: (error) => isKeyTakenError(error) && mustWait.abort(),
  });
  const { client, tell } = waiting;
  await using registeredKey = new RegisteredKey((signal) =>
    client.register(key, value, { signal, ...ttl === undefined ? {} : { ttl } })
  );
  const reportRefusals = () => {
    registeredKey.onRefusal = (error) => tell(`the key is not registered: ${reasonOf(error)}`);
  };
  if (check === null) registeredKey.setServing(true);
  else void runHealthCheckLoop(registeredKey.closed, { url: check, registeredKey, tell });

  if (program.length === 0) {
    await Promise.race([registeredKey.first, waitForAnyAbort(stop.signal)]);
    if (stop.signal.aborted) return EXIT.ok;
    reportRefusals();
    await output.result({ json: { key }, text: `${printableKey(key)} is registered` });
    await waitForAnyAbort(stop.signal);
    return EXIT.ok;
  }

  // With `--check`, the key is written only after the program has started, so use a read to detect
  // a wrong token before that.
  const accepted = check === null
    ? registeredKey.first
    : client.get(key, { signal: registeredKey.closed, timeoutMs: Infinity });
  const limit = pause(timeoutMs, AbortSignal.any([mustWait.signal, stop.signal]));
  const isInTime = await Promise.race([accepted.then(() => true), limit])
    .finally(() => mustWait.abort());
  stop.signal.throwIfAborted();
  if (!isInTime) tell(`the program starts now, and ${key} will be registered as soon as possible`);
  reportRefusals();
  return await runChildUntilExit(context, program, {
    beforeSignal: (name) => registeredKey.onSignal(name),
  });
}

function isKeyTakenError(error: Error): boolean {
  return error instanceof KvError && error.code === "precondition_failed";
}
