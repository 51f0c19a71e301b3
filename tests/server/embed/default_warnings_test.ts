// Without `onEvent`, an embedded node warns on standard error of what needs a person.

import { assertEquals, assertMatch } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import type { NodeEvent } from "@raftkv/server";
import {
  DefaultWarnings,
  DISTINCT_ERRORS_PRINTED_MAX,
  ERROR_DEDUP_RESET_MS,
} from "../../../server/embed/default_warnings.ts";
import { SettingNames } from "../../../server/config/setting_names.ts";
import { run } from "../../../tools/run.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { slow } from "../../support/needs.ts";

const MEMORY = { usedBytes: 7 << 20, quotaBytes: 8 << 20 };
const [OK, HIGH, FULL] = (["memory_ok", "memory_high", "memory_full"] as const)
  .map((kind): NodeEvent => ({ kind, ...MEMORY }));

function newWarnings(): DefaultWarnings {
  return new DefaultWarnings({ names: new SettingNames("options"), dataDirectory: null });
}

Deno.test("DefaultWarnings warns once per problem, and again only after the problem has cleared and recurred", () => {
  const episodes: [trouble: NodeEvent, end: NodeEvent, text: RegExp][] = [
    [HIGH!, OK!, /^RaftKV: The store is nearly full, at 7 MiB .* 8 MiB: .* raise `quotaBytes`$/],
    [FULL!, OK!, /store is full/],
    [{ kind: "short_of_room" }, { kind: "has_room" }, /disk is nearly full/],
    [
      { kind: "backup_failed", reason: "No space" },
      { kind: "backup_saved", file: "a", revision: 1 },
      /Cannot save a backup: No space/,
    ],
    [{ kind: "damaged", lostEntries: 1, isStateLost: false }, { kind: "repaired" }, /damaged data/],
    [
      { kind: "contents_differ", sides: [["n1", "n2"], ["n3"]] },
      { kind: "contents_agree" },
      /n1, n2 against n3/,
    ],
  ];
  for (const [trouble, end, text] of episodes) {
    const warnings = newWarnings();
    const [first, ...rest] = [trouble, trouble, end, trouble].map((event) => warnings.of(event));
    assertMatch(first ?? "", text);
    assertEquals(rest, [null, null, first]);
  }
});

Deno.test("DefaultWarnings reports each episode without a majority and its end, and no single link", () => {
  const warnings = newWarnings();
  const peer = "n1" as NodeId;
  const episode: NodeEvent[] = [
    { kind: "peer_down", peer, reason: "Closed" },
    { kind: "peer_unreachable", peer, reason: "Refused" },
    { kind: "no_majority", unreachable: [{ id: peer, url: "http://a.test" }] },
    { kind: "has_majority" },
  ];
  for (const _ of ["first", "second"]) {
    const [lost, back, ...rest] = episode.flatMap((event) => warnings.of(event) ?? []);
    assertMatch(lost!, /^RaftKV: The node cannot reach a majority.* n1 at http:\/\/a\.test;/);
    assertEquals([back, rest], ["RaftKV: The node reaches a majority again", []]);
  }
});

Deno.test("DefaultWarnings reports a node that ends by itself, and none that is closed", () => {
  const warnings = newWarnings();
  assertEquals(warnings.of({ kind: "stopped" }), null);
  assertEquals(
    warnings.of({ kind: "failed", error: new Error("The disk is gone") }),
    "RaftKV: The node has failed: The disk is gone",
  );
});

Deno.test("a store that alternates between nearly full and full warns only once about each state", () => {
  const warned = (...events: NodeEvent[]) => {
    const warnings = newWarnings();
    return events.map((event) => warnings.of(event) !== null);
  };
  assertEquals(warned(HIGH!, FULL!, HIGH!, FULL!), [true, true, false, false]);
  assertEquals(warned(FULL!, HIGH!), [true, false]);
});

