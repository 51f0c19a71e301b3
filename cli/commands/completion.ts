// `raftkv completion`: prints completion scripts for shells.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import * as scripts from "./completion/scripts.ts";
import { EXIT } from "../exit_code.ts";

/** Prints the completion script of a shell. */
export const completionCommand: Command = {
  name: "completion",
  summary: "Print a completion script for a shell",

  subcommands: [
    defineCommand({
      name: "bash",
      summary: "Print the script for bash",
      details: [
        "Add source <(raftkv completion bash) to ~/.bashrc.",
      ],
      examples: [{
        line: "raftkv completion bash > raftkv.bash",
        meaning: "Write the script to a file",
      }],
      job: "print",
      run: (invocation) => print(invocation, "bash"),
    }),
    defineCommand({
      name: "zsh",
      summary: "Print the script for zsh",
      details: [
        "Add source <(raftkv completion zsh) to ~/.zshrc, after compinit.",
      ],
      job: "print",
      run: (invocation) => print(invocation, "zsh"),
    }),
    defineCommand({
      name: "fish",
      summary: "Print the script for fish",
      examples: [{
        line: "raftkv completion fish > ~/.config/fish/completions/raftkv.fish",
        meaning: "Enable completion in fish",
      }],
      job: "print",
      run: (invocation) => print(invocation, "fish"),
    }),
  ],
};

async function print(
  { output, loadCommands }: Invocation,
  shell: "bash" | "zsh" | "fish",
): Promise<number> {
  const script = scripts[shell](await scripts.commandNodesOf(await loadCommands()));
  await output.result({ json: { shell, script }, text: script.trimEnd() });
  return EXIT.ok;
}
