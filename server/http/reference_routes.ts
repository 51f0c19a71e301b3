/**
 * Serves the OpenAPI document as JSON and as a page.
 *
 * @module
 */

import { requestFields } from "./handler.ts";
import type { KvService } from "../service/kv_service.ts";
import { NO_FIELDS } from "../operations/operation.ts";
import type { HttpRequest, HttpResponse } from "../listener/message.ts";
import { reply, replyText } from "./response.ts";
import type { Router } from "./router.ts";
import { type OpenApiDocument, openApiDocument } from "../openapi/document.ts";
import { referencePage } from "../openapi/reference_page.ts";

/** Serves `/openapi.json` and `/reference`. */
export function serveOpenApi(router: Router, service: KvService): void {
  // Created at the first request, so that it does not delay the start of a node.
  let document: Promise<OpenApiDocument> | undefined;
  let page: string | undefined;
  const serve = (path: string, respond: (document: OpenApiDocument) => HttpResponse) => {
    const GET = async (request: HttpRequest) => {
      await requestFields(request, NO_FIELDS);
      return respond(await (document ??= openApiDocument()));
    };
    router.serve(path, { GET });
  };
  serve("/openapi.json", (document) => reply(service, JSON.stringify(document)));
  serve("/reference", (document) =>
    replyText(service, page ??= referencePage(document), {
      type: "text/html; charset=utf-8",
      headers: { "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'" },
    }));
}
