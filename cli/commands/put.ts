// `raftkv put`: sets a key.

import { type PutOptions, rawJson, type RawValue } from "@raftkv/client";
import { ApiError } from "@raftkv/core/api";
import { readUtf8 } from "@raftkv/core/codec";
import { HIDDEN_KEY_WARNING, isHiddenFromPrograms, parseValue } from "@raftkv/core/deno-kv";
import { LIMITS } from "@raftkv/core/limits";
import { decodeText, TEXT_FILE_BYTES_MAX } from "@raftkv/server/text";
import { CommandFailure, reasonOf, UsageError } from "../failures.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { inputBytesMaxForText, readInput } from "../read_input.ts";
import { parseJsonValue, parseJsonValueFromFileText } from "../parse/json_value.ts";
import { resolveKeyArgument } from "../parse/keys.ts";
import { convertEtcdctlLeaseId } from "../parse/lease_id.ts";
import { countWithNoun, parseCountFlag, parseSecondsFlag } from "../parse/units.ts";
import { printableKey } from "../terminal/printable.ts";

/** Sets a key to a text, a JSON value or a file. */
export const putCommand: Command = defineCommand({
  name: "put",
  summary: "Set a key",
  usage: "KEY VALUE",
  arity: [1, 2],
  flags: [
    { name: "value-json", summary: "parse VALUE as JSON" },
    {
      name: "value-deno",
      summary: "parse VALUE as a Deno KV value, in the notation that get prints",
    },
    { name: "file", value: "FILE", summary: "store the content of FILE instead of VALUE" },
    {
      name: "ttl",
      value: "TIME",
      summary: "delete the key after this time, such as 30s or 8h (default: never)",
    },
    {
      name: "lease",
      value: "ID",
      summary: "attach the key to this lease: it is deleted when the lease ends",
    },
    {
      name: "if-revision",
      value: "REV",
      summary:
        "only if the last change of the key has this revision; 0: only if there is no such key",
    },
  ],
  details: [
    "VALUE is stored as a string, or as JSON with --value-json. A VALUE of - is read from " +
    "standard input. Put -- before a VALUE that starts with a dash.",
    "Without VALUE, a pipe or a redirected file is stored as with --file, unless it is empty. " +
    "A note on standard error says so.",
    "--file stores any file: as a string if it is UTF-8, otherwise as bytes. get --raw returns it " +
    "unchanged.",
  ],
  examples: [
    { line: 'raftkv put db.host "postgres.internal"', meaning: "Store a string" },
    { line: "raftkv put db.pool '{\"size\": 8}' --value-json", meaning: "Store JSON" },
    {
      line: `raftkv put 'deno/app/["users", 1]' '{ since: 2026-01-31 }' --value-deno`,
      meaning: "Store an object with a Date for Deno KV",
    },
    { line: "raftkv put tls.cert - < cert.pem", meaning: "Store a string from standard input" },
    { line: "raftkv put logo --file logo.png", meaning: "Store a file" },
    { line: "raftkv put offset -- -5", meaning: "Store a string that starts with a dash" },
  ],
  run: put,
});

async function put(
  invocation: Invocation<"value-deno" | "value-json", "file" | "if-revision" | "lease" | "ttl">,
  argument: string,
): Promise<ExitCode> {
  const value = await readValueToStore(invocation);
  await using client = openCommandClient(invocation);
  const key = await resolveKeyArgument(client, argument, { isWrite: true });
  const response = await client.put(key, value, await parsePutOptions(invocation));
  const text = `stored ${printableKey(key)} at revision ${response.revision}`;
  // With --json there are no notes.
  const json = lacksValueArgument(invocation)
    ? { ...response, source: "standard input" }
    : response;
  await invocation.output.result({ json, text });
  if (response.version === 1 && isHiddenFromPrograms(key)) {
    await invocation.output.note(HIDDEN_KEY_WARNING);
  }
  const mistake = mistakeWarningFor(invocation, value);
  if (mistake !== null) await invocation.output.note(mistake);
  return EXIT.ok;
}

