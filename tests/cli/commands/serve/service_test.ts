// `raftkv serve` under a service manager: its log, its errors at the start, and its share of memory.

import {
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { run } from "@raftkv/cli";
import type { Invocation } from "../../../../cli/command.ts";
import { resolveNodeMemoryBytes } from "../../../../cli/commands/serve/memory_share.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { until } from "../../../support/harness/until.ts";
import { FakeSurroundings, raftkv } from "../../fake_surroundings.ts";

const ALONE = { RAFTKV_DATA: ":memory:", RAFTKV_LISTEN: "127.0.0.1:0" };

function surroundingsOf(flags: readonly string[], sink: object, env = {}): FakeSurroundings {
  const surroundings = new FakeSurroundings(["serve", ...flags], { env: { ...ALONE, ...env } });
  Object.assign(surroundings.stdout, sink);
  Object.assign(surroundings.stderr, sink);
  return surroundings;
}

Deno.test("under journald, log lines have a priority prefix, including JSON lines and the fatal error", async () => {
  const journal = { takesPriorities: true };
  for (const format of [[], ["--json"]]) {
    const node = surroundingsOf(format, journal, {
      RAFTKV_SECRET: "a secret that ends in a space ",
    });
    const code = run(node);
    await until("the start", () => node.stdout.text.includes("started"));
    node.stop("terminate");
    await code;
    assertMatch(node.stdout.text, /^<4>.*white space/m);
    assertMatch(node.stdout.text, /^<6>.*stopped/m);
    const failed = surroundingsOf([...format, "--heal", "yes"], journal);
    await run(failed);
    assertMatch(failed.stderr.text, /^<3>.*--heal/);
  }
});

Deno.test("serve exits on stop or failure even if writes to its log block", async () => {
  const codes = [[], ["--heal", "yes"]].map(async (flags) => {
    const writing = Promise.withResolvers<void>();
    const node = surroundingsOf(flags, {
      write: (text: string) => {
        if (!/leads in|error/.test(text)) return Promise.resolve();
        writing.resolve();
        return new Promise(() => {});
      },
    });
    const code = run(node);
    await writing.promise;
    node.stop("terminate");
    return await code;
  });
  assertEquals(await Promise.all(codes), [0, 2]);
});

Deno.test("a startup error names the setting and its value", async () => {
  using directory = new TemporaryDirectory();
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const file = directory.write("file", "");
  const cases = [
    ["RAFTKV_LISTEN", `127.0.0.1:${taken.addr.port}`, 1],
    ["RAFTKV_LISTEN", "0.0.0.0:0", 2],
    ["RAFTKV_DATA", `${file}/data`, 1],
    ["RAFTKV_CLUSTER", "n2=http://127.0.0.1:1", 2],
    ["RAFTKV_REPLACES", "n2", 2],
    ["RAFTKV_SECRET_FILE", directory.path, 2],
    ["RAFTKV_TLS_CERT", file, 2],
    ["RAFTKV_ELECTION_TIMEOUT_MS_MIN", "5ms", 2],
    ["RAFTKV_MEMORY_SHARE", "half", 2],
  ] as const;
  for (const [name, value, expected] of cases) {
    const { code, stderr } = await raftkv(["serve"], { env: { ...ALONE, [name]: value } });
    assertEquals(code, expected, stderr);
    assertStringIncludes(stderr, name);
    assertStringIncludes(stderr, JSON.stringify(value));
  }
});

Deno.test("a config file error quotes the field as written, but never the value of a secret", async () => {
  const errorOf = async (fields: object) => {
    const files = { "c.json": JSON.stringify(fields) };
    return (await raftkv(["serve", "--config", "c.json"], { env: ALONE, files })).stderr;
  };
  assertMatch(await errorOf({ heal: true }), /"heal": Expected one of on, off: true \(/);
  assertMatch(await errorOf({ heel: "on" }), /Unknown setting: "heel" \(/);
  assertNotMatch(await errorOf({ secret: "hunter2" }), /hunter2/);
});

Deno.test("resolveNodeMemoryBytes accepts a size or a fraction of machine memory, capped at the node's own limit", () => {
  const shareOf = (flag?: string, variable?: string, limitBytes = 3_000) => {
    const invocation = { flags: { get: () => flag }, context: { env: () => variable } };
    return resolveNodeMemoryBytes(invocation as unknown as Invocation<never, string>, {
      limitBytes,
      machineBytes: 3_000,
    });
  };
  assertEquals(shareOf(), 3_000);
  assertEquals(shareOf("700", "1/3"), 700);
  assertEquals(shareOf("0"), 0);
  assertEquals(shareOf("999999999999999"), 999_999_999_999_999);
  assertEquals(shareOf("2KiB"), 2_048);
  assertEquals(shareOf(undefined, "3GiB"), 3 * 2 ** 30);
  assertEquals(shareOf("1/1"), 3_000);
  assertEquals(shareOf(undefined, "1/3"), 1_000);
  assertEquals(shareOf(undefined, "1/3", 900), 900);
  for (const text of ["0/3", "4/3", "1/0", "0/0", "/3", "1/3/3", "", "1GB", "0.5GiB", "9999TiB"]) {
    assertThrows(() => shareOf(text), Error, `"${text}"`);
  }
});
