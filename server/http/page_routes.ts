// The web pages that a node serves. They hold no data, so they need no token. They refer to their
// files and to the API by relative URLs, so they work wherever the app is mounted.

import { Hono } from "hono";
import { type OpenApiDocument, openApiDocument } from "../openapi/document.ts";
import { referencePage } from "../openapi/reference_page.ts";
import { EMPTY_REQUEST_SCHEMA } from "../operations/operation.ts";
import { FILES as DASHBOARD } from "../page/built/dashboard.ts";
import { FILES as PLAYGROUND } from "../page/built/playground.ts";
import type { ApiContext, ApiEnv } from "./context.ts";
import { allowOnlyMethods } from "./middleware.ts";
import { requestFields } from "./request_fields.ts";
import { prefersMediaType, replyBytes, replyEmpty, replyJson } from "./response.ts";
import { staticFileHandler } from "./static_file.ts";

/** Creates the Hono sub-app that serves the API reference, the playground and the dashboard. */
export function pageRoutes(): Hono<ApiEnv> {
  const app = new Hono<ApiEnv>();
  app.route("/", apiReferenceRoutes());

  app.get("/playground", indexPageHandler(PLAYGROUND)).all(refuseNonGetMethods);
  app.get("/playground/", (c) => redirect(c, "../playground")).all(refuseNonGetMethods);
  app.route("/playground", fileRoutes(PLAYGROUND));

  app.route("/ui", fileRoutes(DASHBOARD));
  const dashboard = indexPageHandler(DASHBOARD);
  // Mounted under `/store`, the route `/` would not match `/store/`.
  app.get("/*", async (c, next) => {
    const { base, path } = c.get("raftkv");
    if (path.length > 1 || !prefersMediaType(c, "text/html")) return await next();
    return path === "/" ? dashboard(c) : redirect(c, `./${base.split("/").at(-1)}/`);
  });
  return app;
}

function apiReferenceRoutes(): Hono<ApiEnv> {
  // Created at the first request, so that they do not delay the start of a node.
  let document: Promise<OpenApiDocument> | undefined;
  let page: string | undefined;
  const documentFor = async (c: ApiContext) => {
    await requestFields(c, { schema: EMPTY_REQUEST_SCHEMA, path: "" });
    return await (document ??= openApiDocument(c.get("raftkv").service.host.scheduler));
  };
  const app = new Hono<ApiEnv>();
  app.get("/openapi.json", async (c) => replyJson(c, JSON.stringify(await documentFor(c))))
    .all(refuseNonGetMethods);
  app.get("/reference", async (c) => {
    const document = await documentFor(c);
    return replyBytes(c, page ??= referencePage(document), {
      type: "text/html; charset=utf-8",
      headers: { "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'" },
    });
  }).all(refuseNonGetMethods);
  return app;
}

/** The files of a web page by name, each compressed with gzip and in base64. */
type PackedPageFiles = Readonly<Record<string, string>>;

function fileRoutes(files: PackedPageFiles): Hono<ApiEnv> {
  const app = new Hono<ApiEnv>();
  for (const [name, packed] of Object.entries(files)) {
    if (name !== INDEX_FILE_NAME) {
      app.get(`/${name}`, staticFileHandler({ name, packed })).all(refuseNonGetMethods);
    }
  }
  return app;
}

function indexPageHandler(files: PackedPageFiles): (c: ApiContext) => Response {
  return staticFileHandler({ name: INDEX_FILE_NAME, packed: files[INDEX_FILE_NAME]! });
}

function redirect(c: ApiContext, location: string): Response {
  return replyEmpty(c, { status: 308, headers: { location } });
}

const INDEX_FILE_NAME = "index.html";
const refuseNonGetMethods = allowOnlyMethods("GET");
