// The folders and the commands of the tests of `raftkv pull`.

import { readdirSync } from "node:fs";
import { type Kv, put } from "@raftkv/client";

/** Returns the text of every file, hidden ones too, by its path. A link is `->`. */
export function filesIn(folder: string, prefix = ""): Record<string, string> {
  const files: Record<string, string> = {};
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const [path, name] = [`${folder}/${entry.name}`, prefix + entry.name];
    if (entry.isDirectory()) Object.assign(files, filesIn(path, `${name}/`));
    else files[name] = entry.isFile() ? Deno.readTextFileSync(path) : "->";
  }
  return files;
}

/** Writes keys below `p/` at one revision. */
export async function putAll(kv: Kv, values: Readonly<Record<string, string>>): Promise<void> {
  const puts = Object.entries(values).map(([name, value]) => put(`p/${name}`, value));
  await kv.txn().then(...puts).commit();
}

/** A command that remembers the visible files at each of its runs. */
export class Reloads {
  readonly seen: Record<string, string>[] = [];
  /** The exit code of the next runs. */
  code = 0;

  constructor(readonly folder: string) {}

  readonly runProgram = (): Promise<number> => {
    const visible = Object.entries(filesIn(this.folder)).filter(([name]) => !name.startsWith("."));
    this.seen.push(Object.fromEntries(visible));
    return Promise.resolve(this.code);
  };
}
