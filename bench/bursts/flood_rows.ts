// The rows of floods: what a client with a token notices of each.

import { fileURLToPath } from "node:url";
import { Program } from "../../tests/support/harness/program.ts";
import { HttpClient } from "../compare/http_client.ts";
import { openLoop } from "../compare/open_loop.ts";
import { holdsWithin, interruptible, pause } from "../fleet/interruption.ts";
import { runningMsOf } from "../fleet/linux.ts";
import { StoreReader } from "../fleet/store_reader.ts";
import type { FloodCounts, FloodSettings } from "./flood_program.ts";
import { FLOODS } from "./floods.ts";
import type { Row, RowResult } from "./row.ts";
import type { Conditions, Stage } from "./stage.ts";

const PROGRAM = fileURLToPath(new URL("./flood_program.ts", import.meta.url));
const SECURE: Conditions = { roundTripMs: 0, syncMs: 0, isSecure: true };
const CONNECTIONS = [4, 200];
const PROBE = { rate: 20, seconds: 3 };
const TIMEOUT_MS = 5_000;
const CONNECT_SECONDS_MAX = 20;
const CALM = { sampleMs: 100, samplesMax: 30 };

/** All floods. */
export const FLOOD_ROWS: readonly Row[] = Object.keys(FLOODS).flatMap((name) =>
  CONNECTIONS.map((connections) => ({
    name: `flood ${name} x${connections}`,
    conditions: SECURE,
    run: (stage: Stage) => runFlood(stage, { name, connections }),
  }))
);

async function runFlood(
  { system, site }: Stage,
  shape: Pick<FloodSettings, "name" | "connections">,
): Promise<RowResult> {
  const leader = await system.leader();
  const { url } = leader;
  const ca = site.read("ca.crt");
  // The followers know of every election, and answer however busy the leader is.
  const endpoints = system.nodes.filter((node) => node !== leader).map((node) => node.url);
  using reader = new StoreReader({ endpoints, ca, token: site.root });
  using client = new HttpClient(ca, { timeoutMs: TIMEOUT_MS });
  client.token = system.token;
  const { lease } = JSON.parse(await client.call(`${url}/v1/leases`, "POST", { ttl: 60 }));
  const put = async (value: number) =>
    void await client.call(`${url}/v1/kv/probe`, "PUT", { value });
  const renew = async () => void await client.call(`${url}/v1/leases/${lease}/keepalive`, "POST");
  const term = await reader.term();

  const settings: FloodSettings = { ...shape, port: new URL(url).port, ca, seconds: PROBE.seconds };
  await using flood = new Program(Deno.execPath(), [
    "run",
    "-qA",
    PROGRAM,
    JSON.stringify(settings),
  ]);
  await holdsWithin(CONNECT_SECONDS_MAX, () => flood.stdout !== "" || flood.hasEnded);
  if (flood.stdout === "") throw new Error(`Cannot connect a flood: ${flood.stderr}`);
  const [puts, renewals, { code }] = await interruptible(
    Promise.all([openLoop(put, PROBE), openLoop(renew, PROBE), flood.ended]),
  );
  if (code !== 0) throw new Error(`Cannot use a flood: ${flood.stderr}`);
  const isCalm = await becomesCalm(leader.pid!);
  const elections = await reader.term() - term;
  if (!isCalm) {
    // The rest of this flood must not count in the next row.
    await leader.kill();
    await leader.start();
    await system.leader();
  }

  const figures = [
    `put median ${puts.p50Ms.toFixed(0)} max ${puts.maxMs.toFixed(0)} ms`,
    `renewal max ${renewals.maxMs.toFixed(0)} ms`,
    `elections ${elections}`,
    describe(JSON.parse(flood.stdout.split("\n")[1]!)),
    ...isCalm ? [] : ["no calm afterwards"],
  ];
  const faults = [
    ...puts.failed > 0 ? [`${puts.failed} puts failed`] : [],
    ...renewals.failed > 0 ? [`${renewals.failed} renewals failed`] : [],
    ...elections > 0 ? ["the term has changed"] : [],
  ];
  return { figures: figures.join(", "), faults };
}

/** Whether a node soon takes less than a third of a core. It first reads what the kernel has buffered. */
async function becomesCalm(pid: number): Promise<boolean> {
  for (let sample = 0; sample < CALM.samplesMax; sample++) {
    const beforeMs = runningMsOf(pid) ?? NaN;
    await pause(CALM.sampleMs / 1_000);
    if ((runningMsOf(pid) ?? NaN) - beforeMs < CALM.sampleMs / 3) return true;
  }
  return false;
}

function describe({ connections, sentBytes, receivedBytes }: FloodCounts): string {
  const [sent, received] = [sentBytes, receivedBytes].map((bytes) => (bytes / 1e6).toFixed(1));
  return `${connections} connects, ${sent} MB out, ${received} back`;
}
