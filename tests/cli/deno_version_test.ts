import { assertEquals, assertMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { FakeSurroundings } from "./fake_surroundings.ts";

/** Returns the exit code and the standard error of a command line. */
async function runOn(denoVersion: string, line: string): Promise<string> {
  const context = Object.assign(new FakeSurroundings(line.split(" ")), { denoVersion });
  return `${await run(context)} ${context.stderr.text}`;
}

Deno.test("serve and cluster report a too-old Deno version in one line, before any other error", async () => {
  for (const version of ["1.46.3", "2.6.10"]) {
    for (const line of ["serve --wrong", "cluster --nodes 0"]) {
      assertMatch(await runOn(version, line), /^1 error: Cannot start a node: .* too old; .*\n$/);
    }
  }
});

Deno.test("on a too-old Deno, commands that start no node still run after a warning", async () => {
  for (const line of ["version", "serve --help"]) {
    assertMatch(await runOn("2.6.10", line), /^0 .*Deno 2\.6\.10 is too old for some commands/);
  }
});

Deno.test("a Deno version with known bugs causes a warning only for commands that start nodes", async () => {
  const warnings = {
    "2.7.0": true,
    "2.9.4": true,
    "2.9.5+1a2b": false,
    "2.10.0": false,
    "3.0.0": false,
  };
  for (const [version, warns] of Object.entries(warnings)) {
    const output = await runOn(version, "cluster --nodes 0");
    assertMatch(output, /Cannot read --nodes/);
    assertEquals(output.includes("has faults"), warns, version);
    assertEquals(await runOn(version, "version"), "0 ");
  }
});
