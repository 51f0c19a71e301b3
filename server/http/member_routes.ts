/**
 * The route by which the nodes of a program's own state machine find each other, join and heal.
 *
 * @module
 */

import { type Context, Hono } from "hono";
import { ApiError, OPERATIONS } from "@raftkv/core/api";
import type { Credentials } from "../auth/credentials.ts";
import { bearerIn, hashOf } from "../auth/tokens.ts";
import { TIMEOUT_MS_DEFAULT } from "../operations/fields.ts";
import {
  changeCall,
  changeMembers,
  members,
  type MemberService,
  membersResponse,
} from "../operations/members.ts";
import type { TimeLimit } from "../service/kv_service.ts";
import { newResponse } from "./adapter.ts";

/** A node with any state machine. */
export interface MemberRoutesNode extends MemberService {
  /** Resolves when the node has applied all that was committed before the call. */
  readable(limit: TimeLimit): Promise<void>;
}

/** Returns the routes of `/cluster/members`. Such a node has no roles, so only its own files admit a caller. */
export function memberRoutes(node: MemberRoutesNode, credentials: Credentials): Hono {
  const { path } = OPERATIONS.members;
  const app = new Hono();
  const reply = (c: Context, body: string) => {
    const headers = { "content-type": "application/json", "raftkv-node": node.nodeId };
    return newResponse(c, { status: 200, headers, body });
  };
  app.use(path, (c, next) => {
    const token = bearerIn(c.req.header("authorization"));
    if (token !== undefined && credentials.vouched.has(hashOf(token))) return next();
    throw new ApiError(
      "unauthenticated",
      "The node accepts only the token of its root token file.",
    );
  });
  app.get(path, async (c) => {
    const { consistency, timeout = TIMEOUT_MS_DEFAULT } = members.parse(c.req.query());
    if (consistency !== "stale") await node.readable({ timeoutMs: timeout });
    return reply(c, JSON.stringify(membersResponse(node, node.membership())));
  });
  app.post(path, async (c) => {
    const body = await c.req.json<object>().catch(() =>
      Promise.reject(new ApiError("invalid_json"))
    );
    const request = changeMembers.parse({ ...body, ...c.req.query() });
    return reply(c, (await changeCall(request, node.host).respond(node)).json);
  });
  return app;
}
