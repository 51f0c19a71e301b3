// Follows the scheduled backups on one disk. It knows their stores from the run, not from their names.

import { basename } from "node:path/posix";
import type { Drive } from "../world/drive.ts";
import type { World } from "../world/world.ts";

/** The directory of scheduled backups on every machine. */
export const BACKUPS = "/var/lib/raftkv-backups";

/** The backups that the nodes of one machine have written. */
export class BackupShelf {
  readonly #world: World;
  readonly #drive: Drive;
  readonly #name: string;
  /** The store of each file that got its name. */
  readonly #stores = new Map<string, string>();
  /** The stores of which a backup was durable. */
  readonly #saved = new Set<string>();
  readonly #damaged = new Set<string>();

  /** @param machine `store` returns the name of the store that its node belongs to. */
  constructor(
    world: World,
    machine: { readonly name: string; readonly drive: Drive; readonly store: () => string },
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

  /** The names of the backups that load, in the order in which they were written. */
  get good(): readonly string[] {
    const names = this.#drive.files.fileNames(BACKUPS);
    return [...this.#stores.keys()].filter((name) =>
      names.includes(name) && !this.#damaged.has(name)
    );
  }

  /** Takes a node's report that a backup is durable. */
  onSaved(path: string): void {
    this.#saved.add(this.#stores.get(basename(path))!);
  }

  /** Cuts the last backup short, unless it is the only good one of its store. Returns whether it did. */
  maybeDamageLast(): boolean {
    const [before, name] = this.good.slice(-2);
    if (name === undefined || this.#stores.get(before!) !== this.#stores.get(name)) return false;
    const { files } = this.#drive;
    files.writeFile(BACKUPS, { name, bytes: files.readFile(BACKUPS, name).slice(0, -1) });
    this.#damaged.add(name);
    return true;
  }

  /** Whether a message names a backup that was damaged on purpose. */
  isDamageIn(message: string): boolean {
    return this.#damaged.values().some((name) => message.includes(name));
  }

  /** Checks that each store that had a backup still has a good one. */
  check(): void {
    const [lost] = this.#saved.difference(new Set(this.good.map((name) => this.#stores.get(name))));
    if (lost === undefined) return;
    this.#world.fail("lastBackup", `${this.#name} has no good backup of ${lost} left`);
  }

  #onRemoved(name: string, running: string): void {
    const store = this.#stores.get(name);
    if (store === undefined) return;
    if (store !== running) {
      this.#world.fail("lastBackup", `${this.#name} of ${running} deletes ${name} of ${store}`);
    }
    this.check();
  }
}
