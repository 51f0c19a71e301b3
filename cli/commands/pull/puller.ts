// Brings one revision to a folder, reports it, and runs the command.

import type { Invocation } from "../../command.ts";
import { CommandFailure, reasonOf } from "../../failures.ts";
import { checkDeletions } from "../../parse/deletion_flags.ts";
import { namesOf } from "../../terminal/names.ts";
import { printable, printableKey } from "../../terminal/printable.ts";
import { isQuotedJson, type Wanted } from "./file_content.ts";
import { OwnFiles } from "./own_files.ts";
import { planPull, type PullPlan, type Target } from "./plan.ts";
import { writePlan } from "./write.ts";

/** The choices of a command line. */
export interface PullGoal extends Omit<Target, "ignoresCase"> {
  readonly prefix: string;
  readonly deletionsMax: number;
  /** The command with its arguments; empty if there is none. */
  readonly command: readonly string[];
}

/** The keys of the prefix at one revision. */
export interface Snapshot {
  readonly revision: number;
  readonly keys: readonly Wanted[];
}

/** The pulls of one command line. */
export class Puller {
  readonly #invocation: Invocation;
  readonly #goal: PullGoal;
  readonly #signal: AbortSignal;
  readonly #own: OwnFiles;
  /** The notes of the last pull, which the next one does not repeat. */
  #notes = new Set<string>();
  #isFirst = true;

  constructor(invocation: Invocation, { goal, signal }: { goal: PullGoal; signal: AbortSignal }) {
    this.#invocation = invocation;
    this.#goal = goal;
    this.#signal = signal;
    this.#own = new OwnFiles(goal);
  }

  /**
   * Changes the files, and runs the command if it is due. Returns the number of skipped keys.
   *
   * @throws {CommandFailure} if the files cannot or may not change, or the command fails
   */
  async pull({ revision, keys }: Snapshot): Promise<number> {
    const { folder, command, deletionsMax } = this.#goal;
    const plan = this.#plan(keys);
    await this.#warn(plan, keys);
    if (plan.fileCount === 0 && this.#goal.mayDelete) {
      const message = `Cannot use --delete: ${namesOf([this.#goal.prefix])} has no keys to write`;
      throw new CommandFailure(`${message}; nothing was changed`, { code: "empty_source" });
    }
    checkDeletions(plan.deletions.length, { deletionsMax, unit: "file" });
    const hasChanges = plan.writes.length + plan.deletions.length > 0;
    if (hasChanges) {
      const hasCommand = command.length > 0;
      await writePlan(plan, { folder, own: this.#own, hasCommand, signal: this.#signal });
      // No later failure may claim that nothing was applied.
      await this.#invocation.output.track(Promise.resolve());
    }
    const isNews = hasChanges || this.#isFirst;
    this.#isFirst = false;
    try {
      if (isNews) await this.#report(plan, revision);
    } finally {
      await this.#reload();
    }
    return plan.skipped.length;
  }

  #plan(keys: readonly Wanted[]): PullPlan {
    const { folder } = this.#goal;
    try {
      Deno.mkdirSync(folder, { recursive: true });
      const plan = planPull(keys, { ...this.#goal, ignoresCase: () => this.#own.ignoresCase() });
      for (const name of this.#isFirst ? plan.folders : []) this.#own.sweep(name);
      return plan;
    } catch (error) {
      const message = printable(`Cannot use the folder "${folder}": ${reasonOf(error)}`);
      throw new CommandFailure(`${message}; nothing was changed`, { code: "file_not_readable" });
    }
  }

  async #warn({ skipped, writes }: PullPlan, keys: readonly Wanted[]): Promise<void> {
    const { prefix, mayDelete } = this.#goal;
    const keysOf = (some: readonly { name: string }[]) =>
      namesOf(some.map(({ name }) => prefix + name));
    const quoted = writes.filter(isQuotedJson);
    const notes = [
      ...Array.from(
        Map.groupBy(skipped, ({ reason }) => reason),
        ([reason, some]) => `skipped, because ${reason}: ${keysOf(some)}`,
      ),
      quoted.length > 0 &&
      `a .json file gets a text in quotes; store JSON with --value-json: ${keysOf(quoted)}`,
      keys.length === 0 && !mayDelete && `${namesOf([prefix])} has no keys`,
    ].filter((note) => note !== false);
    for (const note of notes) if (!this.#notes.has(note)) await this.#invocation.output.note(note);
    this.#notes = new Set(notes);
  }

  #report({ writes, deletions, skipped }: PullPlan, revision: number): Promise<void> {
    const written = writes.map(({ name }) => name);
    return this.#invocation.output.result({
      json: { revision, written, deleted: deletions, skipped },
      text: [
        ...written.map((name) => `+ ${printableKey(name)}`),
        ...deletions.map((name) => `- ${printableKey(name)}`),
        `${
          printable(this.#goal.folder)
        }: ${written.length} written, ${deletions.length} deleted, ` +
        `${skipped.length} skipped at revision ${revision}`,
      ].join("\n"),
    });
  }

  async #reload(): Promise<void> {
    const { command } = this.#goal;
    if (command.length === 0 || !this.#own.isReloadPending) return;
    const signal = this.#signal;
    signal.throwIfAborted();
    const code = await this.#invocation.context.runProgram(command, { env: {}, signal });
    if (code !== 0) {
      const message = `Cannot reload: ${printable(command[0]!)} has exited with ${code}`;
      throw new CommandFailure(message, { code: "program_failed" });
    }
    // A command may also exit with 0 because it was told to stop.
    signal.throwIfAborted();
    this.#own.clearReload();
  }
}
