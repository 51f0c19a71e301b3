// Stops a program and its steps if this process is killed while it holds their lock.
//
// An idle shell waits for the end of a pipe from this process. It is a shell, and not this program
// again, because it costs almost no memory, and a lack of memory is the usual reason for the kill.

import { ownProcessStat, processStat } from "../process_table.ts";
import { USER_SWITCHERS } from "./descendants.ts";
import { sendSignal } from "./spawn.ts";

/**
 * The shell script. It finds steps by the rules of `DescendantFinder`, and signals them as
 * `ChildProcessTree` does after the loss of the lock: all at once, and later those that are left
 * behind. It scans the oldest process first, so a script gets its signal before its current step.
 */
const GUARD_SCRIPT = `trap '' HUP INT QUIT TERM USR1 USR2 ALRM
read -r program since
read -r end
[ -n "$SESSION" ] || { kill "$program"; exit; }
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }
processes() {
  for file in /proc/[0-9]*/stat; do
    read -r line < "$file" || continue
    name=\${line#*"("}
    set -- \${line##*") "}
    [ "\${20}" -ge "\${since:-0}" ] &&
      printf '%s\\n' "\${20} \${line%% *} $1 $2 $4 \${name%")"*}"
  done | sort -k1,1n -k2,2n
}
is_step() {
  has "$opened" "$session" && return
  has "$SESSION $program" "$session" || return
  has "$known" "$pid@$start" || has "$steps" "$parent" || grep -qF "$MARK=" "/proc/$pid/environ"
}
known=$program@$since is_first=1
while :; do
  steps= found= occupied=
  while read -r start pid state parent session name; do
    [ "$session" = "$pid" ] && has "$switchers" "$parent" && opened="$opened $session"
    [ -n "$pid" ] && [ "$state" != Z ] && is_step || continue
    has "$opened" "$session" && occupied="$occupied $session"
    [ -n "$is_first" ] && has "$SWITCHERS" "$name" && switchers="$switchers $pid"
    if ! has "$signalled" "$pid@$start" && { [ -n "$is_first" ] || ! has "$steps" "$parent"; }; then
      kill "$pid"
      signalled="$signalled $pid@$start"
    fi
    [ "$state" != T ] || kill -CONT "$pid"
    steps="$steps $pid" found="$found $pid@$start"
  done <<END
$(processes)
END
  [ -n "$steps" ] && sleep 1 || exit
  known=$found opened=$occupied switchers= is_first=
done`;

/**
 * Sends SIGTERM to a program and its steps if this process ends before the guard is disposed. Where
 * `/proc` cannot be read, only the program gets it. If the shell cannot run, nothing does.
 */
export class StepGuard implements AsyncDisposable {
  readonly #shell: Deno.ChildProcess | null;
  readonly #input: WritableStreamDefaultWriter<Uint8Array> | undefined;

  /** @param mark The name of the environment variable that only the program will get. */
  constructor(mark: string) {
    this.#shell = spawnShellOrNull(mark);
    this.#input = this.#shell?.stdin.getWriter();
  }

  /** Names the program, which must have been started in this turn of the event loop. */
  watch({ pid }: Deno.ChildProcess): void {
    const line = `${pid} ${processStat(pid)?.startTicks ?? ""}\n`;
    this.#input?.write(new TextEncoder().encode(line)).catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#shell === null) return;
    // The shell must be gone before its input ends.
    sendSignal(this.#shell, "SIGKILL");
    await this.#shell.status;
    await this.#input?.close().catch(() => {});
  }
}

function spawnShellOrNull(mark: string): Deno.ChildProcess | null {
  if (Deno.permissions.querySync({ name: "run" }).state !== "granted") return null;
  const own = ownProcessStat();
  const path = own === null ? undefined : Deno.env.get("PATH");
  try {
    // The shell has its own session, and no "raftkv" in its command line, so that it survives a
    // SIGKILL for the process group or for that name.
    return new Deno.Command("/bin/sh", {
      args: ["-c", 'eval "$SCRIPT"', "step-guard"],
      clearEnv: true,
      env: {
        SCRIPT: GUARD_SCRIPT,
        MARK: mark,
        SESSION: `${own?.session ?? ""}`,
        SWITCHERS: USER_SWITCHERS.join(" "),
        ...path === undefined ? {} : { PATH: path },
      },
      cwd: "/",
      detached: true,
      stdin: "piped",
      stdout: "null",
      stderr: "null",
    }).spawn();
  } catch {
    return null;
  }
}
