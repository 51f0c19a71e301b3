/**
 * Reads database, operation and token from a request of KV Connect.
 *
 * @module
 */

import { checkDatabaseName } from "@raftkv/client/kv-connect";
import { ApiError } from "@raftkv/core/api";
import type { HttpRequest } from "@raftkv/server/listener";
import { reasonOf } from "../../failures.ts";

/** The destination of a request, and its sender. */
export interface Route {
  readonly database: string;
  readonly operation: "metadata" | "snapshot_read" | "atomic_write" | "watch";
  readonly token: string | undefined;
}

const PATH = /^(?:\/deno\/([^/]+)(?:\/(snapshot_read|atomic_write|watch))?)?\/?$/;

/** Returns the route of a request, or the reason why it has none. */
export function parseRoute({ method, path, headers, failure }: HttpRequest): Route | ApiError {
  if (failure !== null) return failure;
  const [matched, database = "default", operation = "metadata"] = PATH.exec(path) ?? [];
  if (matched === undefined || method !== "POST") {
    return new ApiError("route_not_found", "This proxy serves Deno.openKv at / and /deno/NAME.");
  }
  try {
    checkDatabaseName(database);
  } catch (error) {
    return new ApiError("invalid_argument", reasonOf(error));
  }
  const [, token] = /^Bearer +([!-~]+)$/i.exec(headers.get("authorization") ?? "") ?? [];
  return { database, operation: operation as Route["operation"], token };
}
