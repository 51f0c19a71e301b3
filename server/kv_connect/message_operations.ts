// The calls of Deno KV as messages, for WebSockets and for the node's own program.
// docs/websocket.md describes them.

import { WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import {
  ATOMIC_WRITE_OUTPUT,
  type MessageCodec,
  SNAPSHOT_READ_OUTPUT,
  WATCH,
} from "@raftkv/core/kv-connect";
import * as z from "zod";
import { addZodIssue, textSchema, timeout, zodErrorOption } from "../operations/fields.ts";
import { idempotencyKey, requestKeyOf } from "../operations/idempotency_key.ts";
import { DecodedMessage, type MessageOperation, messageSchema } from "../operations/operation.ts";
import type { ServiceResponse } from "../service/calls/service_call.ts";
import { runRemainingSteps, runSteps } from "../steps.ts";
import { LINEARIZABLE } from "./call.ts";
import type { Databases } from "./databases.ts";
import {
  decodeReadToStoreRanges,
  decodeWriteToStoreCommand,
  parseMessage,
  READ_TIMEOUT_MS_DEFAULT,
  WRITE_TIMEOUT_MS_DEFAULT,
} from "./requests.ts";
import {
  type DeferredLargeResponse,
  readRangesAlreadyAuthorized,
  type SnapshotReadResult,
} from "./snapshot_read.ts";
import type { KeysWatchOpener } from "../websocket/deno_kv_watches.ts";
import { openWatch } from "./watches.ts";

/** A message of KV Connect as an operation takes it. */
type RequestMessage = Uint8Array | DecodedMessage;

/**
 * The schema of a KV Connect message: base64 over a WebSocket, and bytes or an object from the program
 * that embeds the node.
 */
const ENCODED_MESSAGE_SCHEMA: z.ZodType<RequestMessage> = z.custom<string | RequestMessage>(
  (given) =>
    typeof given === "string" || given instanceof Uint8Array || given instanceof DecodedMessage,
  zodErrorOption("must be a string"),
).transform((given, context) => {
  if (typeof given !== "string") return given;
  let bytes: Uint8Array;
  try {
    bytes = Uint8Array.fromBase64(given);
  } catch {
    return addZodIssue(context, "is not base64");
  }
  if (bytes.length <= WEBSOCKET_REQUEST_BYTES_MAX) return bytes;
  const problem = `has more than ${WEBSOCKET_REQUEST_BYTES_MAX / 1_024} KiB: use HTTP`;
  return addZodIssue(context, problem, { code: "body_too_large" });
});

const FIELDS = { database: textSchema, message: ENCODED_MESSAGE_SCHEMA, timeout };
const SNAPSHOT_READ_SCHEMA = messageSchema("snapshotRead", FIELDS);
const WATCH_SCHEMA = messageSchema("watchKeys", FIELDS);
const ATOMIC_WRITE_SCHEMA = messageSchema("atomicWrite", { ...FIELDS, idempotencyKey });

/**
 * The result of a read whose response is too large for a WebSocket. Such a response needs reserved
 * memory and streaming, which only HTTP has.
 */
const READ_TOO_LARGE_RESPONSE: ServiceResponse = { json: '{"isLarge":true}' };

/** Returns the message operations for Deno KV: `snapshotRead` and `atomicWrite`. */
export function denoKvOperations(
  { node, writes, databaseOf }: Databases,
): readonly MessageOperation[] {
  const parseRead: MessageOperation["parseCall"] = (fields, { isDirect }) => {
    const { database: name, message, timeout: timeoutMs = READ_TIMEOUT_MS_DEFAULT } =
      SNAPSHOT_READ_SCHEMA.parse(
        fields,
      );
    const database = databaseOf(name);
    const wanted = runRemainingSteps(decodeReadToStoreRanges(database, message));
    return {
      kind: "read",
      needs: wanted,
      freshness: LINEARIZABLE,
      timeoutMs,
      respond(store, { caller }) {
        const call = { node, database, caller, timeoutMs, isDenoClient: false };
        const read = readRangesAlreadyAuthorized(call, { store, wanted });
        const respond = (read: SnapshotReadResult) => readResponseOf(read, { message, isDirect });
        return read instanceof Promise ? read.then(respond) : respond(read);
      },
    };
  };
  const parseWrite: MessageOperation["parseCall"] = (fields, { isDirect }) => {
    const request = ATOMIC_WRITE_SCHEMA.parse(fields);
    const { message, timeout: timeoutMs = WRITE_TIMEOUT_MS_DEFAULT } = request;
    const database = databaseOf(request.database);
    return {
      kind: "node",
      // Only a token is required here. The permissions for the keys are checked when the write is
      // proposed.
      needs: { kind: "token" },
      async respond({ host }, caller, { client: connection, onQueued }) {
        const call = {
          node,
          database,
          caller,
          connection,
          onQueued,
          timeoutMs,
          isDenoClient: false,
        };
        const command = await runSteps(decodeWriteToStoreCommand(database, message), host);
        const named = { ...command, ...requestKeyOf(request) };
        const output = await writes.write(call, named, { sendHead: undefined });
        return responseOf(output, ATOMIC_WRITE_OUTPUT, { message, isDirect });
      },
    };
  };
  return [{ ...SNAPSHOT_READ_SCHEMA, parseCall: parseRead }, {
    ...ATOMIC_WRITE_SCHEMA,
    parseCall: parseWrite,
  }];
}

/** Returns the function that opens the watches of Deno KV on a WebSocket. */
export function keysWatchOpener({ node, databaseOf }: Databases): KeysWatchOpener {
  return async (fields, caller) => {
    const { database, message, timeout: timeoutMs = READ_TIMEOUT_MS_DEFAULT } = WATCH_SCHEMA.parse(
      fields,
    );
    const call = { node, database: databaseOf(database), caller, timeoutMs, isDenoClient: false };
    return await openWatch(call, runRemainingSteps(parseMessage(WATCH, message)));
  };
}

/** How a request has come, which decides the form of its response. */
interface RequestForm {
  readonly message: RequestMessage;
  readonly isDirect: boolean | undefined;
}

function readResponseOf(
  read: SnapshotReadResult,
  form: RequestForm,
): ServiceResponse | Promise<ServiceResponse> {
  if (!("view" in read)) return responseOf(read, SNAPSHOT_READ_OUTPUT, form);
  if (form.isDirect) return largeDirectResponseOf(read, form);
  read.view[Symbol.dispose]();
  return READ_TOO_LARGE_RESPONSE;
}

async function largeDirectResponseOf(
  read: DeferredLargeResponse,
  { message }: RequestForm,
): Promise<ServiceResponse> {
  using _ = read.view;
  const whole = await (message instanceof Uint8Array ? read.whole() : read.unencoded());
  return { json: "", direct: { message: whole } };
}

/** Returns a response of KV Connect in the form in which its request has come. */
function responseOf<Output extends object>(
  output: Output,
  codec: MessageCodec<Output>,
  { message, isDirect }: RequestForm,
): ServiceResponse {
  if (!isDirect) return { json: `{"message":"${codec.encode(output).toBase64()}"}` };
  return {
    json: "",
    direct: { message: message instanceof Uint8Array ? codec.encode(output) : output },
  };
}
