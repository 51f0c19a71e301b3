/**
 * `raftkv completion`: prints completion scripts for shells.
 *
 * @module
 */

import type { Command, Invocation } from "../command.ts";
import { completedCommands, SCRIPTS } from "./completion/scripts.ts";
import { EXIT } from "../exit_code.ts";
import { UsageError } from "../failures.ts";

/** Prints the completion script of a shell. */
export const completionCommand: Command = {
  name: "completion",
  summary: "Print a completion script for a shell",
  usage: "bash | zsh | fish",
  arity: [1, 1],
  flags: () => [],
  details: [
    "For bash, add source <(raftkv completion bash) to ~/.bashrc. For zsh, add source <(raftkv " +
    "completion zsh) to ~/.zshrc, after compinit. For fish, write the script to a file as " +
    "below.",
  ],
  examples: [
    { line: "raftkv completion bash > raftkv.bash", meaning: "Write the script to a file" },
    {
      line: "raftkv completion fish > ~/.config/fish/completions/raftkv.fish",
      meaning: "Enable completion in fish",
    },
  ],
  run: completion,
};

async function completion({ positionals, output, commands }: Invocation): Promise<number> {
  const [shell = ""] = positionals;
  const scriptOf = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell] : undefined;
  if (scriptOf === undefined) {
    const known = Object.keys(SCRIPTS).join(", ");
    throw new UsageError(`Unknown shell "${shell}": Expected ${known}`);
  }
  const script = scriptOf(await completedCommands(commands));
  await output.result({ json: { shell, script }, text: script.trimEnd() });
  return EXIT.ok;
}
