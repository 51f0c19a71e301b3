// Output that a command cannot do without, commands that do not end by themselves, and real pipes.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { Program } from "../../support/harness/program.ts";
import { until } from "../../support/harness/until.ts";
import { needs } from "../../support/needs.ts";
import { withNode } from "../in_process_node.ts";
import { BrokenRun, CLOSED, FULL } from "./broken_streams.ts";
import { heavy } from "../../support/heavy.ts";

for (const line of ["--help", "watch --initial", "lock nightly", "elect cron me"]) {
  Deno.test(`${line} exits 0 silently when stdout is closed, and leaves no key or lease behind`, () =>
    withNode(async ({ env, kv }) => {
      await kv.put("a", 1);
      const { code, surroundings } = new BrokenRun(line, { env, stdout: CLOSED });
      assertEquals([await code, surroundings.stderr.text], [0, ""]);
      assertEquals([await kv.count({ prefix: "" }), await Array.fromAsync(kv.leases())], [1, []]);
    }));
}

Deno.test(
  "list, export and search stop after the first page when stdout is closed",
  heavy,
  () =>
    withNode(async ({ env, command }) => {
      const stdin = Array.from({ length: 501 }, (_, at) => `{"key":"k${at}","value":1}\n`).join("");
      assertEquals((await command("import -", { stdin })).code, 0);
      for (const line of ["list", "export", "search k"]) {
        const run = new BrokenRun(line, { env, stdout: CLOSED });
        assertEquals([await run.code, run.writes, run.surroundings.stderr.text], [0, 1, ""], line);
      }
    }),
);

Deno.test("lease keep-alive keeps running with stdout closed until the lease is revoked", () =>
  withNode(async ({ env, command }) => {
    const id = (await command("lease grant 2")).stdout.trim();
    const run = new BrokenRun(`lease keep-alive ${id}`, { env, stdout: CLOSED });
    await until("the first renewal", () => run.writes > 0 || run.surroundings.stderr.text !== "");
    await command(`lease revoke ${id}`);
    assertEquals(await run.code, 4);
  }));

Deno.test("with stdout on a full disk, a read exits 1 and an applied write exits 3", () =>
  withNode(async ({ env }) => {
    const codes = { "put a 1": 3, "get a": 1, "export": 1, "health": 1, "--help": 1 };
    for (const [line, expected] of Object.entries(codes)) {
      const { code, surroundings } = new BrokenRun(line, { env, stdout: FULL });
      assertEquals(await code, expected, line);
      assertStringIncludes(surroundings.stderr.text, "No space left on device");
    }
  }));

Deno.test("rollback exits 1 and changes nothing if its confirmation prompt cannot be written", () =>
  withNode(async ({ env, kv }) => {
    await kv.put("a/1", 1);
    for (const stderr of [CLOSED, FULL]) {
      for (const input of [{ stdin: "yes\n" }, { stdinStream: new ReadableStream() }]) {
        const given = { env, stderr, isTerminal: true, ...input };
        assertEquals(await new BrokenRun("rollback a/ --to 1", given).code, 1);
        assertEquals(await kv.count({ prefix: "a/" }), 1);
      }
    }
  }));

Deno.test("token create exits 3 and advises token revoke if it can neither print nor revoke the new token", () =>
  withNode(async ({ env, command }) => {
    const { code, surroundings } = new BrokenRun("token create ada --role root", { env });
    surroundings.stdout.write = async () => {
      await command("auth enable");
      throw CLOSED;
    };
    assertEquals(await code, 3);
    assertStringIncludes(surroundings.stderr.text, "run raftkv token revoke ada");
  }));

Deno.test(
  "[system] a real CLI process writing to a closed pipe completes its work and exits with the right code",
  needs("bash"),
  () =>
    withNode(async ({ env, kv }) => {
      // The reader has exited before the first command starts.
      const script = `
      exec 3> >(true); wait $!
      raftkv() { "$DENO" run -q -A --no-check "$MAIN" "$@"; }
      echo '{"b": 2}' | raftkv sync - a/ --format json --delete --yes >&3 2>&3; echo $?
      raftkv list >&3; echo $?
      raftkv get missing 2>&3; echo $?
      raftkv token create ada --role root >&3 2>&3; echo $?`;
      await using shell = new Program("bash", ["-c", script], {
        env: { ...env, DENO: Deno.execPath(), MAIN: `${CHECKOUT}cli/main.ts` },
      });
      await shell.ended;
      assertEquals([shell.stdout, shell.stderr], ["0\n0\n4\n1\n", ""]);
      assertEquals([await kv.count({ prefix: "a/b" }), await kv.auth.tokens()], [1, []]);
    }),
);
