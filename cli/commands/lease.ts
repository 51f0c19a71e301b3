// `raftkv lease`: grants, renews, revokes and shows leases.

import type { LeaseTime } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { createOutageNotes, openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { printableKey } from "../terminal/printable.ts";
import { listenForStop, waitForAnyAbort } from "../stop_signal.ts";
import { convertEtcdctlLeaseId } from "../parse/lease_id.ts";
import { countWithNoun, parseSeconds } from "../parse/units.ts";

/** Grants, renews, revokes and shows leases. */
export const leaseCommand: Command = {
  name: "lease",
  summary: "Grant, renew, revoke and show leases",
  details: [
    "A key that is attached to a lease (put KEY VALUE --lease ID) is deleted when the lease " +
    "expires or is revoked.",
  ],
  subcommands: [
    defineCommand({
      name: "grant",
      summary: "Create a lease and print its id",
      usage: "TIME",
      arity: [1, 1],
      examples: [{
        line: "raftkv lease grant 30",
        meaning: "Grant a lease of 30 seconds and print its id",
      }],
      run: grant,
    }),
    defineCommand({
      name: "keep-alive",
      summary: "Keep renewing a lease",
      usage: "ID",
      arity: [1, 1],
      flags: [{ name: "once", summary: "renew once and exit, instead of renewing until Ctrl-C" }],
      examples: [{ line: "raftkv lease keep-alive 12", meaning: "Renew the lease until Ctrl-C" }],
      run: keepAlive,
    }),
    defineCommand({
      name: "revoke",
      summary: "End a lease and delete its keys",
      usage: "ID",
      arity: [1, 1],
      run: revoke,
    }),
    defineCommand({
      name: "show",
      summary: "Show the remaining time and the keys of a lease",
      usage: "ID",
      arity: [1, 1],
      examples: [{
        line: "raftkv lease show 12",
        meaning: "Show the remaining time of the lease and its keys",
      }],
      job: "print",
      run: show,
    }),
    defineCommand({
      name: "list",
      summary: "List all leases, with their times and keys",
      flags: [{ name: "long", summary: "print times and keys even if the output is piped" }],
      details: [
        "If the output is piped, only the ids are printed, unless --long or --json is given.",
      ],
      job: "print",
      run: list,
    }),
  ],
};

async function grant(invocation: Invocation, text: string): Promise<ExitCode> {
  const seconds = parseSeconds(text, "TIME");
  await using client = openCommandClient(invocation);
  // Closing the client ends the renewal, but does not revoke the lease.
  const { id, ttl } = await client.lease({ ttl: seconds });
  await invocation.output.result({ json: { lease: id, ttl }, text: id });
  return EXIT.ok;
}

async function keepAlive(invocation: Invocation<"once">, argument: string): Promise<ExitCode> {
  const id = await parseLeaseIdArgument(argument);
  const { flags, output, context } = invocation;
  using stop = listenForStop(context);
  const notes = createOutageNotes(invocation);
  await using client = openCommandClient(invocation, { isLong: true, onError: notes.onError });
  const lease = await client.adoptLease(id, { signal: stop.signal });
  notes.start();
  const { ttl } = lease;
  await output.result({ json: { lease: id, ttl }, text: `renewed ${id} for ${ttl} s` });
  if (flags.has("once")) return EXIT.ok;
  await waitForAnyAbort(stop.signal, lease.signal);
  if (stop.signal.aborted) return EXIT.ok;
  throw lease.signal.reason;
}

async function revoke(invocation: Invocation, argument: string): Promise<ExitCode> {
  const id = await parseLeaseIdArgument(argument);
  await using client = openCommandClient(invocation);
  const lease = await client.adoptLease(id);
  await lease.revoke();
  await invocation.output.result({ json: { lease: id }, text: `revoked ${id}` });
  return EXIT.ok;
}

async function show(invocation: Invocation, argument: string): Promise<ExitCode> {
  const id = await parseLeaseIdArgument(argument);
  await using client = openCommandClient(invocation);
  const found = await client.leaseTime(id);
  if (found === null) {
    const detail = { code: "lease_not_found", exitCode: EXIT.notFound };
    throw new CommandFailure(`No such lease: ${id}; raftkv lease list shows the leases`, detail);
  }
  const { ttl, grantedTtl, keys } = found;
  const text = [`lease ${id}: ${ttl} of ${grantedTtl} s left`, ...keys.map(printableKey)].join(
    "\n",
  );
  await invocation.output.result({ json: found, text });
  return EXIT.ok;
}

async function list(invocation: Invocation<"long">): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const { output, flags, context } = invocation;
  const ids = await Array.fromAsync(client.leases());
  if (!output.isJson && !flags.has("long") && !context.stdout.isTerminal) {
    if (ids.length > 0) await output.write(ids.join("\n"));
    return EXIT.ok;
  }
  for (let at = 0; at < ids.length; at += LEASES_AT_ONCE) {
    const asked = ids.slice(at, at + LEASES_AT_ONCE);
    for (const found of await Promise.all(asked.map((id) => client.leaseTime(id)))) {
      // It may have ended since the list.
      if (found !== null) await output.result({ json: found, text: formatLeaseLine(found) });
    }
  }
  return EXIT.ok;
}

const LEASES_AT_ONCE = 32;

function formatLeaseLine({ lease, ttl, grantedTtl, keys: [first, ...others] }: LeaseTime): string {
  const more = others.length === 0 ? "" : ` and ${countWithNoun(others.length, "more key")}`;
  const keys = first === undefined ? "no keys" : printableKey(first) + more;
  return `${lease}  ${Math.ceil(ttl)} of ${grantedTtl} s left  ${keys}`;
}

/**
 * Returns the id of a lease.
 *
 * @throws {UsageError} if it is not one
 */
async function parseLeaseIdArgument(argument: string): Promise<string> {
  const id = await convertEtcdctlLeaseId(argument);
  if (/^[1-9]\d{0,15}$/.test(id)) return id;
  throw new UsageError(`Cannot read ID: Expected the id of a lease, a number: "${argument}"`);
}
