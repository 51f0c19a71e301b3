// `raftkv txn`: runs a transaction from a file.

import { ApiError } from "@raftkv/core/api";
import { LIMITS } from "@raftkv/core/limits";
import { decodeText } from "@raftkv/server/text";
import { CommandFailure, reasonOf, UsageError } from "../failures.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { jsonParts } from "@raftkv/core/api/json-scanner";
import { inputBytesMaxForText, readInput } from "../read_input.ts";
import { RawValue, type TxnOperation } from "@raftkv/client";
import { stringifyWithExactValues } from "../terminal/output.ts";
import { openCommandClient } from "../connect/connection.ts";
import {
  binaryValueOrNull,
  formatPairForList,
  type Pair,
  printableJsonText,
} from "../terminal/printable.ts";

/** Runs a transaction from a file. */
export const txnCommand: Command = defineCommand({
  name: "txn",
  summary: "Run a transaction",
  usage: "FILE",
  arity: [1, 1],
  details: [
    'FILE contains JSON: {"compare": […], "success": […], "failure": […]}. Each part may be ' +
    "left out. The file - is standard input.",
    "If all comparisons hold, the operations of success are applied, otherwise those of " +
    "failure, all at one revision. Prints success or failure, then the response to each " +
    "operation as a line of JSON.",
    'A comparison has a "key" (or "prefix"), a "target" (value, version, create, mod, lease, ' +
    'count), a "result" (=, !=, <, >) and a "value". An operation is one of {"get": …}, ' +
    '{"put": …}, {"delete": …}, {"range": …}, {"increment": …} and {"txn": …}. The page ' +
    "/reference of any node describes their fields.",
  ],
  examples: [
    { line: "raftkv txn claim.json", meaning: "Run the transaction in a file" },
    {
      line: "raftkv txn - --json < claim.json",
      meaning: "Read it from standard input and print JSON",
    },
  ],
  mistakes: { missing: "FILE has the transaction as JSON, and - is standard input" },
  run: txn,
});

async function txn(invocation: Invocation, path: string): Promise<ExitCode> {
  const fields = await readJsonObjectFromFileOrStdin(invocation, path);
  const unknown = [...fields.keys()].find((name) => !TXN_FIELD_NAMES.has(name));
  if (unknown !== undefined) {
    throw new UsageError(`Cannot use ${path}: No such field: "${unknown}"`);
  }
  const operations = (name: string): readonly TxnOperation<unknown>[] => {
    const list = fields.get(name) ?? "[]";
    if (list.startsWith("[")) {
      return Array.from(jsonParts(list), ({ json }) => wrapRawTxnOperation(json));
    }
    throw new UsageError(`Cannot use ${path}: "${name}" is not a list`);
  };
  await using client = openCommandClient(invocation);
  const result = await client.txn()
    .if(...operations("compare"))
    .then(...operations("success"))
    .else(...operations("failure"))
    .commit();
  const { stdout } = invocation.context;
  const lines = result.results.flatMap((each) => [
    printableJsonText(stringifyWithExactValues(each)),
    ...stdout.isTerminal ? binaryPairsIn(each).map((pair) => formatPairForList(pair, stdout)) : [],
  ]);
  const head = `${result.succeeded ? "success" : "failure"} at revision ${result.revision}`;
  await invocation.output.result({ json: result, text: [head, ...lines].join("\n") });
  return EXIT.ok;
}

/** Finds the keys with binary values, which JSON shows as base64, at any depth of a response. */
function binaryPairsIn(response: unknown): readonly Pair[] {
  if (typeof response !== "object" || response === null) return [];
  if (!("raw" in response)) return Object.values(response).flatMap(binaryPairsIn);
  return "key" in response && binaryValueOrNull(response as Pair) !== null
    ? [response as Pair]
    : [];
}

const TXN_FIELD_NAMES: ReadonlySet<string> = new Set(["compare", "success", "failure"]);

/**
 * Wraps the JSON text of a condition or operation so that it is sent unchanged. Its result is the
 * node's raw response.
 */
function wrapRawTxnOperation(json: string): TxnOperation<unknown> {
  const fields = new RawValue(json) as object as Readonly<Record<string, unknown>>;
  return { json: fields, read: (response: unknown) => response };
}

/**
 * Reads the JSON object in a file, or in standard input if the path is `-`.
 *
 * @returns The JSON texts of its members, by their names.
 * @throws {CommandFailure} if it cannot be read, is too large, or is not a JSON object
 */
async function readJsonObjectFromFileOrStdin(
  { context }: Invocation,
  path: string,
): Promise<ReadonlyMap<string, string>> {
  const shown = path === "-" ? "standard input" : path;
  try {
    const bytesMax = inputBytesMaxForText(LIMITS.requestBytesMax);
    const bytes = await readInput(context, { path, bytesMax });
    if (bytes === null) {
      const code = "body_too_large";
      throw new CommandFailure(`Cannot send ${shown}: ${new ApiError(code).message}`, { code });
    }
    const text = decodeText(bytes);
    const { checkJson } = await import("../parse/json_check.ts");
    checkJson(text);
    if (text.trimStart().startsWith("{")) {
      return new Map(Array.from(jsonParts(text), ({ name, json }) => [name, json]));
    }
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    throw invalidTxnFileFailure(`Cannot read ${shown}: ${reasonOf(error)}`);
  }
  throw invalidTxnFileFailure(`Cannot read ${shown}: It is not a JSON object`);
}

function invalidTxnFileFailure(message: string): CommandFailure {
  return new CommandFailure(message, { code: "invalid_body" });
}
