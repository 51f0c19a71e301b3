import { assert, assertEquals, assertMatch } from "@std/assert";
import type { LogLevel } from "@raftkv/server";
import { LEVEL_BY_EVENT, type NodeReport } from "@raftkv/server/log";
import { NodeEventPrinter } from "../../../cli/commands/cluster/node_log.ts";
import type { Invocation } from "../../../cli/command.ts";
import { rowsOf } from "../../docs/tables.ts";
import { PAGE } from "./deployed.ts";

const APPLIED: NodeReport = { event: "applied", requestId: "a", index: 3, revision: 2 };
const LOST: NodeReport = { event: "leader_lost", leader: "n1", term: 7, reason: "slow_disk" };

async function linesOf(
  reports: readonly NodeReport[],
  { level = "debug", keepsTime = false }: { level?: LogLevel; keepsTime?: boolean } = {},
): Promise<readonly string[]> {
  const lines: string[] = [];
  const output = { result: ({ text }: { text: string }) => lines.push(text) };
  const invocation = { output, flags: new Set(), context: { stdout: { keepsTime } } };
  const log = new NodeEventPrinter(invocation as unknown as Invocation<"supervised">);
  log.configure({ node: "n1", level });
  for (const report of reports) log.print(report);
  await log.flush();
  return lines;
}

Deno.test("a log line has time, level and node id, and omits the time when the system journal adds its own", async () => {
  assertMatch(
    `${await linesOf([APPLIED])}`,
    /^[\dT:.-]{23}Z DEBUG n1 applied requestId=a index=3 revision=2$/,
  );
  assertEquals(await linesOf([LOST], { keepsTime: true }), [
    "WARN  n1 stepped down, and is in term 7: its disk, or its processor, is much slower than those of its followers",
  ]);
});

Deno.test("a log level prints messages of that level and more severe ones", async () => {
  const levels = ["debug", "info", "warn", "error"] as const;
  for (const [at, level] of levels.entries()) {
    const lines = await linesOf([APPLIED, { event: "stopped" }, LOST, { event: "short_of_room" }], {
      level,
    });
    assertEquals(lines.map((line) => line.split(" ")[1]?.toLowerCase()), levels.slice(at));
  }
});

const ATTEMPTS: readonly NodeReport[] = [
  { event: "joining", url: "http://a.test", problem: "Refused" },
  { event: "peer_down", peer: "n2", reason: "Refused", isTentative: true },
];

Deno.test("the text log shows failed attempts only at the level debug, and a lost link as information", async () => {
  const reports = [...ATTEMPTS, { event: "peer_down", peer: "n2", reason: "Closed" } as const];
  assertEquals(await linesOf(reports, { level: "info", keepsTime: true }), [
    "INFO  n1 no connection to n2: Closed",
  ]);
  assertEquals(await linesOf(ATTEMPTS, { keepsTime: true }), [
    "DEBUG n1 waiting to join the cluster: http://a.test: Refused",
    "DEBUG n1 no connection to n2: Refused",
  ]);
});

Deno.test("the JSON log has every failed attempt with its fields, at the default level", async () => {
  const lines: object[] = [];
  const result = ({ json: { time: _, ...line } }: { json: { time: string } }) => lines.push(line);
  const invocation = {
    output: { isJson: true, result },
    flags: new Set(),
    context: { stdout: {} },
  };
  const log = new NodeEventPrinter(invocation as unknown as Invocation<"supervised">);
  for (const report of ATTEMPTS) log.print(report);
  await log.flush();
  assertEquals(lines, ATTEMPTS.map((report) => ({ ...report, level: "info", node: null })));
});

Deno.test("when log output backs up, debug lines are dropped while warnings are kept", async () => {
  const lines = await linesOf([...Array(10_100).fill(APPLIED), LOST]);
  assertEquals(lines.length, 10_001);
  assertMatch(lines.at(-1)!, /WARN/);
});

Deno.test("at most 20,000 log lines are buffered while output is stalled", async () => {
  const lines = await linesOf(Array(30_000).fill(LOST));
  assertEquals(lines.length, 20_000);
});

Deno.test("the log level documented for each event matches the code", () => {
  const rows = rowsOf(PAGE).filter((row) => row.length === 4);
  assert(rows.length > 0);
  for (const [, event = "", level] of rows) {
    assertEquals(Reflect.get(LEVEL_BY_EVENT, event.slice(1, -1)), level, event);
  }
});

Deno.test("newlines and control characters in a log message are replaced by spaces", async () => {
  const lines = await linesOf([{ event: "failed", message: "a\r\nb\x1bc" }], { keepsTime: true });
  assertEquals(lines, ["ERROR n1 failed: a b c"]);
});