Deno.test("DefaultWarnings repeats an internal error only after a minute without it, and caps distinct errors", () => {
  const warnings = newWarnings();
  const warn = (text: string, nowMs: number) =>
    warnings.of({ kind: "internal_error", error: new Error(text) }, nowMs);
  const times = [
    0,
    ERROR_DEDUP_RESET_MS - 1,
    2 * ERROR_DEDUP_RESET_MS - 2,
    3 * ERROR_DEDUP_RESET_MS - 2,
  ];
  assertEquals(times.map((nowMs) => warn("a", nowMs)), [
    "RaftKV: Error: a",
    null,
    null,
    "RaftKV: Error: a",
  ]);
  const flood = Array.from({ length: 100 }, (_, at) => warn(`${at}`, 5 * ERROR_DEDUP_RESET_MS));
  assertEquals(flood.filter((warning) => warning !== null).length, DISTINCT_ERRORS_PRINTED_MAX);
});

/** Fills a store in each way of opening it. Only those named `loud` have no listener at that time. */
const FILLING = `
  import { RaftKV } from "@raftkv/raftkv";
  const options = (directory) => ({ directory, quotaBytes: "1MiB", timeoutMs: 60_000 });
  const value = "x".repeat(9_000);
  const fill = async (put) => {
    for (let at = 0; at < 100; at++) await put(String(at));
  };
  const listening = () => {
    const { promise: heard, resolve } = Promise.withResolvers();
    return { heard, onEvent: ({ kind }) => kind === "memory_high" && resolve() };
  };

  const healthy = await RaftKV.open({ ...options("healthy"), listen: "127.0.0.1:0" });
  await healthy.put("a", 1);
  await healthy.close();

  const one = listening();
  const heard = await RaftKV.open({ ...options("heard"), onEvent: one.onEvent });
  await fill((key) => heard.put(key, value));

  const other = listening();
  const unheard = await RaftKV.openKv(options("shared"));
  await RaftKV.openKv({ ...options("shared"), onEvent: other.onEvent });
  await fill((key) => unheard.set([key], value));
  await Promise.all([one.heard, other.heard]);

  const loud = await RaftKV.open(options("loud-native"));
  await fill((key) => loud.put(key, value));
  const [first] = await Promise.all([1, 2].map(() => RaftKV.openKv(options("loud-shared"))));
  await fill((key) => first.set([key], value));
  Deno.writeTextFileSync("a-file", "");
  await (await RaftKV.open(options("loud-backup"))).close();
  await RaftKV.open({ ...options("loud-backup"), backupDir: "a-file", backupIntervalMs: 1_000 });
  setInterval(() => {}, 1_000);
`;

Deno.test(
  "[system] an embedded store prints one warning to stderr only if it has a problem and no onEvent listener",
  slow,
  async () => {
    using directory = new TemporaryDirectory();
    const args = [
      "run",
      "-qA",
      "--config",
      `${CHECKOUT}deno.json`,
      directory.write("a.js", FILLING),
    ];
    await using program = new Program(Deno.execPath(), args, { cwd: directory.path });
    await until(
      "three warnings",
      () => program.hasEnded || program.stderr.split("loud-").length > 3,
    );
    const lines = program.stderr.trimEnd().split("\n").sort();
    assertEquals([lines.length, program.stdout], [3, ""], program.stderr);
    assertMatch(lines[0]!, /^RaftKV: Cannot save a backup: .*`backupDir`.*"loud-backup"\)$/);
    const places = lines.slice(1).map((line) => /nearly full.*directory "(.*)"\)$/.exec(line)?.[1]);
    assertEquals(places.sort(), ["loud-native", "loud-shared"]);
  },
);

const THROWING = `
  import { RaftKV } from "@raftkv/raftkv";
  const { promise: warned, resolve } = Promise.withResolvers();
  console.warn = (text) => {
    resolve();
    throw new Error(text);
  };
  await using kv = await RaftKV.open({ directory: ":memory:", quotaBytes: "1MiB", timeoutMs: 60_000 });
  const timer = setInterval(() => {}, 1_000);
  for (let at = 0; at < 100; at++) await kv.put(String(at), "x".repeat(9_000));
  await warned;
  console.log((await kv.get("0")).value.length);
  clearInterval(timer);
`;

Deno.test("an embedded store keeps running if console.warn throws", heavy, async () => {
  using directory = new TemporaryDirectory();
  const args = [
    "run",
    "-qA",
    "--config",
    `${CHECKOUT}deno.json`,
    directory.write("a.js", THROWING),
  ];
  const { code, stdout, stderr } = await run(Deno.execPath(), args, { env: { NO_COLOR: "1" } });
  assertEquals([code, stdout, stderr], [0, "9000\n", ""]);
});
