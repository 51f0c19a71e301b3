// Checks what the nodes store in the bucket and in their directories of backups. It follows each upload
// and each removal, and audits all targets every few seconds and at the end of a run.
//
// I64: A node removes no object of another store from the bucket.
//
// I100: A piece of the log holds only commands that the store has applied.
//
// I101: No name gets two contents.
//
// I102: The latest state of each history in a target, and each moment that its catalog lists, can be
// replayed. The result is the state that the store had then.
//
// I103: Retention removes nothing that a kept moment needs. The newest state of a store stays, and so
// does the log after each backup that stays. The log of a run never outgrows its space.
//
// A violation:
// 1. A target has two backups, and the log between them.
// 2. A node deletes the log before the newer backup, and keeps the older one.
// 3. The moments between the two are lost, which breaks I103.
//
// Exceptions:
// - A replay may fail at a backup that the run has corrupted, or at the log that followed it.
// - A directory may lose its log and its older backups once a fault has made a disk small or full.
// - Nothing is replayed once the members may have different contents.
// - A moment is compared with the true dates only while no clock has been wrong, and while the store has
//   one history.

import { basename, dirname } from "node:path/posix";
import { bytesEqual, concatBytes } from "@raftkv/core/bytes";
import {
  type Base,
  type History,
  planRestore,
  readHistories,
  restoreState,
  spansOf,
  storeNamesIn,
} from "@raftkv/server/backup-files";
import { BackupDamagedError } from "@raftkv/storage/backup";
import { decodeLogPiece } from "@raftkv/storage/log-piece";
import type { AppliedState } from "../site/applied_states.ts";
import type { Machine } from "../site/machine.ts";
import { type CheckedSite, listTargets, nameOfTarget, type SiteListing } from "../site/targets.ts";
import type { Prng } from "../world/prng.ts";
import type { Process } from "../world/process.ts";

/** The mean time between two audits. */
const AUDIT_INTERVAL_MS_MEAN = 4_000;

/** The most by which a correct clock, and so the date of a backup or an entry, differs from the truth. */
const DATE_ERROR_MS_MAX = 500;

/** What the last audit has found of one store in one target. */
interface AuditedStore {
  /** The paths of its files. */
  readonly paths: string;
  /** The index up to which the log continues each backup, by the path of that. */
  readonly reaches: ReadonlyMap<string, number>;
}

/** Checks the contents of all targets of a run (I100 to I103). */
export class TargetChecker {
  /** Whether a script has damaged a target on purpose, so that the audits wait. */
  isSuspended = false;
  readonly #site: CheckedSite;
  readonly #prng: Prng;
  /** The content of each object that the bucket has ever had. */
  readonly #contents = new Map<string, Uint8Array>();
  /** The findings of the last audit, by target and store. */
  readonly #audited = new Map<string, AuditedStore>();
  /** Returns the store id of each process that has run a node. */
  readonly #storeIds = new WeakMap<Process, () => string | null>();

  constructor(site: CheckedSite) {
    this.#site = site;
    this.#prng = site.world.prngFor("audits");
    site.bucket.onStored = (name, bytes) => this.#onStored(name, bytes);
    site.bucket.onRemoved = (name, by) => this.#onRemoved(name, by);
    site.startListeners.push(({ run }) =>
      this.#storeIds.set(run!.process, () => run!.node?.service.storeId ?? null)
    );
  }

  /** Checks the files that the nodes of a machine write to its directory. */
  follow({ name, drive }: Machine): void {
    drive.onNaming = (from, to) => {
      if (!/\.(?:backup|log)$/.test(to)) return;
      if (drive.files.fileNames(dirname(to)).includes(basename(to))) {
        this.#site.world.fail("oneContent", `${name} replaces ${to}`);
      }
      if (to.endsWith(".log")) {
        this.#checkPiece(to, drive.files.readFile(dirname(to), basename(from)));
      }
    };
  }

