// The messages between a program and a node in its own process. They are objects, and neither side
// keeps or changes one that it has passed on.

import type { FailureBody } from "./failures.ts";
import type { OperationName } from "./operations.ts";

/** A request to the node in the same process. */
export interface DirectRequest {
  /** The name of the operation. */
  readonly op: OperationName;
  /** The fields that are integers, booleans or short strings. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The other fields as JSON, which the node validates like the body of an HTTP request. */
  readonly body?: string | undefined;
  /** The request of an operation of Deno KV. Its response has the same form, bytes or object. */
  readonly message?: Uint8Array | { readonly fields: object } | undefined;
  /** The client's access token. */
  readonly token?: string | undefined;
  /** Whether it is a read that no renewal waits for. */
  readonly mayWait?: boolean;
}

/** The response of the node in the same process. It has one of the first four fields. */
export interface DirectResponse {
  /** The result as JSON. */
  readonly json?: string;
  /** The result of a read of keys, in which each `value` is still JSON. */
  readonly entries?: object;
  /** The response of an operation of Deno KV. */
  readonly message?: object;
  /** The failure. */
  readonly error?: FailureBody["error"];
  /** The node that responds. It is the same object for as long as it says the same. */
  readonly from: {
    readonly nodeId: string | null;
    readonly leaderId: string | null;
    readonly clusterId?: string;
    readonly storeId?: string | null;
    readonly membersIndex?: number;
  };
}

/** Passes a request to the node, which responds exactly once, and starts writes in their order. */
export type SendDirect = (
  request: DirectRequest,
  respond: (response: DirectResponse) => void,
) => void;
