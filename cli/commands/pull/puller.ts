// Writes the keys of one revision to a folder, prints the changes, and runs the reload command.

import { existsSync } from "node:fs";
import type { Invocation } from "../../command.ts";
import { CommandFailure, reasonOf } from "../../failures.ts";
import { checkDeletionLimit } from "../../parse/deletion_flags.ts";
import type { pause } from "../../pause.ts";
import { formatNameList } from "../../terminal/names.ts";
import { printable, printableKey } from "../../terminal/printable.ts";
import { isDoubleEncodedJson, type WantedFile } from "./file_content.ts";
import {
  areSameFileVersions,
  type InodeAndMtimeByName,
  readFileVersions,
} from "./file_versions.ts";
import { StagingAndMarkerFiles } from "./work_files.ts";
import { planPull, type PullPlan, type TargetFolder } from "./plan.ts";
import { writePlan } from "./write.ts";

/** A reload command that runs for this long causes a warning. */
const SLOW_RELOAD_WARNING_MS = 30_000;

/** The arguments and flags of `raftkv pull`. */
export interface PullOptions extends Omit<TargetFolder, "ignoresCase"> {
  readonly prefix: string;
  readonly deletionsMax: number;
  readonly isDry: boolean;
  readonly isRaw: boolean;
  /** The reload command with its arguments; empty if there is none. */
  readonly command: readonly string[];
}

/** The keys of the prefix at one revision. */
export interface KeysAtRevision {
  readonly revision: number;
  readonly keys: readonly WantedFile[];
}

/**
 * Writes the keys to the folder, and runs the reload command if files have changed or an earlier
 * reload is still due. With `--watch`, one instance serves all pulls.
 */
export class FolderUpdaterAndReloader {
  /** Whether the next pull deletes the files that have no key. */
  mayDelete: boolean;
  readonly #invocation: Invocation;
  readonly #goal: PullOptions;
  readonly #signal: AbortSignal;
  readonly #pause: typeof pause;
  readonly #own: StagingAndMarkerFiles;
  /** The notes of the last pull, which the next one does not repeat. */
  #notes = new Set<string>();
  #isFirst = true;
  /** The versions of the files when the reload command last succeeded, or else at the start. */
  #loaded: InodeAndMtimeByName | undefined;
  /**
   * Whether the reload command still has to succeed. Unlike the marker file in the folder, this
   * cannot be cleared by another pull.
   */
  #isReloadDue = false;

  constructor(
    invocation: Invocation,
    options: { goal: PullOptions; signal: AbortSignal; pause: typeof pause },
  ) {
    const { goal, signal } = options;
    this.mayDelete = goal.mayDelete;
    this.#invocation = invocation;
    this.#goal = goal;
    this.#signal = signal;
    this.#pause = options.pause;
    this.#own = new StagingAndMarkerFiles(goal);
  }