  /** Audits the targets from time to time, if the run has any. */
  start(): void {
    const { world, plan } = this.#site;
    if (!plan.hasBackups && !plan.hasBucket) return;
    world.spawn(async () => {
      for (;;) {
        await world.sleep(this.#prng.waitMs(AUDIT_INTERVAL_MS_MEAN));
        if (!this.isSuspended) await this.audit();
      }
    });
  }

  /** Checks each store in each target whose files have changed. It takes no virtual time. */
  async audit(): Promise<void> {
    for (const listing of await listTargets(this.#site, this.#site.machines)) {
      for (const storeId of storeNamesIn(listing)) await this.#auditStore(listing, storeId);
    }
  }

  async #auditStore(listing: SiteListing, storeId: string): Promise<void> {
    const where = `${storeId} in ${nameOfTarget(listing)}`;
    const files = [...listing.backups, ...listing.pieces].filter((file) =>
      file.storeId === storeId
    );
    const paths = files.map(({ path }) => path).join();
    const before = this.#audited.get(where);
    if (paths === before?.paths) return;
    const histories = await readHistories(listing, storeId);
    const reaches = new Map<string, number>();
    for (const { bases, pieces } of histories) {
      for (const base of bases) {
        const index = reachOf(base, pieces);
        reaches.set(base.path, Math.max(index, reaches.get(base.path) ?? 0));
      }
    }
    this.#audited.set(where, { paths, reaches });
    const { begun, store, world, mayContentsDiffer } = this.#site;
    const mayLackSpace = listing.machine !== null && SPACE_FAULTS.some((name) => begun.has(name));
    if (before !== undefined && !mayLackSpace) this.#checkKept(where, before.reaches, reaches);
    if (histories.length > 1 && !store.isBreached && !mayLackSpace) {
      world.fail("replay", `${where} has the histories ${histories.map(({ name }) => name)}`);
    }
    if (mayContentsDiffer) return;
    for (const history of histories) {
      const span = this.#prng.pick(spansOf(history));
      const momentMs = span && Math.round(this.#prng.between(span.fromMs, span.toMs));
      for (const at of new Set([null, momentMs ?? null])) {
        await this.#checkReplay(history, { listing, storeId, momentMs: at });
      }
    }
  }

  #checkKept(where: string, before: AuditedStore["reaches"], now: AuditedStore["reaches"]): void {
    const { world } = this.#site;
    const [newestBefore, newest] = [before, now].map((reaches) => Math.max(0, ...reaches.values()));
    if (newest! < newestBefore!) {
      world.fail("retention", `${where} has reached entry ${newestBefore}, and now ${newest}`);
    }
    for (const [path, index] of now) {
      if (index >= (before.get(path) ?? 0)) continue;
      world.fail(
        "retention",
        `${path} of ${where} has led to ${before.get(path)}, and now to ${index}`,
      );
    }
    if (before.keys().some((path) => !now.has(path))) {
      world.hit("retention keeps what a moment needs");
    }
  }

  async #checkReplay(
    history: History,
    { listing, storeId, momentMs }: {
      readonly listing: SiteListing;
      readonly storeId: string;
      readonly momentMs: number | null;
    },
  ): Promise<void> {
    const { world, application, states, store } = this.#site;
    const what = `${history.name}@${momentMs ?? "latest"} in ${nameOfTarget(listing)}`;
    let replayed;
    try {
      replayed = await restoreState(planRestore(history, momentMs), {
        createMachine: () => application.createMachine(),
        onProgress() {},
      });
    } catch (error) {
      const { backups } = listing.machine ?? {};
      const isExplained = error instanceof BackupDamagedError &&
        (error.reason.includes("is missing")
          ? backups?.hasCorruptedFrom(spansOf(history).at(-1)?.revision ?? 0)
          : backups?.isCorrupted(error.file));
      if (isExplained) return;
      return world.fail("replay", `${what} fails: ${error}`);
    }
    const { machine, last, entries } = replayed;
    const hash = machine.stateHash;
    machine[Symbol.dispose]?.();
    const past = states.of(storeId).filter(({ index }) => index <= last.index);
    const state = (store.isBreached ? past : past.slice(-1)).findLast((each) => each.hash === hash);
    if (state === undefined) {
      return world.fail("replay", `${what} has a state that the store had not at ${last.index}`);
    }
    if (momentMs !== null) {
      checkStateOfMoment(this.#site, { state, momentMs, what, rule: "replay" });
    }
    if (entries > 0) world.hit("a backup and its log replay to a past state");
  }

  #onStored(name: string, bytes: Uint8Array): void {
    if (!bytesEqual(this.#contents.getOrInsert(name, bytes), bytes)) {
      this.#site.world.fail("oneContent", `The object ${name} gets a second content`);
    }
    const [, upload, last] = /^(log\/.*)\.(\d+)\.end$/.exec(name) ?? [];
    if (upload === undefined) return;
    const parts = Array.from(
      { length: Number(last) },
      (_, at) => this.#contents.get(`${upload}.${at}`)!,
    );
    this.#checkPiece(name, concatBytes([...parts, bytes]));
  }

  #onRemoved(name: string, by: Process): void {
    const storeId = this.#storeIds.get(by)?.();
    if (storeId && name.includes(storeId)) return;
    this.#site.world.fail("lastBackup", `${by.address} of the store ${storeId} removes ${name}`);
  }

  #checkPiece(path: string, bytes: Uint8Array): void {
    const { world, states } = this.#site;
    const storeId = basename(path).split("-")[2]!;
    for (const entry of decodeLogPiece(bytes, path).entries) {
      if (entry.kind !== "command" || states.hasApplied(storeId, entry)) continue;
      world.fail("uploaded", `${path} has an entry ${entry.index} that no node has applied`);
    }
  }
}

/** Returns the index up to which the pieces of a history continue one of its backups. */
function reachOf(base: Base, pieces: History["pieces"]): number {
  return pieces.reduce(
    (end, { floor, index }) => floor <= end ? Math.max(end, index) : end,
    base.index,
  );
}

/** The faults that may leave a directory less space than its backups and its log take. */
const SPACE_FAULTS = ["small-disk", "full-disk", "damaged-backup"];

/** Checks that the state for a moment has every write that a node had applied by then. */
export function checkStateOfMoment(
  { world, states, store, wrongClocks, begun }: CheckedSite,
  { state, momentMs, what, rule }: {
    readonly state: AppliedState;
    readonly momentMs: number;
    readonly what: string;
    readonly rule: "replay" | "choice";
  },
): void {
  if (store.isBreached || wrongClocks.size > 0 || begun.has("clock-jump")) return;
  const next = states.of(state.storeId).find(({ revision }) => revision > state.revision);
  if (next === undefined || next.dateMs > momentMs - DATE_ERROR_MS_MAX) return;
  const ageMs = Math.round(momentMs - next.dateMs);
  world.fail(rule, `${what} lacks revision ${next.revision}, which was ${ageMs} ms old by then`);
}

/** Returns the highest index of a store that can be restored from a target; 0 if none can. */
export async function newestIndexIn(listing: SiteListing, storeId: string): Promise<number> {
  const ends = (await readHistories(listing, storeId)).flatMap(({ bases, pieces }) =>
    bases.filter(({ path }) => !listing.machine?.backups.isCorrupted(path))
      .map((base) => reachOf(base, pieces))
  );
  return Math.max(0, ...ends);
}
