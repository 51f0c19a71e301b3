// Requests as a user sends them with curl.

import { Program, type ProgramOptions } from "../../support/harness/program.ts";

/** A response as curl prints it. */
export interface CurlAnswer {
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** One character for each byte. */
  readonly body: string;
}

/** Starts curl without the settings of this machine and its user. */
export function startCurl(args: readonly string[], options?: ProgramOptions): Program {
  const own = ["--disable", "--noproxy", "*", "--globoff", "--silent", "--show-error"];
  return new Program("curl", [...own, ...args], options);
}

/** Sends one request. */
export async function curl(args: readonly string[]): Promise<CurlAnswer> {
  const own = ["--disable", "--noproxy", "*", "--globoff", "--silent", "--show-error", "--include"];
  const command = new Deno.Command("curl", { args: [...own, "--max-time", "60", ...args] });
  const { stdout, stderr, code } = await command.output();
  if (code !== 0) throw new Error(`curl ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
  let text = Array.from(stdout, (byte) => String.fromCharCode(byte)).join("");
  for (;;) {
    const end = text.indexOf("\r\n\r\n");
    const [first = "", ...lines] = text.slice(0, end).split("\r\n");
    text = text.slice(end + 4);
    const status = Number(first.split(" ")[1]);
    // Others may come first, such as 100 Continue.
    if (status < 200) continue;
    return { status, headers: Object.fromEntries(lines.map(fieldOf)), body: text };
  }
}

function fieldOf(line: string): readonly [name: string, value: string] {
  const [name = "", ...value] = line.split(": ");
  return [name.toLowerCase(), value.join(": ")];
}
