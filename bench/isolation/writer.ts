// The other client: a process that sends small writes to each node, and measures their waits.

import { fork } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { type ThreadTimes, watchThreads } from "./thread_times.ts";

/** The writes during one load. */
export interface Waits {
  readonly count: number;
  readonly medianMs: number;
  readonly longestMs: number;
  /** The times of the nodes' main threads during the longest wait. */
  readonly threads: ThreadTimes;
  readonly failures: number;
}

/** The nodes to write to. */
export interface Targets {
  readonly urls: readonly string[];
  readonly pids: readonly number[];
  readonly token: string;
}

/** Starts and controls the process. */
export class Writer implements AsyncDisposable {
  readonly #child;

  constructor(targets: Targets) {
    this.#child = fork(import.meta.filename!, [JSON.stringify(targets)]);
  }

  /** Resolves when the writes have begun. */
  async begin(): Promise<void> {
    await this.#ask("begin");
  }

  /** Ends the writes, and waits for those under way. */
  end(): Promise<Waits> {
    return this.#ask("end");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.kill()) await once(this.#child, "exit");
  }

  async #ask(order: "begin" | "end") {
    this.#child.send(order);
    return (await once(this.#child, "message"))[0];
  }
}

/** The pause between two writes to a node, which leaves the processors to the load. */
const PAUSE_MS = 5;

async function put(url: string, token: string): Promise<boolean> {
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(`${url}/v1/kv/~other`, {
    method: "PUT",
    headers,
    body: '{"value":1}',
  });
  await response.bytes();
  return response.ok;
}

async function measure({ urls, pids, token }: Targets): Promise<Waits> {
  await Promise.allSettled(urls.map((url) => put(url, token)));
  let [isOver, failures] = [false, 0];
  const waits: { ms: number; threads: ThreadTimes }[] = [];
  process.once("message", () => isOver = true);
  process.send!("begun");
  await Promise.all(urls.map(async (url) => {
    while (!isOver) {
      const threadTimes = watchThreads(pids);
      const startMs = performance.now();
      if (!await put(url, token).catch(() => false)) failures++;
      waits.push({ ms: performance.now() - startMs, threads: threadTimes() });
      await delay(PAUSE_MS);
    }
  }));
  const count = waits.sort((a, b) => a.ms - b.ms).length;
  const { ms: longestMs, threads } = waits.at(-1)!;
  return { count, medianMs: waits[count >> 1]!.ms, longestMs, threads, failures };
}

if (import.meta.main) {
  process.on("disconnect", () => Deno.exit());
  process.on("message", async (order) => {
    if (order === "begin") process.send!(await measure(JSON.parse(Deno.args[0]!)));
  });
}
