// The options of `deno task sim`.

import { parseArgs } from "@std/cli/parse-args";
import type { PlanLimits } from "@raftkv/sim";
import { type SimulatorName, SIMULATORS } from "./simulators.ts";

/** One seed, again. */
export interface ReplayOptions {
  readonly kind: "replay";
  readonly simulator: SimulatorName;
  readonly seed: number;
  readonly limits: PlanLimits;
  readonly trace: boolean;
  readonly shrink: boolean;
  /** File for the page that shows the operations of clients; null for none. */
  readonly timeline: string | null;
}

/** Many seeds. */
export interface BatchOptions {
  readonly kind: "batch";
  readonly simulator: SimulatorName;
  readonly from: number;
  /** Number of seeds; null for as many as there is time. */
  readonly seeds: number | null;
  /** When no further seed is begun, in minutes from now; null for never. */
  readonly minutes: number | null;
  readonly jobs: number;
  readonly limits: PlanLimits;
  readonly shrink: boolean;
  /** Whether a line is printed only for seeds that fail, not for each. */
  readonly quiet: boolean;
}

/** Action of the task. */
export type Options =
  | ReplayOptions
  | BatchOptions
  | { readonly kind: "help" }
  | { readonly kind: "wrong"; readonly reason: string };

const STRINGS = [
  "seed",
  "seeds",
  "from",
  "minutes",
  "jobs",
  "without",
  "only",
  "storm-ms",
  "timeline",
] as const;
/** A batch of no seeds would find nothing wrong and report success. */
const MUST_BE_SOME: ReadonlySet<string> = new Set(["seeds", "minutes", "jobs"]);
/** The flags that choose a simulator. The first that is given counts. */
const MODES = ["liveness", "machine", "nodes"] as const;
const BOOLEANS = ["help", ...MODES, "shrink", "trace", "quiet"] as const;

/** Reads the command line. */
export function parseOptions(args: readonly string[]): Options {
  const unknown: string[] = [];
  const flags = parseArgs([...args], {
    string: [...STRINGS],
    boolean: [...BOOLEANS],
    alias: { h: "help", q: "quiet" },
    unknown: (name) => {
      unknown.push(name);
      return false;
    },
  });
  if (flags.help) return { kind: "help" };
  if (unknown.length > 0) return wrong(`Cannot understand ${unknown.join(" ")}`);
  const numbers = numbersIn(flags);
  if (typeof numbers === "string") return wrong(numbers);
  const simulator = MODES.find((mode) => flags[mode]) ?? "replicas";
  const limits = limitsIn(flags, simulator);
  if (typeof limits === "string") return wrong(limits);
  if (numbers["storm-ms"] !== null) Object.assign(limits, { stormMsMax: numbers["storm-ms"] });
  const { shrink, trace, quiet, timeline = null } = flags;
  if (timeline !== null && simulator !== "replicas") {
    return wrong(`Cannot draw whole nodes: --timeline goes without --${simulator}`);
  }
  if (numbers.seed !== null) {
    const isMany = [numbers.seeds, numbers.minutes, numbers.from, numbers.jobs].some(
      Number.isFinite,
    );
    if (isMany) {
      return wrong("Cannot run one seed and many: --seed goes without --seeds and its like");
    }
    return { kind: "replay", simulator, seed: numbers.seed, limits, trace, shrink, timeline };
  }
  if (trace || timeline !== null) {
    return wrong("Cannot show many seeds: --trace and --timeline go with --seed");
  }
  const { seeds, minutes, from, jobs } = numbers;
  return {
    kind: "batch",
    simulator,
    from: from ?? 1,
    seeds: seeds ?? (minutes === null ? 200 : null),
    minutes,
    jobs: jobs ?? navigator.hardwareConcurrency,
    limits,
    shrink,
    quiet,
  };
}

type Numbers = Record<"seed" | "seeds" | "from" | "minutes" | "jobs" | "storm-ms", number | null>;

function numbersIn(flags: Record<string, unknown>): Numbers | string {
  const numbers: Numbers = {
    seed: null,
    seeds: null,
    from: null,
    minutes: null,
    jobs: null,
    "storm-ms": null,
  };
  for (const name of Object.keys(numbers) as (keyof Numbers)[]) {
    const text = flags[name];
    if (text === undefined) continue;
    const number = Number(text);
    const isWhole = name === "minutes" || Number.isSafeInteger(number);
    const isEnough = MUST_BE_SOME.has(name) ? number > 0 : number >= 0;
    if (text === "" || !isEnough || !isWhole) return `Cannot use --${name}: "${text}"`;
    numbers[name] = number;
  }
  return numbers;
}

function limitsIn(
  { without, only }: Record<string, unknown>,
  simulator: SimulatorName,
): { without?: string[] } | string {
  const known = SIMULATORS[simulator].faults.map(({ name }) => name);
  const named = [without, only].flatMap((list) => list === undefined ? [] : `${list}`.split(","))
    .filter((name) => name !== "");
  const stranger = named.find((name) => !known.includes(name));
  if (stranger !== undefined) return `There are no faults called "${stranger}": ${known.join(" ")}`;
  if (without !== undefined && only !== undefined) return "Use --without or --only, not both";
  if (without !== undefined) return { without: named };
  return only === undefined ? {} : { without: known.filter((name) => !named.includes(name)) };
}

function wrong(reason: string): Options {
  return { kind: "wrong", reason };
}