  /**
   * Updates the files, and runs the reload command if it is due. Returns the number of skipped
   * keys.
   *
   * @throws {CommandFailure} if the files cannot or may not change, or the command fails
   */
  async pull({ revision, keys: all }: KeysAtRevision): Promise<number> {
    const { prefix, folder, command, deletionsMax, isDry, isRaw } = this.#goal;
    // Consul stores a folder as an empty key.
    const keys = all.filter(({ name, raw }) => !(prefix + name).endsWith("/") || raw.json !== '""')
      .map((key) => ({ ...key, isRaw }));
    const plan = this.#plan(keys);
    const hasCommand = command.length > 0;
    const loaded = this.#loaded ??= readFileVersions(folder, hasCommand ? plan.files : []);
    await this.#warn(plan, keys);
    if (plan.files.length === 0 && this.mayDelete) {
      const message = `Cannot use --delete: ${formatNameList([prefix])} has no keys to write`;
      throw new CommandFailure(`${message}; nothing was changed`, { code: "empty_source" });
    }
    if (isDry) await this.#report(plan, revision);
    checkDeletionLimit(plan.deletions, { deletionsMax, unit: "file" });
    if (isDry) return plan.skipped.length;
    const hasChanges = plan.writes.length + plan.deletions.length > 0;
    if (hasChanges) {
      await writePlan(plan, { folder, own: this.#own, hasCommand, signal: this.#signal });
      this.#isReloadDue = true;
      // No later failure may claim that nothing was applied.
      await this.#invocation.output.track(Promise.resolve());
    }
    const shouldReport = hasChanges || this.#isFirst;
    this.#isFirst = false;
    try {
      if (shouldReport) await this.#report(plan, revision);
    } finally {
      if (hasCommand) await this.#reload(plan, loaded);
    }
    return plan.skipped.length;
  }

  #plan(keys: readonly WantedFile[]): PullPlan {
    const { folder, isDry } = this.#goal;
    const ignoresCase = () => existsSync(folder) && this.#own.ignoresCase();
    try {
      if (!isDry) Deno.mkdirSync(folder, { recursive: true });
      const plan = planPull(keys, { ...this.#goal, mayDelete: this.mayDelete, ignoresCase });
      for (const name of this.#isFirst && !isDry ? plan.folders : []) {
        this.#own.removeStaleStagedFiles(name);
      }
      return plan;
    } catch (error) {
      const message = printable(`Cannot use the folder "${folder}": ${reasonOf(error)}`);
      throw new CommandFailure(`${message}; nothing was changed`, { code: "file_not_readable" });
    }
  }

  async #warn({ skipped, writes }: PullPlan, keys: readonly WantedFile[]): Promise<void> {
    const { prefix } = this.#goal;
    const keysOf = (some: readonly { name: string }[]) =>
      formatNameList(some.map(({ name }) => prefix + name));
    const quoted = writes.filter(isDoubleEncodedJson);
    const notes = [
      ...Array.from(
        Map.groupBy(skipped, ({ reason }) => reason),
        ([reason, some]) => `skipped, because ${reason}: ${keysOf(some)}`,
      ),
      quoted.length > 0 &&
      "a .json file gets a text in quotes; pull with --raw, or store JSON with --value-json: " +
        keysOf(quoted),
      keys.length === 0 && !this.mayDelete && `${formatNameList([prefix])} has no keys`,
    ].filter((note) => note !== false);
    for (const note of notes) if (!this.#notes.has(note)) await this.#invocation.output.note(note);
    this.#notes = new Set(notes);
  }

  #report({ writes, deletions, skipped }: PullPlan, revision: number): Promise<void> {
    const { folder, isDry } = this.#goal;
    const written = writes.map(({ name }) => name);
    const counts = isDry
      ? `${written.length} to write, ${deletions.length} to delete, ${skipped.length} to skip`
      : `${written.length} written, ${deletions.length} deleted, ${skipped.length} skipped`;
    return this.#invocation.output.result({
      json: { revision, written, deleted: deletions, skipped, ...isDry && { dryRun: true } },
      text: [
        ...written.map((name) => `+ ${printableKey(name)}`),
        ...deletions.map((name) => `- ${printableKey(name)}`),
        `${printable(folder)}: ${counts} at revision ${revision}`,
      ].join("\n"),
    });
  }

  async #reload({ files }: PullPlan, loaded: InodeAndMtimeByName): Promise<void> {
    const { folder, command } = this.#goal;
    const present = readFileVersions(folder, [...loaded.keys(), ...files]);
    this.#isReloadDue ||= this.#own.isReloadPending || !areSameFileVersions(loaded, present);
    if (!this.#isReloadDue) return;
    await this.#own.markReload();
    const signal = this.#signal;
    signal.throwIfAborted();
    const ended = new AbortController();
    this.#noteIfSlow(ended.signal).catch(() => {});
    const code = await this.#invocation.context.runProgram(command, { env: {}, signal })
      .finally(() => ended.abort());
    if (code !== 0) {
      const message = `Cannot reload: ${printable(command[0]!)} has exited with ${code}`;
      throw new CommandFailure(message, { code: "program_failed" });
    }
    // A command may also exit with 0 because it was told to stop.
    signal.throwIfAborted();
    this.#own.clearReload();
    this.#isReloadDue = false;
    this.#loaded = present;
  }

  async #noteIfSlow(ended: AbortSignal): Promise<void> {
    await this.#pause(SLOW_RELOAD_WARNING_MS, ended);
    if (ended.aborted) return;
    const name = printable(this.#goal.command[0]!);
    await this.#invocation.output.warn([
      `${name} still runs after ${SLOW_RELOAD_WARNING_MS / 1_000} s; no file changes until it ends`,
    ]);
  }
}
