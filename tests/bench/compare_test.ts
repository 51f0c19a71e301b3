import { assertEquals, assertStringIncludes } from "@std/assert";
import { chartOf } from "../../bench/compare/chart.ts";
import { Samples } from "../../bench/compare/samples.ts";
import { quantile, spreadOf } from "../../bench/compare/statistics.ts";
import { figure, ratioTo, type Row, tableOf } from "../../bench/compare/table.ts";

const ROW: Row = {
  work: "PUT",
  unit: "1/s",
  figures: {
    RaftKV: { median: 300, min: 200, max: 400 },
    etcd: { median: 100, min: 90, max: 110 },
  },
  generatorCores: {},
};

Deno.test("A spread is the median with the least and the most", () => {
  assertEquals(spreadOf([5, 1, 9]), { median: 5, min: 1, max: 9 });
  assertEquals(spreadOf([4, 2]), { median: 3, min: 2, max: 4 });
  assertEquals(quantile([0, 10], 0.99), 9.9);
  assertEquals(spreadOf([Infinity, Infinity]).median, Infinity);
});

Deno.test("Samples become a row with the spread of each column", () => {
  const [rates, cores] = [new Samples(), new Samples()];
  for (const rate of [200, 300, 400]) rates.add("RaftKV", rate);
  rates.add("Redis", 900);
  cores.add("RaftKV", 0.25);
  assertEquals(rates.row({ work: "PUT", unit: "1/s" }, cores), {
    work: "PUT",
    unit: "1/s",
    figures: {
      RaftKV: { median: 300, min: 200, max: 400 },
      Redis: { median: 900, min: 900, max: 900 },
    },
    generatorCores: { RaftKV: 0.25 },
  });
});

Deno.test("A ratio needs the medians of both systems", () => {
  assertEquals(ratioTo("etcd", ROW), 3);
  assertEquals(ratioTo("Redis", ROW), null);
  assertEquals(ratioTo("etcd", { ...ROW, figures: {} }), null);
});

Deno.test("The table has a column for each system measured, and the ratio to etcd", () => {
  const rows = [ROW, { ...ROW, work: "GET", figures: {} }];
  assertEquals(
    tableOf(rows).split("\n").map((line) => line.replaceAll(/ +/g, " ")),
    [
      "| Load | Unit | RaftKV | etcd | RaftKV / etcd |",
      tableOf(rows).split("\n")[1]!,
      "| PUT | 1/s | 300 | 100 | 3 |",
      "| GET | 1/s | | | |",
    ],
  );
});

Deno.test("Figures have three significant digits", () => {
  const figures = [16_175, 0.5678, 28, Infinity, undefined].map((value) => figure(value));
  assertEquals(figures, ["16,200", "0.568", "28", "∞", ""]);
});

Deno.test("The chart draws the rows that etcd has, too, and escapes what they are called", () => {
  const own: Row = { ...ROW, work: "alone", figures: { RaftKV: ROW.figures.RaftKV! } };
  const chart = chartOf([{ ...ROW, work: "<PUT>" }, own], "a");
  assertStringIncludes(chart, "&lt;PUT>");
  assertEquals(chart.includes("alone"), false);
  assertEquals(chart.match(/<rect x/g)?.length, 1);
});
