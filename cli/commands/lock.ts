// `raftkv lock`: runs a program while holding a lock.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { printable } from "../terminal/printable.ts";
import { LOCK_AND_ELECT_FLAGS, runWhileHolding } from "../run_while_holding.ts";

/** Holds a lock for as long as a program runs. */
export const lockCommand: Command = defineCommand({
  name: "lock",
  summary: "Run a program while holding a lock",
  usage: "NAME [-- PROGRAM ARGUMENTS]",
  arity: [1, Infinity],
  flags: LOCK_AND_ELECT_FLAGS,
  details: [
    "Waits for the lock, runs PROGRAM and releases the lock. The exit code is that of PROGRAM. " +
    "Without PROGRAM, the lock is held until Ctrl-C.",
    "The lock is lost if its key is deleted or overwritten, or if the cluster cannot be " +
    "reached for longer than --ttl. PROGRAM then gets SIGTERM, and the exit code is 1. It is 3 " +
    "if PROGRAM succeeds and the cluster does not confirm the release.",
    "Ctrl-C, SIGTERM and SIGHUP stop PROGRAM with SIGTERM. If it is stopped, fails or is killed, " +
    "the processes that it leaves behind get SIGTERM, and the lock is released after they have " +
    "ended. If the lock is lost or raftkv is killed, all of them get SIGTERM at once. This needs " +
    "Linux and --allow-all; otherwise only PROGRAM is stopped.",
    "Some processes can keep running without the lock: any after Ctrl-Z, a daemon that has " +
    "called setsid, a process under env -i or sudo whose parent has died, and the background " +
    "processes of a PROGRAM that exits with 0.",
    "If no node responds within --timeout at the start, the command fails. After that it waits " +
    "through outages of the cluster, for as long as --wait allows.",
    "PROGRAM finds the fencing token in RAFTKV_FENCING_TOKEN: a number that is greater for " +
    "each new holder. Systems that PROGRAM writes to should reject a smaller token than they " +
    "have seen, because a program that was paused may not know yet that it lost the lock. " +
    "RAFTKV_KEY is the key of the lock; its create revision is the token. RAFTKV_TOKEN " +
    "has the fencing token, too; an access token moves to RAFTKV_ACCESS_TOKEN.",
  ],
  examples: [
    {
      line: "raftkv lock nightly -- ./backup.sh --all",
      meaning: "Run on one host at a time",
    },
    {
      line: "raftkv lock nightly --wait 1s -- ./backup.sh",
      meaning: "Skip it if the lock is held",
    },
  ],
  // Without a program, the output is the only sign that the lock is held, so the command ends if
  // nobody reads it.
  job: ({ positionals }) => positionals.length > 1 ? "change" : "print",
  run: lock,
});

function lock(
  invocation: Invocation<never, "ttl" | "wait">,
  name: string,
  ...program: string[]
): Promise<number> {
  return runWhileHolding(invocation, {
    claim: (client, options) =>
      client.lock(name, { ...options, holder: invocation.context.describeProcess() }),
    program,
    what: `lock ${printable(name)}`,
    held: `lock ${printable(name)} is held`,
  });
}
