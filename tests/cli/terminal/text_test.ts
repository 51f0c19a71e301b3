// The small pieces that turn values into text and back.

import { assert, assertEquals } from "@std/assert";
import { rawJson, RawValue } from "@raftkv/client";
import { describeStatus } from "../../../cli/commands/status.ts";
import { parseDurationMs } from "../../../cli/parse/units.ts";
import { formatPairForPipe, printable, printableValue } from "../../../cli/terminal/printable.ts";
import { progressLine } from "../../../cli/terminal/progress.ts";
import { styleOf } from "../../../cli/terminal/style.ts";
import { closestString, damerauLevenshteinDistance } from "../../../core/closest_string.ts";
import { tableLines, textTable } from "../../../cli/terminal/table.ts";
import { FakeSink } from "../fake_surroundings.ts";

Deno.test("the status of a cluster with millions of entries fits a terminal of 80 columns", () => {
  const id = "0123456789abcdef0123456789abcdef";
  const indices = { lastIndex: 9_999_999, commitIndex: 9_999_999, appliedIndex: 9_999_999 };
  const node = {
    reachable: true,
    term: 99_999,
    snapshotIndex: 0,
    revision: 99_999_999,
    ...indices,
  };
  const role = "follower" as const;
  const text = describeStatus({
    clusterId: id,
    nodeId: "n1",
    leaderId: "n2",
    term: 99_999,
    nodes: [{ id: "n1", url: "http://10.0.0.1:8001", role, leaderId: "n2", ...node }],
  }, styleOf(new FakeSink(), { env: () => undefined }));
  for (const line of text.split("\n")) assert(line.length <= 80, `${line.length}: ${line}`);
});

Deno.test("parseDurationMs accepts only positive durations and defaults to seconds", () => {
  const cases: readonly (readonly [string, number | null])[] = [
    ["500ms", 500],
    ["5s", 5_000],
    ["1.5s", 1_500],
    ["2m", 120_000],
    ["5", 5_000],
    ["0s", null],
    ["-1s", null],
    ["5 s", 5_000],
    ["1e3s", null],
    ["", null],
    ["s", null],
  ];
  for (const [text, durationMs] of cases) assertEquals(parseDurationMs(text), durationMs, text);
});

Deno.test("printable leaves text unchanged unless it contains newlines or terminal control characters", () => {
  assertEquals(printable("postgres.internal"), "postgres.internal");
  assertEquals(printable('ü "☃" \\'), 'ü "☃" \\');
  assertEquals(printable("a\nb"), '"a\\nb"');
  assertEquals(printable("\x1b[31mred"), '"\\u001b[31mred"');
  assertEquals(printable("\x9b31m"), '"\\u009b31m"');
  assertEquals(printable("abc\u202edef"), '"abc\\u202edef"');
  assertEquals(
    formatPairForPipe({ key: "k", raw: rawJson('{"a":[1,2.50]}') }),
    'k = {"a":[1,2.50]}',
  );
  assertEquals(printableValue(rawJson('{ "a": "Zo\\u00eb \\u001b" }')), '{"a":"Zoë \\u001b"}');
  assertEquals(formatPairForPipe({ key: "a\tb", raw: rawJson("5") }), '"a\\tb" = 5');
  assertEquals(printableValue(new RawValue('"/w=="', "base64")), "base64:/w==");
  assertEquals(printableValue(rawJson('"\\ud800x"')), '"\\ud800x"');
});

Deno.test("damerauLevenshteinDistance counts substitutions, insertions, deletions and transpositions", () => {
  const cases: readonly (readonly [string, string, number])[] = [
    ["", "", 0],
    ["", "abc", 3],
    ["get", "get", 0],
    ["gte", "get", 1],
    ["gett", "get", 1],
    ["gt", "get", 1],
    ["got", "get", 1],
    ["status", "stauts", 1],
    ["import", "export", 2],
  ];
  for (const [a, b, distance] of cases) {
    assertEquals(damerauLevenshteinDistance(a, b), distance, `${a} ${b}`);
    assertEquals(damerauLevenshteinDistance(b, a), distance, `${b} ${a}`);
  }
});

Deno.test("closestString returns the nearest word for a typo, and undefined if none is close", () => {
  const words = ["put", "get", "status", "import", "export"];
  assertEquals(closestString("stauts", words), "status");
  assertEquals(closestString("improt", words), "import");
  assertEquals(closestString("gt", words), "get");
  assertEquals(closestString("frobnicate", words), undefined);
});

Deno.test("columns are as wide as their widest cell", () => {
  const columns = [{ title: "NODE", align: "left" }, { title: "LOG", align: "right" }] as const;
  assertEquals(tableLines(columns, [["n1", "12345"], ["a-long-name"]]), [
    "NODE           LOG",
    "n1           12345",
    "a-long-name",
  ]);
});

Deno.test("progressLine shows a bar only if the total is known, and fits the given width", () => {
  const state = { count: 1_234, bytes: 50, bytesTotal: 100, elapsedMs: 500 };
  assertEquals(progressLine(state, 80), "[############------------]  50%  1,234 keys, 2,468/s");
  assertEquals(progressLine({ ...state, bytesTotal: undefined }, 80), "1,234 keys, 2,468/s");
  assertEquals(progressLine({ ...state, bytes: 200 }, 80).includes("100%"), true);
  assertEquals(
    progressLine({ ...state, count: 0, elapsedMs: 0, bytesTotal: 0 }, 80),
    "0 keys, 0/s",
  );
  assertEquals(progressLine(state, 10).length, 9);
});

Deno.test("printableValue escapes terminal control characters nested inside JSON", () => {
  assertEquals(
    printableValue(rawJson('{"deep":["\u009b31m\u202e"]}')),
    '{"deep":["\\u009b31m\\u202e"]}',
  );
});

Deno.test("a table aligns wide and combining characters", async () => {
  const table = await textTable(["A", "B"], [["設定/", "1"], ["e\u0301", "2"]]);
  assertEquals(table, "A      B\n設定/  1\ne\u0301      2");
});
