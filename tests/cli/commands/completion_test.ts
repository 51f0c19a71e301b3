// Runs the completion script of each shell. A shell that is not installed is skipped.

import { assert, assertEquals } from "@std/assert";
import { loadCommands } from "../../../cli/commands.ts";
import { needs } from "../../support/needs.ts";
import { run } from "../../../tools/run.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { raftkv } from "../fake_surroundings.ts";

const NO_HOME = { HOME: "/nonexistent" };

const COMMANDS = await loadCommands();

/** A shell's own way to say how it would complete a line, one word a line. */
const ASKED: Readonly<Record<string, (script: string, line: string) => readonly string[]>> = {
  bash: (script, line) => [
    "-c",
    `${script}
    COMP_WORDS=(${line.endsWith(" ") ? `${line}""` : line})
    COMP_CWORD=$(( \${#COMP_WORDS[@]} - 1 ))
    COMP_LINE='${line}' COMP_POINT=${line.length}
    _raftkv; printf '%s\\n' "\${COMPREPLY[@]}"`,
  ],
  fish: (script, line) => ["-c", `${script}\ncomplete -C '${line}'`],
};

for (const [shell, asked] of Object.entries(ASKED)) {
  Deno.test(
    `[system] ${shell} completes commands, subcommands and flags`,
    needs(shell),
    async () => {
      const { stdout: script } = await raftkv(["completion", shell]);
      // fish writes into its home.
      using home = new TemporaryDirectory();
      const env = { HOME: home.path };
      const complete = async (line: string) => {
        const { stdout, stderr } = await run(shell, asked(script, line), { env });
        assertEquals(stderr, "");
        return stdout.split("\n").map((word) => word.split("\t")[0]);
      };
      const commands = await complete("raftkv ");
      for (const { name } of COMMANDS) assert(commands.includes(name), name);
      assert((await complete("raftkv lease ")).includes("keep-alive"));
      assert((await complete("raftkv put --t")).includes("--ttl"));
      assert(!(await complete("raftkv get --t")).includes("--ttl"));
      assert((await complete("raftkv --node http://localhost:1 sta")).includes("status"));
      assert((await complete("raftkv member --wait add --l")).includes("--learner"));
      assert((await complete("raftkv token --role list cr")).includes("create"));
      assert(!(await complete("raftkv member list --l")).includes("--learner"));
      assert(!(await complete("raftkv member remove ")).includes("add"));
      assert(!(await complete("raftkv role put --t")).includes("--ttl"));
      assert(!(await complete("raftkv --timeout ")).includes("status"));
      assert(!(await complete("raftkv lock a -- ls --t")).includes("--ttl"));
    },
  );
}

/** Starts a shell at a terminal of its own and types into it: zsh completes in its editor alone. */
const IN_EDITOR = (
  { folder = "/nonexistent", script = "/dev/null" }: {
    /** The directory of zsh functions. */
    readonly folder?: string;
    /** The file that the shell reads at the start. */
    readonly script?: string;
  },
  typed: readonly (readonly [line: string, shown: string])[],
) => `
  zmodload zsh/zpty
  zpty shell zsh -f -i
  zpty -w shell 'PS1="" TERM=dumb; fpath=(${folder} $fpath); autoload -Uz compinit; compinit -u -D; bindkey "^I" complete-word'
  zpty -w shell 'source ${script}; echo loaded-it'
  zpty -r -m shell out $'*loaded-it\r*'
${
  typed.map(([line, shown]) => `
  zpty -w -n shell $'${line}\t'
  zpty -r -m shell out '*${shown}*'
  print -r -- '${shown}'
  zpty -w -n shell $'\x15'`).join("")
}
  zpty -d shell
`;

/** Far beyond what a shell takes. */
const EDITOR_MS_MAX = 60_000;

Deno.test("[system] zsh completes commands, subcommands and flags", needs("zsh"), async () => {
  const { stdout } = await raftkv(["completion", "zsh"]);
  const script = await Deno.makeTempFile();
  await Deno.writeTextFile(script, stdout);
  const names = COMMANDS.map(({ name }) => name);
  const typed: [string, string][] = [
    ...names.map((name): [string, string] => [`raftkv ${beginningOf(name, names)}`, name]),
    ["raftkv lease ke", "lease keep-alive"],
    ["raftkv --timeout 2s sta", "2s status"],
    ["raftkv member add --l", "add --learner"],
    ["raftkv member list --e", "list --endpoints"],
    ["raftkv put --tt", "put --ttl"],
    // A status has no --nodes, so there is one choice alone.
    ["raftkv status --n", "status --node "],
    ["raftkv get --ti", "get --timeout"],
  ];
  const signal = AbortSignal.timeout(EDITOR_MS_MAX);
  const args = ["-fc", IN_EDITOR({ script }, typed)];
  const shown = await run("zsh", args, { env: NO_HOME, signal });
  await Deno.remove(script);
  assertEquals(shown.stderr, "");
  const lines = shown.stdout.trim().split("\n");
  assertEquals(lines, typed.map(([, text]) => text));
});

Deno.test(
  "[system] zsh completes on the first TAB when the script is autoloaded from fpath",
  needs("zsh"),
  async () => {
    const { stdout } = await raftkv(["completion", "zsh"]);
    const folder = await Deno.makeTempDir({ prefix: "raftkv_" });
    await Deno.writeTextFile(`${folder}/_raftkv`, stdout);
    const args = ["-fc", IN_EDITOR({ folder }, [["raftkv stat", "raftkv status"]])];
    const signal = AbortSignal.timeout(EDITOR_MS_MAX);
    const shown = await run("zsh", args, { env: NO_HOME, signal });
    await Deno.remove(folder, { recursive: true });
    assertEquals(shown.stdout, "raftkv status\n");
  },
);

/** As much of a name as tells it from the others, but not all of it. */
function beginningOf(name: string, names: readonly string[]): string {
  for (let length = 1; length < name.length; length++) {
    const beginning = name.slice(0, length);
    if (names.filter((each) => each.startsWith(beginning)).length === 1) return beginning;
  }
  return name.slice(0, -1);
}