/** Returns a note if the stored value is probably not the one that was meant; null otherwise. */
function mistakeWarningFor(
  { positionals: [, given = ""] }: Invocation,
  value: unknown,
): string | null {
  if (given === "-" && value === "") {
    return "standard input was empty, so the value is empty; without the -, put refuses empty input";
  }
  // Consul and curl would read the file for `@FILE`.
  if (!given.startsWith("@")) return null;
  return "the value was stored literally, including its @; " +
    "to store a file, use raftkv put KEY --file FILE";
}

async function parsePutOptions(
  { flags }: Invocation<never, "if-revision" | "lease" | "ttl">,
): Promise<PutOptions> {
  const ttl = parseSecondsFlag(flags, "ttl");
  const lease = flags.get("lease");
  const revision = parseCountFlag(flags, "if-revision");
  return {
    ...ttl === undefined ? {} : { ttl },
    ...lease === undefined ? {} : { lease: await convertEtcdctlLeaseId(lease) },
    ...revision === undefined
      ? {}
      : { ifUnchanged: revision === 0 ? null : { modRevision: revision } },
  };
}

/** Whether the command line names neither a value nor its source. */
function lacksValueArgument({ positionals: [, given], flags }: Invocation<never, "file">): boolean {
  return given === undefined && flags.get("file") === undefined;
}

/** Returns the value to store: text, bytes, or JSON with all its digits. */
async function readValueToStore(
  invocation: Invocation<"value-deno" | "value-json", "file">,
): Promise<string | Uint8Array | RawValue> {
  const { positionals: [, given], flags } = invocation;
  const path = flags.get("file");
  const isImplicit = lacksValueArgument(invocation);
  if (isImplicit && invocation.context.isInteractive) throw new UsageError(MISSING_VALUE_MESSAGE);
  if (given !== undefined && path !== undefined) {
    throw new UsageError("Cannot use VALUE together with --file");
  }
  if (flags.has("value-json") && flags.has("value-deno")) {
    throw new UsageError("Cannot use --value-json together with --value-deno");
  }
  const parse = flags.has("value-json")
    ? parseJsonValue
    : flags.has("value-deno")
    ? parseDenoValue
    : null;
  if (given !== undefined && given !== "-") return parse?.(given) ?? given;
  const source = path ?? "-";
  const shown = source === "-" ? "standard input" : `"${source}"`;
  const bytesMax = parse !== null
    ? TEXT_FILE_BYTES_MAX
    : given === "-"
    ? inputBytesMaxForText(LIMITS.valueBytesMax)
    : LIMITS.valueBytesMax;
  try {
    const bytes = await readInput(invocation.context, { path: source, bytesMax });
    if (bytes === null) {
      const code = "value_too_large";
      throw new CommandFailure(`Cannot store ${shown}: ${new ApiError(code).message}`, { code });
    }
    // A missing VALUE, as from an unset shell variable, must not overwrite the key with an empty
    // value.
    if (isImplicit && bytes.length === 0) throw new UsageError(MISSING_VALUE_MESSAGE);
    // In a loop over a file, an unset variable makes the command take the rest of that file.
    if (isImplicit) {
      const size = countWithNoun(bytes.length, "byte");
      await invocation.output.note(`read ${size} from standard input, because no VALUE was given`);
    }
    if (flags.has("value-json")) return await parseJsonValueFromFileText(decodeText(bytes));
    if (parse !== null) return parse(decodeText(bytes));
    return given === "-" ? decodeText(bytes, "stored") : readUtf8(bytes) ?? bytes;
  } catch (error) {
    if (error instanceof UsageError || error instanceof CommandFailure) throw error;
    const hint = source === "-" ? USE_FILE_FLAG_HINT : "";
    throw new CommandFailure(`Cannot store ${shown}: ${reasonOf(error)}${hint}`, {
      code: "invalid_body",
    });
  }
}

const MISSING_VALUE_MESSAGE =
  "Too few arguments: raftkv put KEY VALUE, KEY --file FILE, or KEY - for standard input";
const USE_FILE_FLAG_HINT = "; use --file to store bytes unchanged";

function parseDenoValue(text: string): string | Uint8Array | RawValue {
  try {
    const { encoding, value } = parseValue(text);
    if (encoding === "bytes") return value;
    const stored = decodeText(value, "stored");
    return encoding === "json" ? rawJson(stored) : stored;
  } catch (error) {
    throw new UsageError(`Cannot read VALUE: ${reasonOf(error)}`);
  }
}
