// I64: A node deletes no backup of another store, and each store keeps a good backup on the host. A
// node reports a corrupt latest backup before it saves the next one.
//
// I72: A node never deletes a backup that holds writes which its store has lost.
//
// The checker follows the scheduled backups on one disk. It knows the store of each file from the
// run, and does not trust the file's name for that.
//
// A violation:
// 1. All members lose their data, and start as a new, empty store.
// 2. The new store writes its own scheduled backups.
// 3. Their rotation deletes the backups of the lost store, which breaks I64.
//
// Exceptions:
// - A stray node may delete the backups of another stray. The checker does not tell their stores
//   apart.
// - A store need not have a good backup after the run itself has corrupted its only one.

import { basename } from "node:path/posix";
import type { Drive } from "../world/drive.ts";
import type { World } from "../world/world.ts";

/** The directory of scheduled backups on every machine. */
export const BACKUP_DIRECTORY = "/var/lib/raftkv-backups";

/** The flags that turn on scheduled backups in a simulated node. */
export const BACKUP_FLAGS = {
  "backup-dir": BACKUP_DIRECTORY,
  "backup-interval-ms": "5000",
  "backup-keep": "2",
};

/**
 * The time in which a node writes as many backups as it keeps, and so deletes the earlier ones that
 * it has no reason to protect.
 */
export const BACKUP_ROTATION_MS = 11_000;

/** Checks which scheduled backups the nodes of one machine keep and delete. */
export class BackupRetentionChecker {
  readonly #world: World;
  readonly #drive: Drive;
  readonly #name: string;
  /**
   * The name of the store to which each backup file belongs; null if a node outside the current
   * store (a stray) wrote it.
   */
  readonly #stores = new Map<string, string | null>();
  /**
   * The names of the stores that must still have an intact backup on this machine: each has had a
   * durable one, and the run has not corrupted its only one since.
   */
  readonly #saved = new Set<string>();
  /**
   * The backup files that must not be deleted, because they hold writes which their store has lost.
   */
  readonly #lastCopies = new Set<string>();
  /** The store whose latest backup a fault has corrupted, until a node reports the corruption. */
  #unreported: string | null = null;
  readonly #damaged = new Set<string>();

  /**
   * @param machine Its `store` returns the name of the store that the machine's node belongs to, or
   * null.
   */
  constructor(
    world: World,
    machine: { readonly name: string; readonly drive: Drive; readonly store: () => string | null },
  ) {
    this.#world = world;
    this.#drive = machine.drive;
    this.#name = machine.name;
    machine.drive.onNamed = (path) => {
      if (!path.endsWith(".backup")) return;
      this.#stores.set(basename(path), machine.store());
      this.#damaged.delete(basename(path));
    };
    machine.drive.onRemoved = (path) => this.#onRemoved(basename(path), machine.store());
  }

  /** The names of the intact backup files, in the order in which they were written. */
  get good(): readonly string[] {
    const names = this.#drive.files.fileNames(BACKUP_DIRECTORY);
    return [...this.#stores.keys()].filter((name) =>
      names.includes(name) && !this.#damaged.has(name)
    );
  }

  /** Records a node's report that a backup is durable. */
  onSaved(path: string): void {
    const store = this.#stores.get(basename(path));
    if (!store || path.startsWith("s3:")) return;
    this.#saved.add(store);
    if (store !== this.#unreported) return;
    this.#world.fail("lastBackup", `${this.#name} does not report its damaged backup`);
  }

  /**
   * Returns the names of a store's intact backups whose revision exceeds `above`, in the order in
   * which they were written.
   */
  goodOf(store: string, { above = 0 } = {}): readonly string[] {
    return this.good.filter((name) => this.#stores.get(name) === store && revisionOf(name) > above);
  }

  /** Forbids the deletion of a store's backups above a revision, and returns their names. */
  keepAfter(store: string, revision: number): readonly string[] {
    const names = this.goodOf(store, { above: revision });
    for (const name of names) this.#lastCopies.add(name);
    return names;
  }

  /**
   * Corrupts the latest intact backup by removing its last byte. Returns whether there was such a
   * backup.
   */
  maybeCorruptLast(): boolean {
    const written = this.good.at(-1);
    if (written === undefined) return false;
    const store = this.#stores.get(written);
    // Among backups of one revision, the date in the name decides which is the latest. That need
    // not be the last one written, since the clock may have gone back.
    const name = this.good
      .filter((each) =>
        this.#stores.get(each) === store && revisionOf(each) === revisionOf(written)
      )
      .sort().at(-1)!;
    if (store && this.goodOf(store).length === 1) this.#saved.delete(store);
    const { files } = this.#drive;
    files.writeFile(BACKUP_DIRECTORY, {
      name,
      bytes: files.readFile(BACKUP_DIRECTORY, name).slice(0, -1),
    });
    this.#damaged.add(name);
    this.#unreported = store ?? null;
    return true;
  }

  /**
   * Records a node's report of a failure. Returns whether it names a backup that the run has
   * corrupted.
   */
  maybeTakeReport(message: string): boolean {
    const isOfDamage = this.isCorrupted(message);
    if (isOfDamage) this.#unreported = null;
    return isOfDamage;
  }

  /** Whether a path or a message names a backup that the run has corrupted. */
  isCorrupted(text: string): boolean {
    return this.#damaged.values().some((name) => text.includes(name));
  }

  /** Whether the run has corrupted a backup of at least this revision, which may be gone by now. */
  hasCorruptedFrom(revision: number): boolean {
    return this.#damaged.values().some((name) => revisionOf(name) >= revision);
  }

  /** Checks that each store that had a backup on this machine still has an intact one. */
  check(): void {
    const [lost] = this.#saved.difference(new Set(this.good.map((name) => this.#stores.get(name))));
    if (lost === undefined) return;
    this.#world.fail("lastBackup", `${this.#name} has no good backup of ${lost} left`);
  }

  #onRemoved(name: string, running: string | null): void {
    const store = this.#stores.get(name);
    if (store === undefined) return;
    if (this.#lastCopies.has(name)) {
      this.#world.fail(
        "lastCopy",
        `${this.#name} deletes ${name}, whose writes its store has lost`,
      );
    }
    if (store !== running) {
      this.#world.fail("lastBackup", `${this.#name} of ${running} deletes ${name} of ${store}`);
    }
    this.check();
  }
}

function revisionOf(name: string): number {
  return Number(name.split("-")[2]);
}
