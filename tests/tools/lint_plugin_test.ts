import { assertEquals } from "@std/assert";
import plugin from "../../tools/lint/plugin.ts";
import { ROOT } from "../../tools/lint/source_file.ts";

/** Returns the messages of one rule for a file at `path` in the workspace. */
function complaints(rule: string, { path, code }: { path: string; code: string }): string[] {
  return Deno.lint.runPlugin(plugin, ROOT + path, code)
    .filter((diagnostic) => diagnostic.id === `raftkv/${rule}`)
    .map((diagnostic) => diagnostic.message);
}

Deno.test("the layering rule allows imports from lower layers", () => {
  const allowed = [
    ["storage/wal/wal.ts", "@raftkv/core/raft"],
    ["client/mod.ts", "@raftkv/core/api"],
    ["server/node.ts", "@raftkv/transport"],
    ["server/node.ts", "hono"],
    ["server/http/app.ts", "../auth/guard.ts"],
    ["cli/main.ts", "@raftkv/server"],
    ["sim/storage/disk.ts", "@raftkv/storage"],
    ["core/kv/records/tree.ts", "../raft/mod.ts"],
    ["tests/core/kv/tree_test.ts", "../../../core/kv/tree.ts"],
  ];
  for (const [path = "", specifier] of allowed) {
    assertEquals(complaints("layering", { path, code: `import "${specifier}";` }), [], path);
  }
});

Deno.test("the layering rule reports imports that violate the layer order or package boundaries", () => {
  const forbidden: [path: string, specifier: string, message: string][] = [
    ["core/a.ts", "@raftkv/storage", 'core may import nothing but itself, not "@raftkv/storage"'],
    ["core/a.ts", "node:zlib", 'core runs anywhere and imports no package: "node:zlib"'],
    [
      "client/a.ts",
      "@raftkv/core",
      'client may import core/api, core/backoff, core/bytes, core/identity, core/session-use, not "@raftkv/core"',
    ],
    [
      "client/a.ts",
      "@raftkv/core/apis",
      'client may import core/api, core/backoff, core/bytes, core/identity, core/session-use, not "@raftkv/core/apis"',
    ],
    [
      "client/a.ts",
      "@std/http/status",
      "client runs anywhere and imports no package: " +
      '"@std/http/status"',
    ],
    [
      "server/auth/a.ts",
      "../http/app.ts",
      "server/auth may not import server/http, which comes after it",
    ],
    [
      "client/connection/a.ts",
      "../request/a.ts",
      "client/connection may not import client/request, which comes after it",
    ],
    [
      "client/request/a.ts",
      "../watch/a.ts",
      "client/request may not import client/watch, which comes after it",
    ],
    ["server/node/a.ts", "../new/a.ts", "server/new needs a place in SERVER_ORDER"],
    ["storage/a.ts", "@raftkv/server", 'storage may import core, not "@raftkv/server"'],
    ["server/a.ts", "@raftkv/cli", 'server may import core, storage, transport, not "@raftkv/cli"'],
    [
      "core/a.ts",
      "@raftkv/core/raft",
      "Inside core, import by a relative path: " +
      '"@raftkv/core/raft"',
    ],
    [
      "server/a.ts",
      "../core/mod.ts",
      "A relative import stays inside its member: " +
      'write @raftkv/…, not "../core/mod.ts"',
    ],
  ];
  for (const [path, specifier, message] of forbidden) {
    assertEquals(complaints("layering", { path, code: `import "${specifier}";` }), [message]);
  }
});

Deno.test("the layering rule checks type imports, re-exports, dynamic imports and import types", () => {
  const ways = [
    'import type { A } from "@raftkv/server";',
    'export { A } from "@raftkv/server";',
    'export * from "@raftkv/server";',
    'await import("@raftkv/server");',
    'let a: import("@raftkv/server").A;',
  ];
  for (const code of ways) {
    assertEquals(complaints("layering", { path: "core/a.ts", code }).length, 1, code);
  }
});

Deno.test("no-ambient forbids clocks, timers, randomness, I/O and runtime globals in core", () => {
  const forbidden = [
    "Date.now();",
    "new Date();",
    "Date();",
    "Math.random();",
    "performance.now();",
    "setTimeout(f, 1);",
    "crypto.randomUUID();",
    "const later = setInterval;",
    "fetch(url);",
    "console.log(1);",
    "const file: Deno.FsFile = open();",
    "globalThis.x;",
  ];
  for (const code of forbidden) {
    assertEquals(complaints("no-ambient", { path: "core/a.ts", code }).length, 1, code);
  }
});

