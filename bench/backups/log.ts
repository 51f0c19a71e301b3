// The time of a restore for a log, and for one ten times as long. A node uploads one piece in five
// seconds, so the benchmark cuts the log of a short load into the many pieces of hours.

import { LogPieceWriter } from "@raftkv/storage/log-piece";
import { BucketTarget } from "../../server/backups/bucket_target.ts";
import { type History, listTarget, readHistories } from "../../server/backups/catalog.ts";
import { chainFrom, type ChainPoint, pieceNameOf } from "../../server/backups/log_chain.ts";
import { readPiece } from "../../server/backups/replay.ts";
import { loadNodeConfig } from "../../server/config/config.ts";
import { systemHost } from "../../server/host/system_host.ts";
import { until } from "../../tests/support/harness/until.ts";
import { watchCpu } from "../compare/cpu_time.ts";
import { keyOf, KEYS, VALUE } from "../compare/load.ts";
import { spreadOf } from "../compare/statistics.ts";
import { figure, markdownOf } from "../compare/table.ts";
import { reportStep } from "../compare/task.ts";
import { GROWTH_MAX, SIZE_FACTOR } from "../growth/growth.ts";
import { Site } from "../memory/site.ts";
import { type Outcome, PATIENT, type Stage, uploaded } from "./stage.ts";

const ENTRIES_PER_PIECE = 40;
const WRITERS = 256;
const UPLOADERS = 8;

/** Restores logs of one piece, of `pieces` and of ten times that. The first gives the fixed cost. */
export async function measureLog(
  stage: Stage,
  { pieces, rounds }: { readonly pieces: number; readonly rounds: number },
): Promise<Outcome> {
  const sizes = [1, pieces, SIZE_FACTOR * pieces];
  reportStep("Writing the log");
  const history = await writeLog(stage, sizes.at(-1)! * ENTRIES_PER_PIECE);
  for (const size of sizes) await copyInPieces(history, targetOf(stage, `log-${size}`), size);
  reportStep("Restoring");
  const samples: { ms: number; cpuMs: number }[][] = [];
  while (samples.length < rounds) {
    samples.push(
      await Array.fromAsync(sizes, (size) => timeRestore(stage, `log-${size}`, history)),
    );
  }
  const faults: string[] = [];
  const lines = ([["Restore", "ms"], ["CPU of the node", "cpuMs"]] as const).map(
    ([name, field]) => {
      const [fixed, small, large] = sizes.map((_, at) =>
        spreadOf(samples.map((round) => round[at]![field])).median
      ) as [number, number, number];
      const growth = (large - fixed) / Math.max(0, small - fixed);
      if (growth > GROWTH_MAX) faults.push(`${name}: The time grows ${growth.toFixed(1)}-fold`);
      return [name, "ms", ...[fixed, small, large].map(figure), growth.toFixed(1)];
    },
  );
  const columns = sizes.map((size) => `${size.toLocaleString("en")} piece${size > 1 ? "s" : ""}`);
  return { table: markdownOf(["Time", "Unit", ...columns, "Growth"], lines), faults };
}

async function writeLog(stage: Stage, entries: number): Promise<History> {
  await using site = await new Site({ size: 1, further: stage.settingsOf("log") }).launch();
  const leader = await site.leader();
  await uploaded(leader);
  let count = 0;
  await Promise.all(Array.from({ length: WRITERS }, async () => {
    while (count < entries) await leader.client.put(keyOf(count++ % KEYS), VALUE);
  }));
  await uploaded(leader);
  const { storeId } = await leader.client.status();
  return (await readHistories(await listTarget(targetOf(stage, "log")), storeId!))[0]!;
}

/** Copies the first backup of a history, and `count` small pieces of the log after it. */
async function copyInPieces(history: History, copy: BucketTarget, count: number): Promise<void> {
  const { target, bases: [base] } = history;
  await copy.put(base!.path.replace(target.location, copy.location), target.get(base!.path));
  const pieces = await Array.fromAsync(cut(history, count));
  if (pieces.length < count) throw new Error("The uploaded log has a gap");
  const left = pieces.values();
  await Promise.all(Array.from({ length: UPLOADERS }, async () => {
    for (const { name, bytes } of left) await copy.put(`${copy.location}/log/${name}`, [bytes]);
  }));
}

async function* cut({ target, bases: [base], pieces }: History, count: number) {
  let previous: ChainPoint = base!;
  for (const piece of chainFrom(base!, pieces)) {
    const { entries, ...header } = await readPiece(target, piece);
    const all = [...entries];
    for (let at = 0; at < all.length; at += ENTRIES_PER_PIECE) {
      if (count-- === 0) return;
      const part = all.slice(at, at + ENTRIES_PER_PIECE);
      const writer = new LogPieceWriter(header);
      for (const entry of part) writer.add(entry);
      const [bytes, { index, timeMs }] = [writer.finish(), part.at(-1)!];
      const end = {
        ...piece,
        index,
        timeMs,
        revision: previous.revision + 1,
        sizeBytes: bytes.length,
      };
      yield { name: pieceNameOf(end, { previous, nonce: "00000000" }), bytes };
      previous = end;
    }
  }
}

/** Returns the time and the CPU time from the start of a node to the end of its restore. */
async function timeRestore(stage: Stage, prefix: string, { name }: History) {
  // A value restores only once, so each round names another moment after the end of the log.
  const further = { ...stage.settingsOf(prefix), restore: `${name}@${new Date().toISOString()}` };
  await using site = new Site({ size: 1, further });
  const node = site.nodes[0]!;
  const startMs = performance.now();
  node.start();
  const ranMs = watchCpu(site);
  const findReport = () => node.heard.find(({ report }) => report.event === "restored");
  const { atMs } = await until("the restore", findReport, PATIENT);
  return { ms: atMs - startMs, cpuMs: ranMs() };
}

function targetOf(stage: Stage, prefix: string): BucketTarget {
  const { backups } = loadNodeConfig({ flags: stage.settingsOf(prefix), env: {}, file: null });
  const options = { host: systemHost, signal: new AbortController().signal };
  return new BucketTarget(backups!.bucket!, options);
}
