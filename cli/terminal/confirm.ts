// Asks the user before a command does something risky.

import type { Invocation } from "../command.ts";
import { CommandFailure, reasonWithoutFullStop, UsageError } from "../failures.ts";

/** A confirmation prompt before a change. */
interface Question {
  /** Tells the person what the command is about to do. */
  readonly explanation: string;
  /** The word that confirms; `yes` if not given. */
  readonly word?: string;
  /** The message after any other answer; "Nothing was changed" if not given. */
  readonly refusal?: string;
  /** Ends the wait for the answer, which then counts as no. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns once the user has agreed, by `--yes` or by an answer.
 *
 * @throws {UsageError} if nobody can be asked
 * @throws {CommandFailure} if the person cannot see the question, or does not agree
 */
export async function confirm(invocation: Invocation<"yes">, question: Question): Promise<void> {
  const { context, flags, output } = invocation;
  const { explanation, word = "yes", refusal = "Nothing was changed", signal } = question;
  if (flags.has("yes")) return;
  if (!canPrompt(invocation)) {
    throw new UsageError("Cannot ask for confirmation without a terminal: Add --yes to continue");
  }
  try {
    await output.streams.strict.stderr.write(`${explanation}\n\nType ${word} to continue: `);
  } catch (error) {
    const message = `Cannot ask for confirmation: ${reasonWithoutFullStop(error)}`;
    throw new CommandFailure(message, { code: "not_agreed" });
  }
  const stopped = new Promise<string>((resolve) => {
    if (signal?.aborted) resolve("");
    signal?.addEventListener("abort", () => resolve(""), { once: true });
  });
  const answer = await Promise.race([readFirstLine(context.stdin), stopped]);
  if (answer === word) return;
  const isShort = answer !== "" && word.startsWith(answer.toLowerCase());
  if (isShort) await output.note(`only the whole word ${word} confirms`);
  throw new CommandFailure(refusal, { code: "not_agreed" });
}

/**
 * Prints `warning`, unless it is null. A person at a terminal must then confirm, unless `--yes` is
 * given; a script continues. With `--json` it does nothing.
 *
 * @param options `subject` tells the person in a sentence what the command is about to do.
 * @throws {CommandFailure} if the person does not agree
 */
export async function warnAndConfirmIfInteractive(
  invocation: Invocation<"yes">,
  { subject, warning, signal }: Pick<Question, "signal"> & {
    readonly subject?: string;
    readonly warning: string | null;
  },
): Promise<void> {
  if (warning === null) return;
  if (!shouldPrompt(invocation)) return await invocation.output.note(warning);
  const explanation = `${subject === undefined ? "" : `${subject}\n`}warning: ${warning}`;
  await confirm(invocation, { explanation, signal });
}

/** Whether a prompt is possible: standard input is a terminal, and `--json` is not given. */
export function canPrompt({ context, output }: Invocation): boolean {
  return context.isInteractive && !output.isJson;
}

/** Whether a person sees a question, can answer it, and has not passed `--yes`. */
export function shouldPrompt(invocation: Invocation<"yes">): boolean {
  const { context, flags } = invocation;
  return canPrompt(invocation) && context.stderr.isTerminal && !flags.has("yes");
}

async function readFirstLine(stream: ReadableStream<Uint8Array>): Promise<string> {
  let text = "";
  for await (const part of stream.pipeThrough(new TextDecoderStream())) {
    text += part;
    const end = text.indexOf("\n");
    if (end >= 0) return text.slice(0, end).trim();
  }
  return text.trim();
}
