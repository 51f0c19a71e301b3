// Reads from Linux's scheduler how long threads ran, and how long they waited for a core.

/** The times of the main threads of some processes. Each is the largest of any thread. */
export interface ThreadTimes {
  /** The time on a core. */
  readonly runningMs: number;
  /** The time for which a thread could have run, but had no core. */
  readonly queuedMs: number;
}

/** Returns a function that returns the times since this call. They are NaN on other systems. */
export function watchThreads(pids: readonly number[]): () => ThreadTimes {
  const before = pids.map(timesOf);
  return () => {
    const after = pids.map(timesOf);
    const most = (field: keyof ThreadTimes) =>
      Math.max(...after.map((times, at) => times[field] - before[at]![field]));
    return { runningMs: most("runningMs"), queuedMs: most("queuedMs") };
  };
}

function timesOf(pid: number): ThreadTimes {
  const text = Deno.build.os === "linux" ? Deno.readTextFileSync(`/proc/${pid}/schedstat`) : "";
  const [runningNs = "", queuedNs = ""] = text.split(" ");
  return { runningMs: parseInt(runningNs) / 1e6, queuedMs: parseInt(queuedNs) / 1e6 };
}
