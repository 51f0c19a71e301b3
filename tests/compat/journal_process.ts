// Runs `journal_program.ts` with the packages of an earlier release.

import { assertEquals } from "@std/assert";
import type { OpenOptions } from "@raftkv/embed";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import type { JournalCommand, Receipt } from "./journal.ts";

const PROGRAM = new URL("./journal_program.ts", import.meta.url);
const MACHINE = new URL("./journal.ts", import.meta.url);

/** Copies the program into an unpacked release, where its imports mean that release's packages. */
export async function installJournal(release: string): Promise<void> {
  await Deno.copyFile(PROGRAM, `${release}/journal_program.ts`);
  await Deno.copyFile(MACHINE, `${release}/journal.ts`);
}

/** A member in a process. */
export class JournalProcess extends Program {
  /** @param release The directory that {@linkcode installJournal} has prepared. */
  constructor(
    release: string,
    { versions, ...options }: OpenOptions & { readonly versions: readonly number[] },
  ) {
    const args = [versions, options].map((each) => JSON.stringify(each));
    const command = ["run", "--quiet", "--allow-all", "journal_program.ts", ...args];
    super(Deno.execPath(), command, { cwd: release });
  }

  /** Resolves when this member has applied a command: to its receipt, or to null if it was refused. */
  async propose(command: JournalCommand): Promise<Receipt | null> {
    const start = this.stdout.length;
    const hasReplied = () => this.stdout.includes("\n", start);
    await this.write(`${JSON.stringify(command)}\n`);
    await until(`the result of "${command.name}"`, () => hasReplied() || this.hasEnded);
    if (!hasReplied()) throw new Error(this.stderr);
    return JSON.parse(this.stdout.slice(start));
  }

  /** Stops the member cleanly, and checks that it has reported no error. */
  async stop(): Promise<void> {
    await this.input("");
    const { code } = await this.ended;
    assertEquals([code, this.stderr], [0, ""]);
  }
}
