// `raftkv audit`: shows who changed what.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { CommandFailure, reasonOf } from "../failures.ts";
import {
  type AbsoluteRevisionOrTime,
  parseRevisionOrTimeFlag,
  resolveRelativeTime,
  WHEN_ARGUMENT_HELP,
} from "../parse/revision_or_time.ts";

/** The `raftkv audit` command, which turns audit logging on or off, and prints the audit log. */
export const auditCommand: Command = {
  name: "audit",
  summary: "Record and show who changed what",
  details: [
    "While auditing is enabled, every node appends a line of JSON for each change to audit.log in " +
    "its data directory. The line has the time, token, address and key, but never a value.",
  ],
  subcommands: [
    defineCommand({
      name: "enable",
      summary: "Start recording changes",
      examples: [{ line: "raftkv audit enable", meaning: "Record changes from now on" }],
      run: (invocation) => setAudit(invocation, true),
    }),
    defineCommand({
      name: "disable",
      summary: "Stop recording changes",
      run: (invocation) => setAudit(invocation, false),
    }),
    defineCommand({
      name: "log",
      summary: "Print the audit log",
      flags: [{
        name: "since",
        value: "WHEN",
        summary: "print only the lines since this revision or time",
      }],
      details: [WHEN_ARGUMENT_HELP],
      examples: [{ line: "raftkv audit log", meaning: "Print the recorded changes" }],
      job: "print",
      run: printAuditLog,
    }),
    defineCommand({
      name: "key",
      summary: "Show who last changed a key",
      usage: "KEY",
      arity: [1, 1],
      job: "print",
      run: showLastKeyChange,
    }),
  ],
};

async function setAudit(invocation: Invocation, audit: boolean): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  await client.auth.configure({ audit });
  await invocation.output.result({ json: { audit }, text: `the audit is ${audit ? "on" : "off"}` });
  return EXIT.ok;
}

async function printAuditLog(invocation: Invocation<never, "since">): Promise<ExitCode> {
  const since = parseRevisionOrTimeFlag(invocation.flags, "since");
  await using client = openCommandClient(invocation, { isInOrder: true });
  const point = since && await resolveRelativeTime(client, since);
  const lines = await client.auditLog().catch((error) => {
    throw new CommandFailure(`No node sent its audit log: ${reasonOf(error)}`, {
      code: "no_audit_log",
    });
  });
  for await (const part of point === undefined ? lines : linesSince(point, lines)) {
    await invocation.context.stdout.write(part);
  }
  return EXIT.ok;
}

/** Yields the audit log, starting with the first line at or after a revision or time. */
async function* linesSince(
  point: AbsoluteRevisionOrTime,
  log: AsyncIterable<Uint8Array>,
): AsyncGenerator<string> {
  const isReached = (line: string) =>
    "revision" in point
      ? Number(/"revision":(\d{1,16})/.exec(line)?.[1]) >= point.revision
      : Date.parse(/^\{"time":"([^"]+)"/.exec(line)?.[1] ?? "") >= point.timeMs;
  const decoder = new TextDecoder();
  let rest = "";
  let hasBegun = false;
  for await (const bytes of log) {
    const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    const wanted = lines.filter((line) => hasBegun ||= isReached(line));
    if (wanted.length > 0) yield `${wanted.join("\n")}\n`;
  }
}

async function showLastKeyChange(invocation: Invocation, name: string): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const json = await client.auth.lastChange(name);
  const { modRevision, author } = json;
  const origin = author === null
    ? "while the audit was off"
    : `at ${author.time} by ${author.token || "a client without a token"} from ${
      author.address || "within a node"
    }`;
  await invocation.output.result({ json, text: `revision ${modRevision}, written ${origin}` });
  return EXIT.ok;
}
