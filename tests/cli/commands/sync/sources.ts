// The folders, the stores and the people of the tests of `raftkv sync`.

import { dirname } from "node:path";
import type { Kv } from "@raftkv/client";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import type { Given } from "../../fake_surroundings.ts";

/** The contents of files, by their paths. */
export type Files = Readonly<Record<string, string | Uint8Array>>;

/** Writes files into a new folder. */
export function folderOf(files: Files): TemporaryDirectory {
  const folder = new TemporaryDirectory();
  for (const [name, content] of Object.entries(files)) {
    const path = `${folder.path}/${name}`;
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeFileSync(
      path,
      typeof content === "string" ? new TextEncoder().encode(content) : content,
    );
  }
  return folder;
}

/** Returns the files `k0`, `k1` and so on. */
export function manyFiles(count: number, content = "v"): Files {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, content]));
}

/** Returns the JSON of all values, by their keys. */
export async function contentsOf(kv: Kv): Promise<Record<string, string>> {
  return Object.fromEntries(await Array.fromAsync(kv.list(), ({ key, raw }) => [key, raw.json]));
}

/** Returns the present revision. */
export async function revisionOf(kv: Kv): Promise<number> {
  return (await kv.listPage({ limit: 1 })).revision;
}

/** A person at a terminal who does something else before the answer. */
export function answering(answer: string, before: () => Promise<unknown>): Given {
  const stdinStream = new ReadableStream<Uint8Array>({
    async pull(controller) {
      await before();
      controller.enqueue(new TextEncoder().encode(`${answer}\n`));
      controller.close();
    },
  }, { highWaterMark: 0 });
  return { isTerminal: true, stdinStream };
}
