// Lines for cmd and PowerShell, and the errors for what these shells do to other lines.

import { assertEquals } from "@std/assert";
import { shellsOf } from "../../cli/commands/cluster/shells.ts";
import { withNode } from "./in_process_node.ts";

Deno.test("shellsOf gives curl, quoting and variable syntax for POSIX shells, cmd and PowerShell", () => {
  const linesOn = (os: typeof Deno.build.os) =>
    shellsOf(os).map(({ curl, quote, assign }) => [curl, quote('{"a": 1}'), assign("A", "b,c")]);
  assertEquals(linesOn("darwin"), [["curl", `'{"a": 1}'`, "export A=b,c"]]);
  assertEquals(linesOn("windows"), [
    ["curl", String.raw`"{\"a\": 1}"`, "set A=b,c"],
    ["curl.exe --%", String.raw`"{\"a\": 1}"`, '$env:A="b,c"'],
  ]);
});

Deno.test("the PowerShell hint about quoting -- appears only if a program is given without --", () =>
  withNode(async ({ command }) => {
    const lines = {
      "run a/ node app.js": true,
      "run a/ node --inspect app.js": true,
      "pull a/ folder nginx -s reload": true,
      "register a b node": true,
      "lock a deno run -A job.ts": true,
      "lock a job --ttl 90": true,
      "elect a b npm start --silent": true,
      "run a/ b/ -- node": false,
      "lock a --tll 90": false,
      "lock a --tll 90 -- job": false,
      "get a b --unknown": false,
    };
    for (const [line, isHinted] of Object.entries(lines)) {
      const { stderr } = await command(line, { runProgram: () => Promise.resolve(0) });
      assertEquals(stderr.includes("in PowerShell write '--'"), isHinted, `${line}: ${stderr}`);
    }
  }));

Deno.test("an invalid JSON error suggests shell quoting only if the JSON has lost its quotes", () =>
  withNode(async ({ command, env }) => {
    const bodies = { "'{value:": true, "{value:RaftKV}": true, '{"value":RaftKV}': false };
    for (const [body, isHinted] of Object.entries(bodies)) {
      const send = async (method: string, path: string) =>
        await (await fetch(env.RAFTKV_ENDPOINTS + path, { method, body })).text();
      const errors = [
        await send("PUT", "/kv/a"),
        await send("POST", "/v1/txn"),
        (await command(`put a ${body} --value-json`)).stderr,
      ];
      for (const error of errors) {
        assertEquals(error.includes("shell may have removed"), isHinted, error);
      }
    }
  }));
