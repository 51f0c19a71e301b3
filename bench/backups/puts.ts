// Small puts at two clusters, of which one has a bucket. They take short turns. The processes of the
// other cluster are stopped meanwhile, or its uploads would slow down the wrong one.

import { alternate } from "../compare/alternation.ts";
import { anyOf, type CallLoop, connectLoop } from "../compare/call_loop.ts";
import { watchCpu } from "../compare/cpu_time.ts";
import { HttpCaller, httpRequestOf } from "../compare/http_caller.ts";
import { keyOf, KEYS, VALUE } from "../compare/load.ts";
import { spreadOf } from "../compare/statistics.ts";
import { figure, markdownOf } from "../compare/table.ts";
import { reportStep } from "../compare/task.ts";
import type { Member } from "../memory/member.ts";
import { Site } from "../memory/site.ts";
import { failuresOf, type Outcome, type Stage, uploaded } from "./stage.ts";

const RATIO_MIN = 0.9;
const CALLERS = 64;
const ALL_KEYS = Array.from({ length: KEYS }, (_, number) => keyOf(number));

const LOADS: Readonly<Record<string, (leader: Member) => Promise<CallLoop>>> = {
  "64 clients, HTTP": ({ url }) => {
    const requests = ALL_KEYS.map((key) => httpRequestOf({}, key, JSON.stringify(VALUE)));
    const connect = () => HttpCaller.connect({ url, tls: {} });
    return connectLoop({ connect, calls: () => anyOf(requests), clients: CALLERS, inFlight: 1 });
  },
  "64 callers of one client": ({ client }) => {
    const call = (key: string) => client.put(key, VALUE).then(() => new Uint8Array());
    const connect = () => Promise.resolve({ call, [Symbol.dispose]() {} });
    return connectLoop({ connect, calls: () => anyOf(ALL_KEYS), clients: 1, inFlight: CALLERS });
  },
};

/** A cluster, and all processes that work for it. */
interface Side {
  readonly site: Site;
  readonly pids: readonly number[];
}

/** The length of the measurement of each load. `seconds` is the time of one cluster in a round. */
interface Length {
  readonly rounds: number;
  readonly seconds: number;
}

/** Compares the rates, and the CPU time of the nodes. */
export async function measurePuts(stage: Stage, length: Length): Promise<Outcome> {
  await using plain = await new Site({}).launch();
  await using backed = await new Site({ further: stage.settingsOf("puts") }).launch();
  const sides = [plain, backed].map((site) => ({
    site,
    pids: [...site.nodes.map(({ pid }) => pid!), ...site === backed ? [stage.server.pid] : []],
  }));
  const [lines, faults]: [string[][], string[]] = [[], []];
  for (const [name, connect] of Object.entries(LOADS)) {
    reportStep(`Puts, ${name}`);
    using loops = new DisposableStack();
    const connected = await Array.fromAsync(
      sides,
      async (side) => ({ ...side, loop: loops.use(await connect(await side.site.leader())) }),
    );
    const rounds = await runRounds(connected, length);
    const rates = rounds.map((round) => round.map(({ rate }) => rate));
    lines.push(
      [`Puts, ${name}`, "1/s", ...cellsOf(rates)],
      [`CPU: Puts, ${name}`, "µs", ...cellsOf(rounds.map((round) => round.map(({ us }) => us)))],
    );
    const { median } = ratioOf(rates);
    if (median < RATIO_MIN) faults.push(`${name}: The rate falls to ${median.toFixed(2)}`);
  }
  await uploaded(await backed.leader());
  const table = markdownOf(["Load", "Unit", "No bucket", "Bucket", "Ratio (range)"], lines);
  return { table, faults: [...faults, ...failuresOf(backed.nodes)] };
}

/** Returns the rate and the CPU time of a put, for each round and each side. */
async function runRounds(sides: readonly (Side & { loop: CallLoop })[], length: Length) {
  const turns = sides.map((side): Pick<CallLoop, "run"> => ({
    run(extent) {
      for (const other of sides) signal(other, other === side ? "SIGCONT" : "SIGSTOP");
      return side.loop.run(extent);
    },
  }));
  const rounds: { rate: number; us: number }[][] = [];
  try {
    await alternate(turns, length.seconds / 2);
    while (rounds.length < length.rounds) {
      const ranMs = sides.map(({ site }) => watchCpu(site));
      const results = await alternate(turns, length.seconds);
      rounds.push(
        results.map(({ rate, count }, at) => ({ rate, us: 1_000 * ranMs[at]!() / count })),
      );
    }
  } finally {
    for (const side of sides) signal(side, "SIGCONT");
  }
  return rounds;
}

function signal({ pids }: Side, name: Deno.Signal): void {
  for (const pid of pids) Deno.kill(pid, name);
}

function ratioOf(rounds: readonly (readonly number[])[]) {
  return spreadOf(rounds.map(([plain, backed]) => backed! / plain!));
}

function cellsOf(rounds: readonly (readonly number[])[]): string[] {
  const { median, min, max } = ratioOf(rounds);
  const medians = [0, 1].map((at) => figure(spreadOf(rounds.map((round) => round[at]!)).median));
  return [...medians, `${median.toFixed(2)} (${min.toFixed(2)} to ${max.toFixed(2)})`];
}
