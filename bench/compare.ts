/**
 * RaftKV, etcd and Redis side by side, on this machine, in one run: `deno task bench`.
 *
 * @module
 */
import { parseArgs } from "@std/cli/parse-args";
import { chartOf } from "./compare/chart.ts";
import { startEtcd } from "./compare/etcd_system.ts";
import { startRaftKv } from "./compare/raftkv_system.ts";
import { startRedis } from "./compare/redis_system.ts";
import { measure, type Scale } from "./compare/suite.ts";
import { type Row, tableOf } from "./compare/table.ts";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";

const HELP = `RaftKV, etcd and Redis side by side: three processes each, on this machine, in one run

Usage: deno task bench compare [--short] [--alone] [--outages] [--rounds N] [--seconds N]
                               [--kills N] [--memory N] [--keys N] [--out DIR]

  --short      one round of a second, two kills, no large store: to see that it works
  --alone      leave etcd and Redis out
  --outages    nothing but leaders that are killed or hand over
  --rounds N   rounds of each load, the systems in turn (5)
  --seconds N  seconds of each load (5)
  --kills N    leaders to kill (20)
  --memory N   seconds of writes before memory is measured, 0 to leave it out (180)
  --keys N     keys of the large store, 0 for none (1000000)
  --out DIR    where result.json and result.svg are written (not written if not given)

It needs wrk, and leaves out what is not installed:
apt-get install wrk etcd-server nghttp2-client redis-server`;

const TASK = "bench compare";

const FULL: Scale = { rounds: 5, seconds: 5, kills: 20, memory: 180, keys: 1_000_000 };
const SHORT: Scale = { rounds: 1, seconds: 1, kills: 2, memory: 1, keys: 0 };

/** The other systems, each with the programs that it and its load take. */
const OTHERS = [
  { start: startEtcd, programs: ["etcd", "h2load"] },
  { start: startRedis, programs: ["redis-server"] },
];

const flags = parseArgs(Deno.args, {
  boolean: ["short", "alone", "outages", "help"],
  string: ["rounds", "seconds", "kills", "memory", "keys", "out"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) console.log(HELP);
else Deno.exit(await bench());

async function bench(): Promise<number> {
  const scale = readFlags(TASK, () => scaleOf(flags.short ? SHORT : FULL));
  if (await versionOf("wrk") === null) {
    console.error("Cannot run the bench: wrk is not installed (apt-get install wrk)");
    return 1;
  }
  const starts = [startRaftKv];
  const versions: Record<string, string> = {};
  for (const { start, programs } of flags.alone ? [] : OTHERS) {
    const found = await Promise.all(programs.map(versionOf));
    const [name = "", version] = [programs[0], found[0]];
    const missing = programs.filter((_, at) => found[at] === null);
    if (missing.length > 0) console.error(`Without ${name}: ${missing.join(", ")} not installed`);
    else {
      starts.push(start);
      versions[name] = version ?? "";
    }
  }
  const onStep = (what: string) =>
    console.error(`${new Date().toISOString().slice(11, 19)} ${what}`);
  const rows: Row[] = [];
  try {
    for await (const row of measure({ starts, scale, onlyOutages: flags.outages, onStep })) {
      rows.push(row);
    }
  } finally {
    // Keeps the rows measured so far if a later step fails: they take half an hour.
    console.log(tableOf(rows));
    if (flags.out !== undefined) await write(flags.out, { rows, versions, scale });
  }
  return 0;
}

/** Returns the version that a program reports, or null if it is not installed. */
async function versionOf(program: string): Promise<string | null> {
  try {
    const { stdout } = await new Deno.Command(program, { args: ["--version"] }).output();
    return /\d+(\.\d+)+/.exec(new TextDecoder().decode(stdout))?.[0] ?? "unknown";
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}

function scaleOf(base: Scale): Scale {
  const numberOf = (name: keyof Scale, min: number) =>
    parseInteger(name, { text: flags[name], base: base[name], min });
  return {
    rounds: numberOf("rounds", 1),
    seconds: numberOf("seconds", 1),
    kills: numberOf("kills", 1),
    memory: numberOf("memory", 0),
    keys: numberOf("keys", 0),
  };
}

async function write(
  directory: string,
  { rows, versions, scale }: {
    readonly rows: readonly Row[];
    readonly versions: Readonly<Record<string, string>>;
    readonly scale: Scale;
  },
): Promise<void> {
  await Deno.mkdir(directory, { recursive: true });
  const about = {
    date: new Date().toISOString(),
    versions: { deno: Deno.version.deno, ...versions },
    cores: navigator.hardwareConcurrency,
    system: Deno.osRelease(),
    scale,
  };
  await Deno.writeTextFile(
    `${directory}/result.json`,
    JSON.stringify({ about, rows }, null, 2) + "\n",
  );
  await Deno.writeTextFile(
    `${directory}/result.svg`,
    chartOf(rows, "RaftKV by etcd; 1/s: more is better; ms, MiB: less is"),
  );
}
