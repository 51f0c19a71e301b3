// The instructions of a put and a get, in two builds: `deno task bench instructions`.

import { parseArgs } from "@std/cli/parse-args";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { writeBundle } from "../tools/bundle/main.ts";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";
import { buildCommit, LAST_RELEASE } from "./compare/baseline.ts";
import { repeat, type RepeatedRequest } from "./compare/h2load.ts";
import { reportStep, requireCommit, requireProgram } from "./compare/task.ts";
import { kvRequestOf } from "./compare/raftkv_system.ts";
import { type Count, countTable, formatCount, isConfirmed } from "./instructions/count_table.ts";
import {
  COUNTED_SETUPS,
  CountedCluster,
  type CountedSetup,
} from "./instructions/counted_cluster.ts";

const TASK = "bench instructions";
const OPERATIONS = ["put", "get"] as const;
const ROUNDS = 8;
const ROUND_REQUESTS = 300;
const WARM_UP_REQUESTS = 1_000;
/** Each operation undoes some optimizations of the other, so they warm up in turns. */
const WARM_UP_TURNS = 2;
/** The Debian package of each program that the count needs. */
const PACKAGES = { valgrind: "valgrind", vgdb: "valgrind", h2load: "nghttp2-client" };

const HELP = `Count the instructions of a put and a get under callgrind, and compare two builds

Usage: deno task ${TASK} [--commit C] [--baseline C | --alone] [--setup NAME] [--rounds N]

  --commit C    the commit to count (the working tree)
  --baseline C  the commit to compare with (${LAST_RELEASE}, the last release)
  --alone       leave the baseline out
  --setup NAME  only one node: single, leader (of three) or follower (of three, one of them down)
  --rounds N    rounds of ${ROUND_REQUESTS} requests, of which the lowest counts (${ROUNDS})

One client calls the leader over HTTP/1.1 with TLS and a token, for a value of 256 bytes. The count
is that of a node's main thread, without the kernel, V8's top tier and full garbage collections.
Run it on an idle machine: the slower a round, the more work of timers it includes. Confirm a gain
with deno task bench check.

It needs Linux and two programs: apt-get install valgrind nghttp2-client`;

const flags = parseArgs(Deno.args, {
  boolean: ["alone", "help"],
  string: ["commit", "baseline", "setup", "rounds"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

interface Build {
  readonly name: string;
  readonly bundle: string;
}

if (flags.help) console.log(HELP);
else await bench();

async function bench(): Promise<void> {
  const rounds = readFlags(
    TASK,
    () => parseInteger("rounds", { text: flags.rounds, base: ROUNDS, min: 1 }),
  );
  const setups = COUNTED_SETUPS.filter(({ name }) => name === (flags.setup ?? name));
  if (setups.length === 0) usageError(TASK, `Cannot find the setup ${flags.setup}`);
  if (flags.alone && flags.baseline !== undefined) {
    usageError(TASK, "Cannot take both --alone and --baseline");
  }
  const baseline = flags.alone ? undefined : flags.baseline ?? LAST_RELEASE;
  for (const [program, name] of Object.entries(PACKAGES)) await requireProgram(program, name);
  for (const commit of [baseline, flags.commit]) {
    if (commit !== undefined) await requireCommit(TASK, commit);
  }
  using directory = new TemporaryDirectory();
  const builds: Build[] = [];
  if (baseline !== undefined) {
    builds.push({ name: `Baseline ${baseline}`, bundle: await bundle(baseline, directory.path) });
  }
  builds.push({
    name: flags.commit ?? "Working tree",
    bundle: await bundle(flags.commit, directory.path),
  });
  const counts: Count[] = [];
  for (const setup of setups) {
    for (const build of builds) counts.push(...await count(setup, { build, rounds }));
  }
  console.log(countTable(counts));
  for (const { build, work } of counts.filter((count) => !isConfirmed(count.rounds))) {
    console.error(`${build}, ${work}: No other round is close to the lowest, so try more --rounds`);
  }
}

/** Bundles a commit, or else the working tree, somewhere under `parent`, and returns the path. */
async function bundle(commit: string | undefined, parent: string): Promise<string> {
  reportStep(`Building ${commit ?? "the working tree"}`);
  const directory = await Deno.makeTempDir({ dir: parent });
  if (commit !== undefined) return await buildCommit(commit, directory);
  await writeBundle(`${directory}/raftkv.js`);
  return `${directory}/raftkv.js`;
}

async function count(
  setup: CountedSetup,
  { build, rounds }: { readonly build: Build; readonly rounds: number },
): Promise<Count[]> {
  const onStep = (what: string) => reportStep(`${build.name}, ${setup.name}: ${what}`);
  onStep("starting");
  await using cluster = await new CountedCluster(setup, build.bundle).launch();
  const { url } = await cluster.leader();
  const token = await cluster.prepare();
  const term = await cluster.term();
  const send = (operation: "put" | "get", count: number) =>
    repeat(url, { request: patient(kvRequestOf({ operation }, token)), count });
  onStep("warming up");
  for (let turn = 0; turn < WARM_UP_TURNS; turn++) {
    for (const operation of OPERATIONS) await send(operation, WARM_UP_REQUESTS);
  }
  const callgrind = await cluster.instrument();
  const figures = { put: [] as number[], get: [] as number[] };
  // In turns, so that one spell of background work cannot spoil all rounds of an operation.
  for (let round = 1; round <= rounds; round++) {
    for (const operation of OPERATIONS) {
      const figure = await callgrind.count(() => send(operation, ROUND_REQUESTS)) / ROUND_REQUESTS;
      onStep(`${operation}, round ${round} of ${rounds}: ${formatCount(figure)}`);
      figures[operation].push(figure);
    }
  }
  if (await cluster.term() !== term) throw new Error("Cannot count: There was an election");
  return OPERATIONS.map((operation) => ({
    work: `${setup.name}, ${operation}`,
    build: build.name,
    rounds: figures[operation],
  }));
}

/** Returns a request with a long timeout: Valgrind takes seconds to translate code that is new to it. */
function patient(request: RepeatedRequest): RepeatedRequest {
  return { ...request, path: `${request.path}?timeout=60000` };
}
