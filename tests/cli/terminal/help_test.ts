import { examplesOf, walkCommands } from "../../../cli/command.ts";
import { assert, assertEquals } from "@std/assert";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { COMMAND_NAMES, loadCommands } from "../../../cli/commands.ts";
import { raftkv } from "../fake_surroundings.ts";
import { parseCommandLine } from "../parse.ts";

const COMMANDS = await loadCommands();

Deno.test("the help names every command", async () => {
  const { code, stdout } = await raftkv(["--help"]);
  assertEquals(code, 0);
  for (const { name, summary } of COMMANDS) {
    assert(stdout.includes(`  ${name}`) && stdout.replaceAll(/\s+/g, " ").includes(summary), name);
  }
  for (const line of stdout.split("\n")) assert(line.length <= 80, line);
  assertEquals((await raftkv([])).stdout, stdout);
  assertEquals((await raftkv(["help"])).stdout, stdout);
  assertEquals((await raftkv(["-h"])).stdout, stdout);
});

Deno.test("every command prints its usage and examples for both --help and help COMMAND, even with an invalid flag", async () => {
  for (const { path, command } of walkCommands(COMMANDS)) {
    const [words, examples] = [path.split(" "), examplesOf(command)];
    const { code, stdout } = await raftkv([...words, "--help", "--bogus"]);
    assertEquals(code, 0);
    assert(stdout.includes(`Usage: raftkv ${path} `), path);
    assert(examples.length > 0 || words.length > 1, path);
    for (const { line } of examples) assert(stdout.includes(line), line);
    assertEquals((await raftkv(["help", ...words])).stdout, stdout);
    // A line to be pasted is not broken; everything else fits a terminal.
    for (const line of stdout.split("\n")) {
      assert(line.length <= 80 || examples.some((example) => line.includes(example.line)), line);
    }
  }
});

Deno.test("the help of a subcommand lists only its own flags", async () => {
  assert((await raftkv(["member", "add", "--help"])).stdout.includes("--learner"));
  assert(!(await raftkv(["member", "list", "--help"])).stdout.includes("--learner"));
});

Deno.test("the help of serve names the kind of each flag's value, and never shows VALUE", async () => {
  const { stdout } = await raftkv(["serve", "--help"]);
  assert(!stdout.includes("VALUE"));
  for (
    const flag of [
      "--advertise URL",
      "--tls-cert FILE",
      "--data DIR",
      "--quota-bytes SIZE",
      "--heartbeat-ms MS",
      "--election-timeout-ms-min MS",
      "--backup-keep N",
      "--heal on|off",
    ]
  ) assert(stdout.includes(`  ${flag} `), flag);
});

Deno.test("the help of serve points to a page that lists every setting", async () => {
  const help = (await raftkv(["serve", "--help"])).stdout.replaceAll("\n", " ");
  const [, path] = /(docs\/[a-z-]+\.md)\S* lists all settings/.exec(help) ?? [];
  const page = await Deno.readTextFile(path!);
  for (const { name, placeholder, isSecret } of NODE_SETTINGS) {
    assert(page.includes(`\`${variableOf(name)}\``), name);
    assert(isSecret || page.includes(`\`--${name} ${placeholder}\``), name);
  }
});

Deno.test("every example in the help parses as a valid command line", async () => {
  for (const command of COMMANDS) {
    for (const { line, meaning } of examplesOf(command)) {
      assert(meaning !== "", line);
      const own = line.split("|").filter((part) => part.trim().startsWith("raftkv "));
      assert(own.length > 0, line);
      for (const part of own) await parseCommandLine(part.trim());
    }
  }
});

Deno.test("an unknown command exits 2 and suggests the closest command", async () => {
  assertEquals(await raftkv(["stauts"]).then(({ code, stderr }) => ({ code, stderr })), {
    code: 2,
    stderr: 'error: Unknown command "stauts"; did you mean status? (see raftkv --help)\n',
  });
  assertEquals((await raftkv(["help", "frobnicate"])).code, 2);
  const json = await raftkv(["frobnicate", "--json"]);
  assertEquals(JSON.parse(json.stderr), {
    error: {
      code: "usage",
      message: 'Unknown command "frobnicate"',
      retryable: false,
      outcome: "not_applied",
    },
  });
});

Deno.test("a command name from another tool, such as set or rm, gets a did-you-mean suggestion", async () => {
  const { stderr } = await raftkv(["set", "a", "b"]);
  assertEquals(stderr, 'error: Unknown command "set"; did you mean put? (see raftkv --help)\n');
  for (const [foreign, own] of Object.entries({ rm: "del", backup: "snapshot", ping: "health" })) {
    assert((await raftkv([foreign])).stderr.includes(`did you mean ${own}?`), foreign);
  }
});

Deno.test("a usage error points to that command's --help", async () => {
  const { code, stderr } = await raftkv(["get"]);
  assertEquals(code, 2);
  assertEquals(stderr, "error: Too few arguments: raftkv get KEY (see raftkv get --help)\n");
  assertEquals((await raftkv(["get", "a", "--timeout", "soon"])).code, 2);
});

Deno.test("version and --version print the version in cli/deno.json", async () => {
  const meta: { version: string } = JSON.parse(await Deno.readTextFile("cli/deno.json"));
  assertEquals((await raftkv(["version"])).stdout, `raftkv ${meta.version}\n`);
  assertEquals((await raftkv(["--version"])).stdout, `raftkv ${meta.version}\n`);
  assertEquals(JSON.parse((await raftkv(["version", "--json"])).stdout).version, meta.version);
});

Deno.test("the help has groups and fits a terminal of 60 columns", async () => {
  assert((await raftkv([])).stdout.includes("\nAccess:\n  auth "));
  const examples = COMMANDS.flatMap(examplesOf);
  for (const { path } of [{ path: "help" }, ...walkCommands(COMMANDS)]) {
    const { stdout } = await raftkv([...path.split(" "), "--help"], {
      isTerminal: true,
      columns: 60,
    });
    for (const line of stdout.split("\n")) {
      assert(line.length <= 60 || examples.some((example) => line.includes(example.line)), line);
    }
  }
});

Deno.test("the names of the loaded commands match COMMAND_NAMES", () => {
  assertEquals(COMMANDS.map(({ name }) => name), COMMAND_NAMES);
});
