// The zip archive of a golden set. `LOCK` and `reserve` are left out of its data directories: a node
// creates them anew, and they hold no data.

import { dirname } from "node:path";
import { unzipSync, zipSync } from "fflate";

const GOLDEN = new URL("../../storage/golden/", import.meta.url);
const WITHOUT_DATA: ReadonlySet<string> = new Set(["LOCK", "reserve"]);

/** Reads the files of a recorded set. */
export class GoldenArchive {
  readonly #url: URL;

  /** @param name The path below `tests/storage/golden`, without `.zip`. */
  constructor(name: string) {
    this.#url = new URL(`${name}.zip`, GOLDEN);
  }

  /** Returns the bytes of a file; undefined if the set has none of that name. */
  bytes(path: string): Uint8Array | undefined {
    return this.#read((name) => name === path)[path];
  }

  /** Returns the text of a file; undefined if the set has none of that name. */
  text(path: string): string | undefined {
    const bytes = this.bytes(path);
    return bytes && new TextDecoder().decode(bytes);
  }

  /** Returns the files of a folder, sorted by name. */
  filesIn(folder: string): { readonly name: string; readonly bytes: Uint8Array }[] {
    const files = this.#read((name) => name.startsWith(`${folder}/`));
    if (Object.keys(files).length === 0) throw new Error(`${this.#url} has no folder ${folder}`);
    return Object.keys(files).sort()
      .map((path) => ({ name: path.slice(folder.length + 1), bytes: files[path]! }));
  }

  /** Restores a member's data directory, or a backup directory. */
  async unpack(folder: string, to: string): Promise<void> {
    for (const { name, bytes } of this.filesIn(folder)) {
      await Deno.mkdir(dirname(`${to}/${name}`), { recursive: true, mode: 0o700 });
      await Deno.writeFile(`${to}/${name}`, bytes, { createNew: true, mode: 0o600 });
    }
  }

  #read(isWanted: (path: string) => boolean): Record<string, Uint8Array> {
    return unzipSync(Deno.readFileSync(this.#url), { filter: ({ name }) => isWanted(name) });
  }
}

/** Collects the files of a new set. */
export class GoldenArchiveWriter {
  readonly #files: Record<string, Uint8Array> = {};

  addBytes(path: string, bytes: Uint8Array): void {
    this.#files[path] = bytes;
  }

  addText(path: string, text: string): void {
    this.addBytes(path, new TextEncoder().encode(text));
  }

  /** Adds the data directory or backup directory of a member that has ended. */
  async addDirectory(folder: string, from: string): Promise<void> {
    for await (const { name, isDirectory } of Deno.readDir(from)) {
      if (WITHOUT_DATA.has(name)) continue;
      if (isDirectory) await this.addDirectory(`${folder}/${name}`, `${from}/${name}`);
      else this.addBytes(`${folder}/${name}`, await Deno.readFile(`${from}/${name}`));
    }
  }

  /** Adds the backup of a running node. */
  async addBackup(url: string, headers: Readonly<Record<string, string>>): Promise<void> {
    const response = await fetch(`${url}/v1/snapshot`, { headers });
    if (!response.ok) throw new Error(`Cannot save a backup: ${await response.text()}`);
    this.#files.backup = await response.bytes();
  }

  /** Writes the archive. It never replaces a recorded one. */
  async save(path: string): Promise<void> {
    await Deno.writeFile(path, zipSync(this.#files, { level: 9 }), { createNew: true });
  }
}
