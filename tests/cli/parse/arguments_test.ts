import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  checkArity,
  findCommand,
  parseLine,
  splitOffCommandName,
} from "../../../cli/parse/arguments.ts";
import { UsageError } from "../../../cli/failures.ts";

async function parseAs(name: string, ...rest: string[]) {
  const found = await findCommand({ name, rest });
  const line = await parseLine(found, rest);
  checkArity(found, line.positionals);
  return { ...line, path: found.path };
}

const parse = (...args: string[]) => parseAs("put", ...args);

Deno.test("splitOffCommandName takes the first word that is neither a flag nor a flag's value as the command", () => {
  assertEquals(splitOffCommandName(["put", "a", "b"]), { name: "put", rest: ["a", "b"] });
  assertEquals(splitOffCommandName(["--timeout", "5s", "put", "a"]), {
    name: "put",
    rest: ["--timeout", "5s", "a"],
  });
  assertEquals(splitOffCommandName(["--json", "put", "put", "--", "-5"]), {
    name: "put",
    rest: ["--json", "put", "--", "-5"],
  });
  assertEquals(splitOffCommandName(["--json"]), { name: undefined, rest: ["--json"] });
  assertEquals(splitOffCommandName([]), { name: undefined, rest: [] });
  assertEquals(splitOffCommandName(["put", "--help"]), { name: "put", rest: ["--help"] });
});

Deno.test("--version, -V and -v run the version command, unless they follow another command", () => {
  for (const flag of ["--version", "-V", "-v"]) {
    assertEquals(splitOffCommandName([flag]), { name: "version", rest: [] });
    assertEquals(splitOffCommandName(["--json", flag]), { name: "version", rest: ["--json"] });
    assertEquals(splitOffCommandName(["get", flag]), { name: "get", rest: [flag] });
  }
});

Deno.test("splitOffCommandName rejects a flag before the command unless it is a global flag", () => {
  assertThrows(() => splitOffCommandName(["--bogus", "put"]), UsageError, 'Unknown flag "--bogus"');
});

Deno.test("positional arguments stay strings, and everything after -- is positional", async () => {
  assertEquals((await parse("007", "1e3")).positionals, ["007", "1e3"]);
  assertEquals((await parse("a", "-")).positionals, ["a", "-"]);
  assertEquals((await parse("a", "--", "-5")).positionals, ["a", "-5"]);
  assertEquals((await parse("--", "--json", "--help")).positionals, ["--json", "--help"]);
});

Deno.test("a boolean flag does not consume the next word", async () => {
  const { positionals, flags } = await parse("a", "--value-json", "true");
  assertEquals(positionals, ["a", "true"]);
  assertEquals(flags.has("value-json"), true);
  assertEquals(flags.has("json"), false);
});

Deno.test("a flag may be written with a space or an equals sign, and repeated", async () => {
  const { flags } = await parse("a", "--node", "x", "--node=y", "--lease=3", "--lease", "4");
  assertEquals(flags.all("node"), ["x", "y"]);
  assertEquals(flags.get("lease"), "4");
  assertEquals(flags.get("timeout"), undefined);
  assertEquals(flags.all("endpoints"), []);
});

Deno.test("a flag of a subcommand may come before its name", async () => {
  const { path, positionals, flags } = await parseAs("token", "--role", "list", "create", "ada");
  assertEquals([path, positionals, flags.get("role")], ["token create", ["ada"], "list"]);
});

Deno.test("each subcommand has its own flags and number of arguments", async () => {
  const cases = {
    "lease list --once": "Flag --once does not apply to lease list",
    "snapshot --data=y inspect x": "Flag --data does not apply to snapshot inspect",
    "auth enable x": 'Unexpected argument "x"',
    "member list x": 'Unexpected argument "x"',
    "member move n1": "Too few arguments: raftkv member move ID URL",
    "role del ": "Too few arguments: raftkv role del NAME",
    "wal": "Too few arguments: raftkv wal dump|verify",
  };
  for (const [line, message] of Object.entries(cases)) {
    const [name = "", ...rest] = line.split(" ");
    await assertRejects(() => parseAs(name, ...rest), UsageError, message);
  }
});

Deno.test("unknown flags, missing flag values and wrong argument counts throw UsageError", async () => {
  const cases: readonly (readonly [readonly string[], string])[] = [
    [["a", "--leas", "3"], 'Unknown flag "--leas"; did you mean --lease?'],
    [["a", "--wholly-else"], 'Unknown flag "--wholly-else"'],
    [["a", "-x"], 'Unknown flag "-x"; put -- before arguments that start with a dash'],
    [["a", "--lease"], "Flag --lease needs a value: ID"],
    [["a", "--lease", "--json"], "Flag --lease needs a value: ID"],
    [["a", "--lease="], "Flag --lease needs a value: ID"],
    [[], "Too few arguments: raftkv put KEY VALUE"],
    [["a", "b", "c"], 'Unexpected argument "c"; put arguments with spaces in quotes'],
    [["a", "--no-json"], 'Unknown flag "--no-json"'],
    [["a", "--__proto__=x"], 'Unknown flag "--__proto__"'],
  ];
  for (const [args, message] of cases) {
    const error = await assertRejects(() => parse(...args), UsageError);
    assertEquals(error.message, message);
  }
});
