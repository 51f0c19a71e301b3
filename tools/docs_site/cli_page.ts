// Generates the command reference from the tree of commands.

import { walk } from "../../cli/command.ts";
import { loadCommands } from "../../cli/commands.ts";
import { describeCommand, describeProgram } from "../../cli/terminal/help.ts";

/** Returns the reference as Markdown. */
export async function cliPage(): Promise<string> {
  const sections = [
    "# Help of commands",
    "This page has the `--help` of every command. [Command line](docs/command-line.md) has their conventions.",
    block(await describeProgram()),
  ];
  for (const named of walk(await loadCommands())) {
    const heading = `${named.path.includes(" ") ? "###" : "##"} ${named.path}`;
    sections.push(heading, block(await describeCommand(named, { isBrief: true })));
  }
  return `${sections.join("\n\n")}\n`;
}

function block(text: string): string {
  return `\`\`\`text\n${text}\n\`\`\``;
}
