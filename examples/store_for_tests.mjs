// Gives each test in Node an empty store. Copy it into a project that has @raftkv/client and
// @raftkv/cli, and run it from the project's script for `npm test`, which finds `raftkv`:
//
//     node --test store_for_tests.mjs

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { connect } from "@raftkv/client";

async function openStore(t) {
  const args = "serve --data :memory: --listen 127.0.0.1:0 --json --supervised".split(" ");
  const server = spawn("raftkv", args, { stdio: ["pipe", "pipe", "inherit"] });
  for await (const line of createInterface({ input: server.stdout })) {
    const report = JSON.parse(line);
    if (report.event !== "started") continue;
    const kv = connect({ endpoints: [report.url] });
    // A supervised node stops when its input ends, so also if the test crashes.
    t.after(() => kv.close().finally(() => server.stdin.end()));
    return kv;
  }
  throw new Error("Cannot start raftkv");
}

test("the first visit is number 1", async (t) => {
  const kv = await openStore(t);
  assert.equal((await kv.increment("visits")).value, 1n);
});
