// Reads and writes of Deno KV as messages, for WebSockets and for the node's own program.
// docs/websocket.md describes them.

import { ATOMIC_WRITE_OUTPUT } from "@raftkv/core/kv-connect";
import type * as z from "zod";
import { refuse, text, timeout } from "../operations/fields.ts";
import { idempotencyKey, requestKeyOf } from "../operations/idempotency_key.ts";
import { type MessageOperation, messageSchema } from "../operations/operation.ts";
import type { ServiceResponse } from "../service/calls/service_call.ts";
import { finishSteps, runSteps } from "../steps.ts";
import type { AtomicWrites } from "./atomic_writes.ts";
import { type DatabaseNode, LINEARIZABLE } from "./call.ts";
import { recentDatabases } from "./database.ts";
import { READ_MS, translateRead, translateWrite, WRITE_MS } from "./requests.ts";
import { beginRead } from "./snapshot_read.ts";

/** The node translates a read of this size in one step. */
const MESSAGE_BYTES_MAX = 32_768;

const message: z.ZodType<Uint8Array> = text.transform((given, context) => {
  let bytes: Uint8Array;
  try {
    bytes = Uint8Array.fromBase64(given);
  } catch {
    return refuse(context, "is not base64");
  }
  if (bytes.length <= MESSAGE_BYTES_MAX) return bytes;
  return refuse(context, "has more than 32 KiB: use HTTP", { code: "body_too_large" });
});

const READ = messageSchema("snapshotRead", { database: text, message, timeout });
const WRITE = messageSchema("atomicWrite", { database: text, message, timeout, idempotencyKey });

/** A large response needs a window, and only HTTP sends it in pieces. */
const LARGE: ServiceResponse = { json: '{"isLarge":true}' };

/** Returns the two operations of a node. */
export function denoKvOperations(
  node: DatabaseNode,
  writes: AtomicWrites,
): readonly MessageOperation[] {
  const databaseOf = recentDatabases(node.service.clusterId);
  const parseRead: MessageOperation["parseCall"] = (fields) => {
    const { database: name, message, timeout: timeoutMs = READ_MS } = READ.parse(fields);
    const database = databaseOf(name);
    const wanted = finishSteps(translateRead(database, message));
    return {
      kind: "read",
      needs: wanted,
      freshness: LINEARIZABLE,
      timeoutMs,
      async respond(store, { caller }) {
        const call = { node, database, caller, timeoutMs, isDenoClient: false };
        const output = await beginRead(call, { store, wanted });
        return output instanceof Uint8Array ? responseOf(output) : LARGE;
      },
    };
  };
  const parseWrite: MessageOperation["parseCall"] = (fields, { connection }) => {
    const request = WRITE.parse(fields);
    const { message, timeout: timeoutMs = WRITE_MS } = request;
    const database = databaseOf(request.database);
    return {
      kind: "node",
      // The write's own calls check the permissions for its keys.
      needs: { kind: "token" },
      async respond({ host }, caller) {
        const call = { node, database, caller, connection, timeoutMs, isDenoClient: false };
        const { command } = await runSteps(translateWrite(database, message), host);
        const named = { ...command, ...requestKeyOf(request) };
        const output = await writes.write(call, named, { sendHead: undefined });
        return responseOf(ATOMIC_WRITE_OUTPUT.encode(output));
      },
    };
  };
  return [{ ...READ, parseCall: parseRead }, { ...WRITE, parseCall: parseWrite }];
}

function responseOf(output: Uint8Array): ServiceResponse {
  return { json: `{"message":"${output.toBase64()}"}` };
}
