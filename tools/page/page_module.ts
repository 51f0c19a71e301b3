// The generated module that holds the files of a page, compressed with gzip and in base64.

import { gunzipSync, gzipSync } from "node:zlib";
import { ROOT, step } from "../build_step.ts";

/** The text of each file of a page, by its name. */
export type PageFiles = Readonly<Record<string, string>>;

/** Returns the files that the module of a page holds. */
export async function readModule(page: string): Promise<PageFiles> {
  const text = await Deno.readTextFile(moduleOf(page));
  const files = text.matchAll(/"([\w.-]+)":\s+"([^"]+)"/g);
  return Object.fromEntries(
    files.map(([, name, gzip]) => [name, gunzipSync(Uint8Array.fromBase64(gzip!)).toString()]),
  );
}

/** Writes the module of a page, and prints the size of each file over the wire. */
export async function writeModule(page: string, files: PageFiles): Promise<void> {
  const fields = Object.entries(files).map(([name, text]) => {
    const gzip = gzipSync(text, { level: 9 });
    console.log(`${page}/${name}: ${gzip.length} bytes`);
    return `"${name}": "${gzip.toString("base64")}",`;
  });
  const text = `// The ${page}.
// \`deno task build pages\` generates this file from \`web/${page}/\`. Do not edit it.

/** Each file by its name, compressed with gzip and in base64. */
export const FILES: Readonly<Record<string, string>> = {
${fields.join("\n")}
};`;
  await Deno.writeTextFile(moduleOf(page), text);
  await step(["deno", "fmt", moduleOf(page)]);
}

function moduleOf(page: string): string {
  return `${ROOT}server/page/built/${page}.ts`;
}
