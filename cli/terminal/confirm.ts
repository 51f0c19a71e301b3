// Asks the user before a command does something grave.

import type { Invocation } from "../command.ts";
import { UsageError } from "../failures.ts";

/**
 * Writes an explanation to standard error, and returns whether the user typed `word` to confirm.
 *
 * @throws {UsageError} if standard input is not a terminal
 */
export async function confirm(
  { context, output }: Invocation,
  { explanation, word }: { readonly explanation: string; readonly word: string },
): Promise<boolean> {
  const { stderr, stdin, isInteractive } = context;
  if (!isInteractive || output.isJson) {
    throw new UsageError("Cannot ask for confirmation without a terminal: Add --yes to continue");
  }
  await stderr.write(`${explanation}\n\nType ${word} to continue: `);
  const answer = await firstLine(stdin);
  const isShort = answer !== "" && answer !== word && word.startsWith(answer.toLowerCase());
  if (isShort) await output.note(`only the whole word ${word} confirms`);
  return answer === word;
}

/** Whether a person sees a question and can answer it. */
export function mayAsk({ context, flags, output }: Invocation): boolean {
  return context.isInteractive && context.stderr.isTerminal && !output.isJson && !flags.has("yes");
}

async function firstLine(stream: ReadableStream<Uint8Array>): Promise<string> {
  let text = "";
  for await (const part of stream.pipeThrough(new TextDecoderStream())) {
    text += part;
    const end = text.indexOf("\n");
    if (end >= 0) return text.slice(0, end).trim();
  }
  return text.trim();
}
