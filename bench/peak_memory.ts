// Reads from Linux how much memory a process has had at most.

/** Returns the peak of a process's resident memory. */
export function peakBytesOf(pid: number): number {
  return Number(/VmHWM:\s+(\d+)/.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) * 1_024;
}
