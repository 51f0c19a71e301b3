import { assertEquals } from "@std/assert";
import { LAST_RELEASE } from "../../bench/compare/baseline.ts";
import { inTurn, Samples } from "../../bench/compare/samples.ts";
import { quantile, spreadOf } from "../../bench/compare/statistics.ts";
import { figure, ratioTo, type Row, standingTo, tableOf } from "../../bench/compare/table.ts";
import { LAST_RELEASE as RECORDED_RELEASE } from "../compat/release.ts";

const ROW: Row = {
  work: "PUT",
  unit: "1/s",
  figures: {
    RaftKV: { median: 300, min: 200, max: 400 },
    etcd: { median: 100, min: 90, max: 110 },
  },
  rounds: { RaftKV: [200, 300, 400], etcd: [90, 100, 110] },
  generatorCores: {},
};

Deno.test("spreadOf returns the median, minimum and maximum", () => {
  assertEquals(spreadOf([5, 1, 9]), { median: 5, min: 1, max: 9 });
  assertEquals(spreadOf([4, 2]), { median: 3, min: 2, max: 4 });
  assertEquals(quantile([0, 10], 0.99), 9.9);
  assertEquals(spreadOf([Infinity, Infinity]).median, Infinity);
});

Deno.test("Samples.row returns the median, minimum and maximum for each system", () => {
  const [rates, cores] = [new Samples(), new Samples()];
  for (const rate of [200, 300, 400]) rates.add("RaftKV", rate);
  rates.add("etcd", 900);
  cores.add("RaftKV", 0.25);
  assertEquals(rates.row({ work: "PUT", unit: "1/s" }, cores), {
    work: "PUT",
    unit: "1/s",
    figures: {
      RaftKV: { median: 300, min: 200, max: 400 },
      etcd: { median: 900, min: 900, max: 900 },
    },
    rounds: { RaftKV: [200, 300, 400], etcd: [900] },
    generatorCores: { RaftKV: 0.25 },
  });
});

Deno.test("ratioTo returns the ratio between two systems, or null if either has no measured rounds", () => {
  assertEquals(ratioTo("etcd", ROW), { median: 3, min: 200 / 90, max: 400 / 110 });
  assertEquals(ratioTo("Baseline", ROW), null);
  assertEquals(ratioTo("etcd", { ...ROW, rounds: {} }), null);
});

Deno.test("ratioTo's median is unaffected by a machine slowdown in the middle round", () => {
  const rounds = { RaftKV: [90, 90, 45], Baseline: [100, 50, 50] };
  assertEquals(ratioTo("Baseline", { ...ROW, rounds })?.median, 0.9);
});

Deno.test("The table has a column for each system measured, and the ratio to etcd with its range", () => {
  const rows = [
    ROW,
    {
      ...ROW,
      work: "Pause",
      unit: "ms",
      rounds: { RaftKV: [50, 300, 400], etcd: [100, 100, 100] },
    },
    { ...ROW, work: "Once", rounds: { RaftKV: [300], etcd: [100] } },
    { ...ROW, work: "GET", figures: {}, rounds: {} },
  ];
  assertEquals(
    tableOf(rows).split("\n").map((line) => line.replaceAll(/ +/g, " ")),
    [
      "| Load | Unit | RaftKV | etcd | ÷ etcd (range) | Rounds won |",
      tableOf(rows).split("\n")[1]!,
      "| PUT | 1/s | 300 | 100 | 3.00 (2.22 to 3.64) | 3 of 3 |",
      "| Pause | ms | 300 | 100 | 3.00 (0.50 to 4.00) | 1 of 3 |",
      "| Once | 1/s | 300 | 100 | 3.00 | 1 of 1 |",
      "| GET | 1/s | | | | |",
    ],
  );
});

Deno.test("tableOf marks a row whose median ratio misses its target", () => {
  const lines = tableOf([{ ...ROW, aim: 3 }, { ...ROW, aim: 3.5 }, ROW]).split("\n");
  const cells = lines.map((line) => line.split("|").at(-2)!.trim());
  assertEquals(cells.toSpliced(1, 1), ["Aim", "3", "missed: 3.5", ""]);
});

Deno.test("figure() formats numbers with three significant digits", () => {
  const figures = [16_175, 0.5678, 28, Infinity, undefined].map((value) => figure(value));
  assertEquals(figures, ["16,200", "0.568", "28", "∞", ""]);
});

Deno.test("standingTo reports a tie unless one system wins every round by more than 5%", () => {
  const standing = (unit: string, own: number[], baseline: number[]) => {
    const rounds = { RaftKV: own, Baseline: baseline };
    return standingTo("Baseline", { ...ROW, unit, rounds });
  };
  assertEquals(standing("1/s", [70, 80, 121], [100, 110, 120]), "tie");
  assertEquals(standing("1/s", [120, 240], [100, 200]), "ahead");
  assertEquals(standing("1/s", [96, 97], [100, 101]), "tie");
  assertEquals(standing("1/s", [93, 94], [100, 101]), "behind");
  assertEquals(standing("µs", [93, 94], [100, 101]), "ahead");
  assertEquals(standing("MiB", [110], [100]), "behind");
  assertEquals(standingTo("Baseline", ROW), null);
});

Deno.test("The default baseline is the last release", () => {
  assertEquals(LAST_RELEASE, RECORDED_RELEASE);
});

Deno.test("inTurn orders four rounds so that RaftKV and the baseline run after the same systems equally often", () => {
  for (const others of [[], ["etcd"]]) {
    const turns = [1, 2, 3, 4].flatMap((round) => inTurn(["RaftKV", "Baseline", ...others], round));
    const before = (own: string) =>
      turns.flatMap((name, at) => name === own ? [turns.at(at - 1)!] : [])
        .map((name) => others.includes(name) ? name : name === own ? "itself" : "its rival")
        .sort();
    assertEquals(before("RaftKV"), before("Baseline"));
  }
});