Deno.test("no-ambient allows pure Date and Math calls, and properties named like globals", () => {
  const allowed = [
    "new Date(0);",
    "Date.UTC(2000, 1);",
    "Math.max(1, 2);",
    "clock.setTimeout(f, 1);",
    "const ports = { fetch: 1 };",
    "interface Clock { performance: number; setTimeout(f: number): void }",
  ];
  for (const code of allowed) {
    assertEquals(complaints("no-ambient", { path: "core/a.ts", code }), [], code);
  }
});

Deno.test("no-ambient forbids different globals in different packages", () => {
  const verdicts: [path: string, code: string, count: number][] = [
    ["sim/world.ts", "Math.random();", 1],
    ["sim/world.ts", "Math.log(2); Math.pow(2, 3); Math.floor(2);", 2],
    ["sim/main.ts", "console.log(Deno.args);", 2],
    ["client/connection/attempt.ts", "Deno.env;", 1],
    ["client/connection/attempt.ts", "setTimeout(f, 1); Date.now();", 0],
    ["storage/wal/wal.ts", "Deno.open(path);", 1],
    ["storage/vfs/deno_vfs.ts", "Deno.open(path);", 0],
    ["cli/main.ts", "Deno.serve(Date.now);", 0],
    ["tests/core/a_test.ts", "Date.now();", 0],
  ];
  for (const [path, code, count] of verdicts) {
    assertEquals(complaints("no-ambient", { path, code }).length, count, `${path}: ${code}`);
  }
});

Deno.test("no-ambient forbids runtime APIs in server code, except in the system host and the embed package", () => {
  const forbidden = [
    "Deno.listen(address);",
    "process.cpuUsage();",
    "globalThis.setTimeout(f, 9);",
    "performance.now();",
    "setTimeout(f, 9);",
    "setInterval(f, 9);",
    "setImmediate(f);",
    "new MessageChannel();",
    "crypto.getRandomValues(bytes);",
    "crypto.subtle.digest(name, bytes);",
    "fetch(url);",
    "const dateMs = Date.now;",
    "new Date();",
    "Math.random();",
    "AbortSignal.timeout(9);",
    "await pauseFor(9);",
    'import { scheduler } from "node:timers/promises";',
    'import { statfs } from "node:fs/promises";',
    'import { nextTick } from "node:process";',
    'import { createHash, randomBytes } from "node:crypto";',
    'import * as hashes from "node:crypto";',
    'import { gunzip } from "node:zlib";',
    'await import("node:fs");',
    'export * from "node:fs";',
    'import { walk } from "@std/fs/walk";',
    "new WebSocket(url);",
    'import { systemHost } from "../host/system_host.ts";',
  ];
  const paths = ["server/node/a.ts", "server/host/system_a.ts", "server/embed/a.ts"];
  for (const code of forbidden) {
    const counts = paths.map((path) => complaints("no-ambient", { path, code }).length);
    assertEquals(counts, [1, 0, 0], code);
  }
});

Deno.test("no-ambient allows pure APIs in server code, and limits each file's exemption to specific APIs", () => {
  const verdicts: [path: string, code: string, count: number][] = [
    ["server/node/a.ts", "new Date(clock.dateMs()); host.network.fetch(url); Math.log2(4);", 0],
    ["server/node/a.ts", 'import { createHash, type Hash } from "node:crypto";', 0],
    ["server/node/a.ts", 'import type { TLSSocket } from "node:tls";', 0],
    ["server/node/a.ts", 'import { createServer } from "node:tls";', 1],
    ["server/listener/tls_server.ts", 'import { createServer } from "node:tls";', 0],
    ["server/listener/tls_server.ts", "Date.now();", 1],
    ["server/node/start_node.ts", 'import { systemHost } from "../host/system_host.ts";', 0],
    ["server/node/start_node.ts", "setTimeout(f, 9);", 1],
  ];
  for (const [path, code, count] of verdicts) {
    assertEquals(complaints("no-ambient", { path, code }).length, count, `${path}: ${code}`);
  }
});

Deno.test("function-length allows a function of 70 lines and reports one of 71", () => {
  const bodyOf = (lines: number) => "  f();\n".repeat(lines - 2);
  for (const [lines, count] of [[70, 0], [71, 1]] as const) {
    const code = `function long() {\n${bodyOf(lines)}}\n`;
    assertEquals(complaints("function-length", { path: "core/a.ts", code }).length, count);
  }
});

