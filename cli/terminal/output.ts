// The output of a command: text for people or JSON for programs, never both.

import { KvError, RawValue } from "@raftkv/client";
import { printableJson, printableJsonText } from "@raftkv/core/api/printable";
import {
  CommandFailure,
  hasUnknownOutcome,
  mentionsConnectionRefused,
  reasonOf,
  reasonWithoutFullStop,
  UsageError,
} from "../failures.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { journalPriorityPrefix } from "./priority.ts";
import { REMEDIES_BY_ERROR_CODE } from "./remedies.ts";
import { type Style, styleOf } from "./style.ts";
import type { FailureTolerantStreams } from "./streams.ts";
import type { CliContext, Sink } from "../context.ts";

/** The result of a command, as JSON and as text. */
interface JsonAndTextResult {
  readonly json: unknown;
  readonly text: string;
}

/** Writes results to standard output and failures to standard error. */
export class Output {
  /** Whether to write JSON. */
  readonly isJson: boolean;
  /**
   * The command whose help to read after a usage error; undefined for that of the whole program.
   */
  command: string | undefined;
  /** The style of text on standard output. */
  readonly style: Style;
  /** Standard output and standard error. */
  readonly streams: FailureTolerantStreams;
  readonly #context: CliContext;
  /** A possible reason why the last request failed; empty if none is known. */
  #explanation = "";
  /** Whether a step of the command has taken effect, or may have. */
  #mayBeApplied = false;

  constructor(streams: FailureTolerantStreams, { isJson }: { readonly isJson: boolean }) {
    const { context } = streams;
    this.streams = streams;
    this.#context = context;
    this.isJson = isJson;
    this.style = styleOf(context.stdout, context);
  }

  /**
   * Writes a result as JSON or as text, after the prefix if there is one.
   *
   * @throws {CommandFailure} with exit code 3 if the command makes changes, and its result cannot
   * be written for another reason than that the reader has exited
   */
  async result({ json, text }: JsonAndTextResult, prefix = ""): Promise<void> {
    try {
      await this.write(prefix + (this.isJson ? stringifyWithExactValues(json) : text));
    } catch (error) {
      if (this.streams.job !== "change") throw error;
      const message = `Cannot write the result: ${
        reasonWithoutFullStop(error)
      }; a change may have been made`;
      throw new CommandFailure(message, { code: "failed", exitCode: EXIT.unknown });
    }
  }

