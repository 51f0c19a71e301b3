// Colours for terminals, unless `NO_COLOR` is set (https://no-color.org).

import type { CliContext, Sink } from "../context.ts";

/** The colours and weights of the output. */
export interface Style {
  red(text: string): string;
  green(text: string): string;
  yellow(text: string): string;
  cyan(text: string): string;
  bold(text: string): string;
  dim(text: string): string;
}

/** Returns the style of an output stream. */
export function styleOf(sink: Sink, context: Pick<CliContext, "env">): Style {
  const isOn = sink.isTerminal && (context.env("NO_COLOR") ?? "") === "";
  const paint = (on: number, off: number) => (text: string) =>
    isOn ? `\x1b[${on}m${text}\x1b[${off}m` : text;
  return {
    red: paint(31, 39),
    green: paint(32, 39),
    yellow: paint(33, 39),
    cyan: paint(36, 39),
    bold: paint(1, 22),
    dim: paint(2, 22),
  };
}