Deno.test("function-length does not apply to files under tests/", () => {
  const code = `function long() {\n${"  f();\n".repeat(200)}}\n`;
  assertEquals(complaints("function-length", { path: "tests/storage/contract.ts", code }), []);
});

Deno.test("positional-arguments allows two parameters plus an options object", () => {
  const allowed = [
    "export function f(a: number, b: number): void {}",
    "export function f(a: number, b: number, options: Options): void {}",
    "export function f(a: number, b: number, { c }: Options): void {}",
    "function f(a: number, b: number, c: number): void {}",
  ];
  for (const code of allowed) {
    assertEquals(complaints("positional-arguments", { path: "core/a.ts", code }), [], code);
  }
});

Deno.test("positional-arguments reports an exported function with a third primitive or any fourth parameter", () => {
  const forbidden = [
    "export function f(a: number, b: number, c: number): void {}",
    "export function f(a: A, b: A, c: boolean): void {}",
    "export function f(a: A, b: A, c = 3): void {}",
    "export function f(a: A, b: A, c: A, d: A): void {}",
  ];
  for (const code of forbidden) {
    assertEquals(complaints("positional-arguments", { path: "core/a.ts", code }).length, 1, code);
  }
});

Deno.test("error-message requires a leading capital letter and no trailing period", () => {
  const verdicts: [code: string, count: number][] = [
    ['throw new Error("Cannot open: It is a directory");', 0],
    ["throw new RangeError(`Cannot open ${path}: It is a directory`);", 0],
    ["throw new RangeError(`${name} is not a number`);", 0],
    ["throw new KvError(message);", 0],
    ['throw new Error("cannot open");', 1],
    ['throw new Error("Cannot open.");', 1],
    ["throw new TypeError(`Cannot open ${path}.`);", 1],
    ['throw new Deno.errors.NotFoundError("gone");', 1],
  ];
  for (const [code, count] of verdicts) {
    assertEquals(complaints("error-message", { path: "server/a.ts", code }).length, count, code);
  }
});

Deno.test("module-comment requires a comment before the first line of code", () => {
  const verdicts: [code: string, count: number][] = [
    ["/** A value. */\nexport const a = 1;", 0],
    ["// What it is.\nexport const a = 1;", 0],
    ["#!/usr/bin/env -S deno run\n/** A value. */\nf();", 0],
    ["export const a = 1; // What it is.", 1],
    ['import "./b.ts";\n/** Too late. */', 1],
  ];
  for (const [code, count] of verdicts) {
    assertEquals(complaints("module-comment", { path: "tools/a.ts", code }).length, count, code);
  }
});

Deno.test("literal-spread reports spreading an object literal, unless it is conditional", () => {
  const count = (code: string) => complaints("literal-spread", { path: "tests/a.ts", code }).length;
  assertEquals(count("f({ ...{ host, port }, tls });"), 1);
  assertEquals(count("f({ ...options, ...(tls ? { tls } : {}) });"), 0);
});

Deno.test("file-path reports .pathname used on a file URL", () => {
  const complaint = ["A path comes from fileURLToPath, or the URL serves as it is"];
  const said = (code: string) => complaints("file-path", { path: "tools/a.ts", code });
  assertEquals(said('new URL("./a.ts", import.meta.url).pathname;'), complaint);
  assertEquals(said('new URL("a.ts", ROOT).pathname;'), complaint);
  assertEquals(said("ROOT.pathname;"), complaint);
  assertEquals(said("new URL(request.url).pathname; url.pathname;"), []);
});

Deno.test("one-scheduler forbids yielding with 0 or 1 ms timers in server code", () => {
  const count = (path: string, code: string) => complaints("one-scheduler", { path, code }).length;
  for (const code of ["clock.setTimer(0, f)", "await sleep(clock, 1)"]) {
    assertEquals(["server/a.ts", "cli/a.ts"].map((path) => count(path, code)), [1, 0], code);
  }
  assertEquals(count("server/a.ts", "clock.setTimer(waitMs, f); await sleep(clock, 100);"), 0);
});

Deno.test("listed-exports forbids `export *` in the packages", () => {
  const count = (path: string, code: string) => complaints("listed-exports", { path, code }).length;
  for (const code of ['export * from "./a.ts";', 'export type * from "./a.ts";']) {
    const paths = [
      "mod.ts",
      "core/kv/mod.ts",
      "storage/memory.ts",
      "tests/a.ts",
    ];
    assertEquals(paths.map((path) => count(path, code)), [1, 1, 1, 0], code);
  }
  assertEquals(count("mod.ts", 'export { a } from "./a.ts";'), 0);
});
