/**
 * The other client: a process that sends small writes to each node, and measures their waits.
 *
 * @module
 */

import { fork } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";

/** The writes during one load. */
export interface Waits {
  readonly count: number;
  readonly medianMs: number;
  readonly longestMs: number;
  readonly failures: number;
}

/** Starts and controls the process. */
export class Writer implements AsyncDisposable {
  readonly #child;

  constructor(urls: readonly string[], token: string) {
    this.#child = fork(import.meta.filename!, [token, ...urls]);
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

async function measure([token = "", ...urls]: readonly string[]): Promise<Waits> {
  await Promise.allSettled(urls.map((url) => put(url, token)));
  let [isOver, failures] = [false, 0];
  const waits: number[] = [];
  process.once("message", () => isOver = true);
  process.send!("begun");
  await Promise.all(urls.map(async (url) => {
    while (!isOver) {
      const startMs = performance.now();
      if (!await put(url, token).catch(() => false)) failures++;
      waits.push(performance.now() - startMs);
      await delay(PAUSE_MS);
    }
  }));
  const count = waits.sort((a, b) => a - b).length;
  return { count, medianMs: waits[count >> 1]!, longestMs: waits.at(-1)!, failures };
}

if (import.meta.main) {
  process.on("disconnect", () => Deno.exit());
  process.on("message", async (order) => {
    if (order === "begin") process.send!(await measure(Deno.args));
  });
}
