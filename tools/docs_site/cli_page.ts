// Generates the command reference from the tree of commands.

import { walkCommands } from "../../cli/command.ts";
import { loadCommands } from "../../cli/commands.ts";
import { describeCommand, programHelpText } from "../../cli/terminal/help.ts";

/** Returns the reference as Markdown. */
export async function cliPage(): Promise<string> {
  const sections = [
    "# Help of commands",
    "This page has the `--help` of every command. [Command line](docs/command-line.md) has their conventions.",
    block(await programHelpText()),
  ];
  for (const named of walkCommands(await loadCommands())) {
    const heading = `${named.path.includes(" ") ? "###" : "##"} ${named.path}`;
    sections.push(heading, block(await describeCommand(named, { isBrief: true })));
  }
  return `${sections.join("\n\n")}\n`;
}

function block(text: string): string {
  return `\`\`\`text\n${text}\n\`\`\``;
}
