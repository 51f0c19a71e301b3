// The playground as a folder of static files.
//
// Hono serves it, because `serveDir` of the stand-in for `@std/http` does not load.

import { join } from "node:path";
import { Hono } from "hono";
import { serveStatic, type ServeStaticOptions } from "hono/serve-static";
import type { PageFiles } from "./page_module.ts";

/** Writes `index.html` into a folder, and the other files into its subfolder `playground`. */
export async function writeFolder(folder: string, files: PageFiles): Promise<void> {
  await Deno.mkdir(`${folder}/playground`, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(
      `${folder}/${name === "index.html" ? "" : "playground/"}${name}`,
      text,
    );
  }
}

/** Serves a folder on the loopback address. A path may leave out `.html`. */
export function serveFolder(root: string, port: number): Deno.HttpServer<Deno.NetAddr> {
  const files = (options: ServeStaticOptions) =>
    serveStatic({
      ...options,
      join,
      isDir: (path) => Deno.stat(path).then(({ isDirectory }) => isDirectory, () => false),
      getContent: (path) => Deno.readFile(path).catch(() => null),
    });
  const app = new Hono();
  app.use(files({ root }));
  app.use(files({ root, rewriteRequestPath: (path) => `${path}.html` }));
  return Deno.serve({ port, hostname: "127.0.0.1", onListen: () => {} }, app.fetch);
}
