// Who uses the machine during an event, and whether the generators or the nodes are the limit.

import { busyMsOf, machineTicks, runningMsOf } from "./linux.ts";
import type { Figures } from "./outcome.ts";

/** The use of the machine in a short time. */
export interface Sample {
  readonly ms: number;
  readonly nodeCores: number;
  readonly generatorCores: number;
  /** The share of the time in which the busiest main thread of a generator ran or waited for a core. */
  readonly generatorBusyShare: number;
  readonly idleShare: number;
}

/** Functions that return the ids of the present processes. */
export interface Processes {
  readonly nodes: () => readonly number[];
  readonly generators: () => readonly number[];
}

const SAMPLE_EVERY_MS = 500;
const BUSY_SHARE_MIN = 0.9;
const IDLE_SHARE_MAX = 0.05;
/** A shorter shortage costs no lease. */
const LIMITED_SECONDS_MIN = 2;

/** Takes samples, since processes start and end during an event. */
export class UsageMeter implements Disposable {
  readonly #processes: Processes;
  readonly #running = new Growth(runningMsOf);
  readonly #busy = new Growth(busyMsOf);
  readonly #timer = setInterval(() => this.#sample(), SAMPLE_EVERY_MS);
  #samples: Sample[] = [];
  #sampledMs = performance.now();
  #ticks = machineTicks();

  constructor(processes: Processes) {
    this.#processes = processes;
  }

  /** Returns the samples since the last call. */
  take(): Sample[] {
    this.#sample();
    const samples = this.#samples;
    this.#samples = [];
    return samples;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const [nowMs, ticks] = [performance.now(), machineTicks()];
    if (ticks.total === this.#ticks.total) return;
    const ms = nowMs - this.#sampledMs;
    const generators = this.#processes.generators();
    const coresOf = (pids: readonly number[]) =>
      sumOf(pids.map((pid) => this.#running.of(pid))) / ms;
    this.#samples.push({
      ms,
      nodeCores: coresOf(this.#processes.nodes()),
      generatorCores: coresOf(generators),
      generatorBusyShare: Math.max(...generators.map((pid) => this.#busy.of(pid))) / ms,
      idleShare: (ticks.idle - this.#ticks.idle) / (ticks.total - this.#ticks.total),
    });
    this.#sampledMs = nowMs;
    this.#ticks = ticks;
  }
}

/** Returns the means of some samples. */
export function usageOf(samples: readonly Sample[]): Figures {
  const totalMs = sumOf(samples.map(({ ms }) => ms));
  const meanOf = (field: keyof Sample) =>
    sumOf(samples.map((sample) => sample[field] * sample.ms)) / totalMs;
  return {
    nodeCores: meanOf("nodeCores"),
    generatorCores: meanOf("generatorCores"),
    // Linux adds a wait to its count only when it is over.
    generatorBusyPercent: 100 * Math.min(1, meanOf("generatorBusyShare")),
    idlePercent: 100 * meanOf("idleShare"),
  };
}

/** Returns a remark if the generators were the limit for a while. */
export function limitRemarksOf(samples: readonly Sample[]): string[] {
  const limited = samples.filter(({ generatorBusyShare, idleShare, generatorCores, nodeCores }) =>
    generatorBusyShare >= BUSY_SHARE_MIN ||
    (idleShare <= IDLE_SHARE_MAX && generatorCores > nodeCores)
  );
  if (secondsOf(limited) < LIMITED_SECONDS_MIN) return [];
  const time = `${secondsOf(limited).toFixed(0)} of ${secondsOf(samples).toFixed(0)} s`;
  return [
    `The generator, not the nodes, was the limit for ${time}: it never rested, or took more of ` +
    "a full machine than they did. Fewer clients on slower nodes avoid that (--size, --slow).",
  ];
}

function secondsOf(samples: readonly Sample[]): number {
  return sumOf(samples.map(({ ms }) => ms)) / 1_000;
}

/** Follows a counter that each process has. */
class Growth {
  readonly #read: (pid: number) => number | null;
  readonly #last = new Map<number, number>();

  constructor(read: (pid: number) => number | null) {
    this.#read = read;
  }

  /** Returns its growth since the last call, or since the start of the process. */
  of(pid: number): number {
    const last = this.#last.get(pid) ?? 0;
    const count = this.#read(pid) ?? last;
    this.#last.set(pid, count);
    return count - last;
  }
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}