  /**
   * Writes a result that cannot be shown again, such as a new token. Unlike `result`, it always
   * fails if the reader has exited.
   */
  secret({ json, text }: JsonAndTextResult): Promise<void> {
    return this.#writeTo(
      this.streams.strict.stdout,
      this.isJson ? stringifyWithExactValues(json) : text,
    );
  }

  /** Writes a line of JSON or text for each item. A write for each would take most of a list's time. */
  async list<Item>(items: readonly Item[], textOf: (item: Item) => string): Promise<void> {
    if (items.length === 0) return;
    await this.write(items.map(this.isJson ? stringifyWithExactValues : textOf).join("\n"));
  }

  /** Writes lines. JSON for a terminal gets escapes for the characters that could control it. */
  write(lines: string): Promise<void> {
    return this.#writeTo(this.#context.stdout, lines);
  }

  async #writeTo(stdout: Sink, lines: string): Promise<void> {
    await stdout.write(`${this.isJson && stdout.isTerminal ? printableJsonText(lines) : lines}\n`);
  }

  /** Writes a note for a person, while the command continues. With `--json` it writes nothing. */
  async note(text: string): Promise<void> {
    if (this.isJson) return;
    const { stderr } = this.#context;
    await stderr.write(`${styleOf(stderr, this.#context).yellow("note")}: ${text}\n`);
  }

  /**
   * Writes warnings to standard error. Unlike notes, they also appear with `--json`, as one JSON
   * object.
   */
  async warn(warnings: readonly string[]): Promise<void> {
    for (const warning of warnings) await this.note(warning);
    if (this.isJson && warnings.length > 0) {
      await this.#context.stderr.write(`${printableJson({ warnings })}\n`);
    }
  }

  /**
   * Sets a hint that is appended to the error if a request fails, such as a proxy or TLS problem;
   * empty for none.
   */
  explain(explanation: string): void {
    this.#explanation = explanation;
  }

  /**
   * Awaits one write of a command that has several steps, and records whether it may have been
   * applied. If so, any later failure is reported with the outcome `unknown` rather than
   * `not_applied`.
   */
  async track<T>(change: Promise<T>): Promise<T> {
    try {
      const result = await change;
      this.#mayBeApplied = true;
      return result;
    } catch (error) {
      this.#mayBeApplied ||= !(error instanceof KvError) || error.outcome === "unknown";
      throw error;
    }
  }

  /** Writes why the command failed, and returns its exit code. */
  async fail(error: unknown): Promise<ExitCode> {
    const { stderr } = this.#context;
    const { exitCode, hint: usual, ...report } = failureReportOf(error);
    if (this.#mayBeApplied) report.outcome = "unknown";
    const hint = error instanceof UsageError
      ? `see raftkv ${this.command === undefined ? "" : `${this.command} `}--help`
      : error instanceof KvError && this.#explanation !== ""
      ? this.#explanation
      : usual;
    const prefix = journalPriorityPrefix(stderr, "error");
    if (this.isJson) {
      const error = this.#explanation === "" ? report : { ...report, hint };
      await stderr.write(`${prefix}${JSON.stringify({ error })}\n`);
    } else {
      const { red } = styleOf(stderr, this.#context);
      await stderr.write(
        `${prefix}${red("error")}: ${report.message}${hint === "" ? "" : ` (${hint})`}\n`,
      );
    }
    return exitCode;
  }
}

interface FailureReport {
  readonly code: string;
  readonly message: string;
  readonly retryable: boolean;
  readonly outcome: "not_applied" | "unknown";
  readonly exitCode: ExitCode;
  /** Advice that is added in parentheses. */
  readonly hint: string;
}

function failureReportOf(error: unknown): FailureReport {
  const message = reasonOf(error);
  const certain = { message, retryable: false, outcome: "not_applied", hint: "" } as const;
  if (error instanceof KvError) return failureReportOfKvError(error);
  if (error instanceof UsageError) return { ...certain, code: "usage", exitCode: EXIT.usage };
  if (error instanceof CommandFailure) {
    const outcome = hasUnknownOutcome(error) ? "unknown" : "not_applied";
    return { ...certain, outcome, code: error.code, exitCode: error.exitCode };
  }
  if (error instanceof Error && error.name === "LostLogError") {
    return { ...certain, code: "lost", exitCode: EXIT.lost };
  }
  if (error instanceof Error && CORRUPTION_ERROR_NAMES.has(error.name)) {
    return { ...certain, code: "damaged", exitCode: EXIT.damaged };
  }
  return { ...certain, code: "failed", exitCode: EXIT.failed };
}

/**
 * The errors for files that are corrupt or have an unsupported format. They are matched by name,
 * because most commands never load their classes.
 */
const CORRUPTION_ERROR_NAMES: ReadonlySet<string> = new Set([
  "BackupDamagedError",
  "CorruptLogError",
  "DecodeError",
  "UnknownFormatError",
  "UnsupportedFormatError",
]);

/** The error codes for something that does not exist, which give exit code 4. */
const NOT_FOUND_ERROR_CODES: ReadonlySet<string> = new Set([
  "key_not_found",
  "lease_not_found",
  "member_not_found",
  "role_not_found",
  "token_not_found",
]);

function failureReportOfKvError({ code, message, retryable, outcome }: KvError): FailureReport {
  const report = { code, message, retryable, outcome };
  if (outcome === "unknown") {
    return { ...report, exitCode: EXIT.unknown, hint: "the write may have been applied" };
  }
  if (code === "unauthenticated") {
    const hint = /certificate/.test(message)
      ? "use --client-cert and --client-key"
      : /route is off/.test(message)
      ? "give the program's node a rootToken"
      : "set RAFTKV_TOKEN, or use --token-file";
    return { ...report, exitCode: EXIT.failed, hint };
  }
  if (code === "tls_required") {
    return {
      ...report,
      exitCode: EXIT.failed,
      hint: "specify the CA certificate with --cacert; raftkv ca prints it",
    };
  }
  const isRefused = code === "timeout" && mentionsConnectionRefused(message);
  return {
    ...report,
    exitCode: NOT_FOUND_ERROR_CODES.has(code) ? EXIT.notFound : EXIT.failed,
    hint: isRefused
      ? "no node is running there; start a cluster with raftkv cluster"
      : REMEDIES_BY_ERROR_CODE[code] ?? "",
  };
}

/**
 * Returns the JSON text of a result in one line, with exact values. `JSON.stringify` would write
 * 12345678901234567890 as 12345678901234567000.
 */
export function stringifyWithExactValues(response: unknown): string {
  if (Array.isArray(response)) return `[${response.map(stringifyWithExactValues)}]`;
  if (typeof response !== "object" || response === null) return JSON.stringify(response) ?? "null";
  const raw = "raw" in response && response.raw instanceof RawValue ? response.raw.json : undefined;
  const fields = Object.entries(response).flatMap(([name, field]) =>
    field === undefined
      ? []
      : `${JSON.stringify(name)}:${
        name === "value" && raw !== undefined ? raw : stringifyWithExactValues(field)
      }`
  );
  return `{${fields}}`;
}
