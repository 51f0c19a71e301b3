// The stores that are compared with Deno's own, their aims, and the rounds that measure them.

import { fileURLToPath } from "node:url";
import { CHECKOUT } from "../../tests/support/harness/checkout.ts";
import { InProcessCluster } from "../../tests/support/harness/in_process_cluster.ts";
import { LoadProcess } from "../clients/load_process.ts";
import { settle } from "../compare/cpu_time.ts";
import { startRaftKv } from "../compare/raftkv_system.ts";
import { inTurn, Samples } from "../compare/samples.ts";
import { DENO_KV } from "../compare/setup.ts";
import type { Field, Scale } from "../compare/suite.ts";
import type { Row } from "../compare/table.ts";

const CALLER = fileURLToPath(new URL("./caller.ts", import.meta.url));

type Opener = "RaftKV.open" | "RaftKV.openKv" | "openKv";

interface Load {
  readonly work: string;
  /** The operation, the bytes of a value and the callers. */
  readonly load: string;
  readonly aims: Partial<Record<Opener, number>>;
}

const LOADS: readonly Load[] = [{
  work: "Sets, 1 caller",
  load: "put,100,1",
  aims: { "RaftKV.open": 0.5, "RaftKV.openKv": 0.3 },
}, {
  work: "Sets, 64 callers",
  load: "put,100,64",
  aims: { "RaftKV.open": 1.5, "RaftKV.openKv": 1.2, openKv: 1.3 },
}, {
  work: "Gets, 1 caller",
  load: "get,100,1",
  aims: { "RaftKV.open": 3, "RaftKV.openKv": 2 },
}, {
  work: "Gets, 64 callers",
  load: "get,100,64",
  aims: { "RaftKV.open": 2.5, "RaftKV.openKv": 1.5, openKv: 1.3 },
}, {
  work: "Lists of 1,000 keys",
  load: "list,100,1",
  aims: { "RaftKV.open": 2.5, "RaftKV.openKv": 2 },
}, {
  work: "Gets of 4 KB documents",
  load: "getDocument,4000,1",
  aims: { "RaftKV.open": 1.2, "RaftKV.openKv": 1.2 },
}, {
  work: "Gets of 40 KB documents",
  load: "getDocument,40000,1",
  aims: { "RaftKV.open": 1.2, "RaftKV.openKv": 1.2 },
}, {
  work: "Sets of 4 KB documents, 16 callers",
  load: "putDocument,4000,16",
  aims: { "RaftKV.open": 1.5, "RaftKV.openKv": 1.2 },
}, {
  work: "Sets of 40 KB documents, 16 callers",
  load: "putDocument,40000,16",
  aims: { "RaftKV.open": 0.9, "RaftKV.openKv": 0.6 },
}];

/** The settings of a run. */
export type DenoKvRun = Pick<Scale, "rounds" | "seconds"> & Pick<Field, "onStep">;

/** Compares embedded nodes with Deno's file. Rejects if a call fails. */
export async function embeddedRows(run: DenoKvRun): Promise<Row[]> {
  run.onStep("Opening the embedded nodes");
  await using site = new InProcessCluster();
  await using peer = startCaller("Deno.openKv", site.path("kv.sqlite3"));
  await using plain = startCaller("RaftKV.open", site.path("plain"));
  await using denoKv = startCaller("RaftKV.openKv", site.path("denokv"));
  const own = [["RaftKV.open", plain], ["RaftKV.openKv", denoKv]] as const;
  return await rowsOf({ own, peer, nodes: [plain, denoKv] }, run);
}

/** Compares `openKv` with Deno's own client, at one cluster. Rejects if a call fails. */
export async function remoteRows(run: DenoKvRun): Promise<Row[]> {
  run.onStep("Starting the cluster");
  await using site = new InProcessCluster();
  await using cluster = await startRaftKv({ ...DENO_KV, site });
  const { nodes } = cluster;
  await using peer = startCaller("Deno.openKv", `${(await cluster.leader()).url}/deno/peer`);
  await using client = startCaller("openKv", nodes.map(({ url }) => url).join());
  return await rowsOf({ own: [["openKv", client]], peer, nodes }, run);
}

function startCaller(opener: Opener | "Deno.openKv", place: string): LoadProcess {
  return new LoadProcess([Deno.execPath(), "run", "-qA", CALLER, opener, place], {
    name: opener,
    cwd: CHECKOUT,
    // Deno's client demands a token, although these nodes check none.
    env: opener === "Deno.openKv" ? { DENO_KV_ACCESS_TOKEN: "unused" } : {},
  });
}

/** The processes that take turns. */
interface Comparison {
  readonly own: readonly (readonly [Opener, LoadProcess])[];
  readonly peer: LoadProcess;
  /** The processes that may still write a snapshot after a load. */
  readonly nodes: readonly { readonly pid: number | null }[];
}

async function rowsOf(
  { own, peer, nodes }: Comparison,
  { rounds, seconds, onStep }: DenoKvRun,
): Promise<Row[]> {
  const measurements = own.flatMap(([opener, caller]) =>
    LOADS.map((load) => ({
      ...load,
      opener,
      caller,
      rates: new Samples(),
    }))
  );
  for (let round = 0; round <= rounds; round++) {
    onStep(round === 0 ? "Warming up" : `Round ${round} of ${rounds}`);
    for (const { load } of LOADS) {
      const ofLoad = measurements.filter((each) => each.load === load);
      const callers = [peer, ...ofLoad.map(({ caller }) => caller)];
      const measured = new Map<LoadProcess, number>();
      for (const caller of inTurn(callers, round)) {
        if (round > 0) await settle([{ nodes }]);
        measured.set(caller, await caller.run(`${load},${seconds}`));
      }
      if (round === 0) continue;
      for (const { caller, rates } of ofLoad) {
        rates.add("RaftKV", measured.get(caller)!);
        rates.add("Deno", measured.get(peer)!);
      }
    }
  }
  return measurements.map(({ opener, work, aims: { [opener]: aim }, rates }) => ({
    ...rates.row({ work: `\`${opener}\`: ${work}`, unit: "1/s" }),
    ...aim === undefined ? {} : { aim },
  }));
}
