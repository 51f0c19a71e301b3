/**
 * Serves the pages of a node. They hold no data, so they need no token.
 *
 * @module
 */

import type { KvService } from "../service/kv_service.ts";
import { acceptsType, replyEmpty } from "./response.ts";
import type { Router } from "./router.ts";
import { FILES as DASHBOARD } from "../page/built/dashboard.ts";
import { FILES as PLAYGROUND } from "../page/built/playground.ts";
import { staticFile } from "./static_file.ts";

const INDEX = "index.html";

/** Serves the dashboard at `/` to browsers, the playground, and the files of both. */
export function servePage(router: Router, service: KvService): void {
  const serveFiles = (folder: string, files: Readonly<Record<string, string>>) => {
    for (const [name, packed] of Object.entries(files)) {
      if (name === INDEX) continue;
      router.serve(`${folder}/${name}`, { GET: staticFile(service, { name, packed }) });
    }
    return staticFile(service, { name: INDEX, packed: files[INDEX]! });
  };
  router.serve("/playground", { GET: serveFiles("/playground", PLAYGROUND) });
  // The page names its files by relative paths, so that any web server can serve it.
  router.serve("/playground/", {
    GET: () => ({ ...replyEmpty(service, { location: "../playground" }), status: 308, body: "" }),
  });
  const dashboard = serveFiles("/ui", DASHBOARD);
  // Other clients get the 404 that they have always had.
  router.all("/", (request) => {
    const isBrowser = request.method === "GET" && acceptsType(request, "text/html");
    return isBrowser ? dashboard(request) : router.notFound();
  });
}
