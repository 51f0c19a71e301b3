// The command line of the benchmark.

import { parseArgs } from "@std/cli/parse-args";
import { existsSync } from "node:fs";
import { readFlags, usageError } from "../../tools/usage_error.ts";
import { parseInteger } from "../../tools/whole_number.ts";
import { EVENT_NAMES, type EventName } from "./outcome.ts";

/** The text of `--help`. */
export const HELP = `A fleet of clients on three nodes as deployed, beside etcd

Usage: deno task bench fleet [--runs N] [--clients go|ts] [--size N] [--system raftkv|etcd]
                             [--events A,B] [--overload-seconds N] [--slow PERCENT] [--bundle FILE]

  --runs N              runs of each fleet and system, each on a new cluster (3)
  --clients go|ts       only etcd's Go client, or only the TypeScript client, which etcd cannot serve
  --size N              clients of a fleet (1000 of Go, 250 of TypeScript)
  --system raftkv|etcd  only one system
  --events A,B          only these events; start always runs, and overload brings capacity with it
  --overload-seconds N  the length of the overload (20)
  --slow PERCENT        hold each node to this share of a core, so that it fails before the generator
  --bundle FILE         the nodes' program, from deno task build bundle (that of the working tree)

Each client has its own connections, a key under a lease of 10 s, and a watch of 20 keys.

  Event     What happens                                   Aim
  start     all clients start in one second                no election
  rest      nothing for 15 s                               no lease lost, no election
  kill      the leader is killed, and restarted after 1 s  no lease lost
  roll      each node is stopped and started in turn       no lease lost
  capacity  another token writes in a closed loop          no lease lost, no election
  overload  it offers twice that rate on 300 connections   the same, and no failed put of a bystander

The capacity is measured after a warm-up of 20 s. A put is served if it succeeds within its 5 s. The
bystander has the fleet's token. A put of it that takes more than a second gets a remark.

After each event all clients must be registered within a minute, or the run ends. A lease is lost if
its client saw it end, or its key is gone. The exit code is 1 if RaftKV missed an aim, or a run failed.

It needs Linux, and: apt-get install etcd-server golang-go golang-etcd-server-dev`;

const TASK = "bench fleet";
const SIZES = { go: 1_000, ts: 250 };

/** One fleet on one system. */
export interface Trial {
  readonly language: "go" | "ts";
  readonly system: "RaftKV" | "etcd";
  /** The number of clients. */
  readonly size: number;
}

/** The runs to make. */
export interface Options {
  readonly runs: number;
  readonly trials: readonly Trial[];
  /** The events of a run, in their order. */
  readonly events: readonly EventName[];
  readonly overloadSeconds: number;
  /** The percentage of a core that a node gets; undefined for no limit. */
  readonly slowPercent: number | undefined;
  /** The path of the nodes' program; undefined for that of the working tree. */
  readonly bundle: string | undefined;
}

/** Reads the arguments. A wrong one ends the process. */
export function parseOptions(args: string[]): Options | "help" {
  const flags = parseArgs(args, {
    boolean: ["help"],
    string: ["runs", "clients", "size", "system", "events", "overload-seconds", "slow", "bundle"],
    unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
  });
  if (flags.help) return "help";
  const numberOf = (name: "runs" | "size" | "overload-seconds" | "slow", base: number) =>
    parseInteger(name, { text: flags[name], base, min: 1 });

  return readFlags(TASK, () => {
    const languages = parseChoice("clients", { text: flags.clients, all: ["go", "ts"] });
    const systems = parseChoice("system", { text: flags.system, all: ["RaftKV", "etcd"] });
    const trials = languages.flatMap((language) =>
      systems.map((system) => ({ language, system, size: numberOf("size", SIZES[language]) }))
    ).filter(({ language, system }) => language === "go" || system === "RaftKV");
    if (trials.length === 0) throw new RangeError("Cannot run TypeScript clients against etcd");

    const slowPercent = flags.slow === undefined ? undefined : numberOf("slow", 100);
    if (slowPercent !== undefined && slowPercent > 100) {
      throw new RangeError(`Cannot use --slow: It must be 100 or less: "${flags.slow}"`);
    }
    if (flags.bundle !== undefined && !existsSync(flags.bundle)) {
      throw new RangeError(`Cannot find the bundle "${flags.bundle}"`);
    }
    return {
      runs: numberOf("runs", 3),
      trials,
      events: parseEvents(flags.events),
      overloadSeconds: numberOf("overload-seconds", 20),
      slowPercent,
      bundle: flags.bundle,
    };
  });
}

function parseEvents(text: string | undefined): EventName[] {
  const wanted = new Set(parseChoice("events", { text, all: EVENT_NAMES })).add("start");
  if (wanted.has("overload")) wanted.add("capacity");
  return EVENT_NAMES.filter((name) => wanted.has(name));
}

/** Returns the names that a flag lists in lower case, or all if it was not given. */
function parseChoice<const Name extends string>(
  flag: string,
  { text, all }: { readonly text: string | undefined; readonly all: readonly Name[] },
): readonly Name[] {
  if (text === undefined) return all;
  const known = all.map((name) => name.toLowerCase());
  const words = text.split(",");
  if (!words.every((word) => known.includes(word))) {
    throw new RangeError(`Cannot use --${flag}: It takes ${known.join(", ")}: "${text}"`);
  }
  return all.filter((name) => words.includes(name.toLowerCase()));
}
