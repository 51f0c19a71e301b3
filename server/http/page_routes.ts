// The web pages that a node serves. They hold no data, so they need no token. They refer to their
// files and to the API by relative URLs, so they work wherever the app is mounted.

import { Hono } from "hono";
import { type OpenApiDocument, openApiDocument } from "../openapi/document.ts";
import { referencePage } from "../openapi/reference_page.ts";
import { NO_FIELDS } from "../operations/operation.ts";
import { FILES as DASHBOARD } from "../page/built/dashboard.ts";
import { FILES as PLAYGROUND } from "../page/built/playground.ts";
import type { ApiContext, ApiEnv } from "./context.ts";
import { allowOnlyMethods } from "./middleware.ts";
import { requestFields } from "./request_fields.ts";
import { acceptsType, reply, replyBytes, replyEmpty } from "./response.ts";
import { staticFile } from "./static_file.ts";

/** Creates the Hono sub-app that serves the API reference, the playground and the dashboard. */
export function pageRoutes(): Hono<ApiEnv> {
  const app = new Hono<ApiEnv>();
  app.route("/", referenceRoutes());

  app.get("/playground", indexPageHandler(PLAYGROUND)).all(onlyGet);
  app.get("/playground/", (c) => redirect(c, "../playground")).all(onlyGet);
  app.route("/playground", fileRoutes(PLAYGROUND));

  app.route("/ui", fileRoutes(DASHBOARD));
  const dashboard = indexPageHandler(DASHBOARD);
  // Mounted under `/store`, the route `/` would not match `/store/`.
  app.get("/*", async (c, next) => {
    const { base, path } = c.get("raftkv");
    if (path.length > 1 || !acceptsType(c, "text/html")) return await next();
    return path === "/" ? dashboard(c) : redirect(c, `./${base.split("/").at(-1)}/`);
  });
  return app;
}

function referenceRoutes(): Hono<ApiEnv> {
  // Created at the first request, so that they do not delay the start of a node.
  let document: Promise<OpenApiDocument> | undefined;
  let page: string | undefined;
  const documentFor = async (c: ApiContext) => {
    await requestFields(c, { schema: NO_FIELDS, path: "" });
    return await (document ??= openApiDocument(c.get("raftkv").service.host.scheduler));
  };
  const app = new Hono<ApiEnv>();
  app.get("/openapi.json", async (c) => reply(c, JSON.stringify(await documentFor(c))))
    .all(onlyGet);
  app.get("/reference", async (c) => {
    const document = await documentFor(c);
    return replyBytes(c, page ??= referencePage(document), {
      type: "text/html; charset=utf-8",
      headers: { "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'" },
    });
  }).all(onlyGet);
  return app;
}

/** The files of a web page by name, each compressed with gzip and in base64. */
type PackedPageFiles = Readonly<Record<string, string>>;

function fileRoutes(files: PackedPageFiles): Hono<ApiEnv> {
  const app = new Hono<ApiEnv>();
  for (const [name, packed] of Object.entries(files)) {
    if (name !== INDEX) app.get(`/${name}`, staticFile({ name, packed })).all(onlyGet);
  }
  return app;
}

function indexPageHandler(files: PackedPageFiles): (c: ApiContext) => Response {
  return staticFile({ name: INDEX, packed: files[INDEX]! });
}

function redirect(c: ApiContext, location: string): Response {
  return replyEmpty(c, { status: 308, headers: { location } });
}

const INDEX = "index.html";
const onlyGet = allowOnlyMethods("GET");
