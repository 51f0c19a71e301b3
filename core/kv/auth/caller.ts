// The sender of a request. Once a cluster uses tokens or the audit, the log entry of a client's
// command has the sender before that command.
//
// ```text
// version u8 = 2, credential, address, request id, command (command_codec.ts)
// ```

import { ByteReader } from "../../codec/byte_reader.ts";
import { ByteWriter } from "../../codec/byte_writer.ts";

/** The sender of a request. Each field has at most 255 ASCII characters. */
export interface Caller {
  /**
   * The hash of the sender's token, the credential of its certificate, or a built-in credential
   * from {@linkcode VOUCHED}. Empty if it has none, or if the node ignores its token.
   */
  readonly credential: string;
  /** The sender's IP address; empty if unknown. */
  readonly address: string;
  /** The id of the request; empty if it has none. */
  readonly requestId: string;
}

/** A caller of whom nothing is known. */
export const ANONYMOUS: Caller = { credential: "", address: "", requestId: "" };

/**
 * The built-in credentials, which a node authenticates from its own settings instead of from stored
 * tokens. `root`: the node's root token, with all rights. `member`: the token that nodes derive
 * from the cluster's secret, with the right `members`. `visitor`: a node of a cluster without a
 * secret, with no rights. Nodes of a custom state machine grant more
 * (`server/auth/machine_guard.ts`). No hash or name of a stored token has this form.
 */
export const VOUCHED: Readonly<Record<"root" | "member" | "visitor", string>> = {
  root: "(root)",
  member: "(member)",
  visitor: "(visitor)",
};

/** Returns the payload of a log entry: the encoded caller, followed by an encoded command. */
export function withCaller(command: Uint8Array, caller: Caller): Uint8Array {
  const writer = new ByteWriter(callerBytesMaxOf(caller) + command.length);
  writeCaller(writer, caller);
  writer.raw(command);
  return writer.finish();
}

/** Writes the part of a payload that precedes its command. */
export function writeCaller(writer: ByteWriter, { credential, address, requestId }: Caller): void {
  writer.u8(PAYLOAD_VERSION_WITH_CALLER);
  writer.byteString(credential);
  writer.byteString(address);
  writer.byteString(requestId);
}

/** Returns an upper bound of the bytes that {@linkcode writeCaller} writes. */
export function callerBytesMaxOf({ credential, address, requestId }: Caller): number {
  return 16 + credential.length + address.length + requestId.length;
}

/**
 * Splits the payload of an entry into its caller and its encoded command.
 *
 * @throws {DecodeError} if the caller is malformed
 */
export function splitCaller(
  payload: Uint8Array,
): { readonly caller: Caller; readonly encoded: Uint8Array } {
  if (payload[0] !== PAYLOAD_VERSION_WITH_CALLER) return { caller: ANONYMOUS, encoded: payload };
  const reader = new ByteReader(payload);
  reader.u8();
  const text = () => reader.byteString(CALLER_FIELD_BYTES_MAX);
  const caller = { credential: text(), address: text(), requestId: text() };
  return { caller, encoded: reader.raw(reader.remainingBytes) };
}

/**
 * Returns the position of the command in the payload of an entry, without decoding the caller.
 *
 * @throws {DecodeError} if the payload ends within the caller
 */
export function commandOffsetIn(payload: Uint8Array): number {
  if (payload[0] !== PAYLOAD_VERSION_WITH_CALLER) return 0;
  const reader = new ByteReader(payload);
  reader.u8();
  for (let field = 0; field < 3; field++) reader.bytes();
  return reader.offsetBytes;
}

/** Maximum length of each field of a caller: credential, address and request id. */
export const CALLER_FIELD_BYTES_MAX = 255;

const PAYLOAD_VERSION_WITH_CALLER = 2;
