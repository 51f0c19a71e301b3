// Finds out whether a signal was sent to this process alone, or also to the program that it runs.
//
// Deno does not name the sender of a signal. But a terminal, `kill` for a group and systemd signal every
// process of the job. So an idle shell runs beside the program, and reports the signals that it gets.

import { pause } from "../pause.ts";

/**
 * The shell script. It prints the index of each signal that it traps, and a dot for each line of
 * input. It exits when its input ends.
 */
const SIGNAL_TRAP_SCRIPT = `n=0
for name; do trap "printf $n; trapped=1" "\${name#SIG}"; n=$((n + 1)); done
while trapped=; do
  if read -r line; then printf .; elif [ -z "$trapped" ]; then exit; fi
done`;

/** How long to wait for a sender that signals one process after another, as systemd does. */
const GROUP_SIGNAL_WAIT_MS = 50;
/** A parent such as `deno task` gets the group's signal too, and repeats it within this time. */
const REPEATED_SIGNAL_WINDOW_MS = 250;
const SHELL_RESPONSE_MS_MAX = 1_000;

/**
 * An idle shell in this process's group that reports the signals it receives. A signal that reaches
 * it was sent to the whole group. If the shell cannot run, no signal counts as seen.
 */
export class GroupSignalDetector implements AsyncDisposable {
  readonly #seenAtMs = new Map<Deno.Signal, number>();
  /** The probes (input lines) that the shell has not yet acknowledged with a dot, oldest first. */
  readonly #probes: AbortController[] = [];
  readonly #ended = new AbortController();
  #input: WritableStreamDefaultWriter<Uint8Array> | undefined;

  /** @param signals Ten at most, because the shell prints an index as one digit. */
  constructor(signals: readonly Deno.Signal[]) {
    this.#run(signals).catch(() => {}).finally(() => this.#ended.abort());
  }

  /** Whether the shell also gets a signal that this process has just received. */
  async sees(signal: Deno.Signal): Promise<boolean> {
    const sinceMs = performance.now() - REPEATED_SIGNAL_WINDOW_MS;
    await this.settle();
    return (this.#seenAtMs.get(signal) ?? -Infinity) >= sinceMs;
  }

  /** Waits until the shell has reported the signals that are on their way. */
  async settle(): Promise<void> {
    await pause(GROUP_SIGNAL_WAIT_MS, this.#ended.signal);
    if (this.#ended.signal.aborted) return;
    // The shell runs its traps before it responds, however busy the machine is.
    const probe = new AbortController();
    this.#probes.push(probe);
    this.#input?.write(new TextEncoder().encode("\n")).catch(() => {});
    await pause(SHELL_RESPONSE_MS_MAX, AbortSignal.any([probe.signal, this.#ended.signal]));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#input?.close().catch(() => {});
    await pause(SHELL_RESPONSE_MS_MAX, this.#ended.signal);
  }

  async #run(signals: readonly Deno.Signal[]): Promise<void> {
    if (Deno.permissions.querySync({ name: "run" }).state !== "granted") return;
    // The shell's command line must not contain "raftkv". Otherwise `pkill -f raftkv` would reach
    // it, and look like a signal for the whole group.
    const shell = new Deno.Command("/bin/sh", {
      args: ["-c", SIGNAL_TRAP_SCRIPT, "signal-witness", ...signals],
      clearEnv: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
    }).spawn();
    this.#input = shell.stdin.getWriter();
    for await (const text of shell.stdout.pipeThrough(new TextDecoderStream())) {
      for (const mark of text) {
        if (mark === ".") this.#probes.shift()?.abort();
        else this.#seenAtMs.set(signals[Number(mark)]!, performance.now());
      }
    }
    await shell.status;
  }
}
