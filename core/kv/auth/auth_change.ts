// Roles and tokens, and the encoding of their changes in the log and in snapshots.
//
// ```text
// change  kind u8
//   1 settings      enabled u8, audit u8          each 0 off, 1 on, 2 as it is
//   2 put_role      name, prefixes to read, prefixes to write, rights (u8 each)
//   3 delete_role   name
//   4 create_token  name, hash, names of roles, expiresMs varint or 0
//   5 revoke_token  name
// ```

import { type Right, RIGHTS } from "../../api/operations/access.ts";
import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { EnumCodec } from "../../codec/enum_codec.ts";
import { LIMITS } from "../../limits.ts";
import type { Key } from "../records/key.ts";

/** A named set of permissions. */
export interface AuthRole {
  /** The unique name of the role. */
  readonly name: string;
  /** The key prefixes that the role may read. */
  readonly read: readonly Key[];
  /** The key prefixes that the role may write. */
  readonly write: readonly Key[];
  /** The role's administrative rights, such as compaction or managing members. */
  readonly rights: readonly Right[];
}

/** A token as the store keeps it. */
export interface AuthToken {
  /** The unique name of the token. */
  readonly name: string;
  /**
   * The SHA-256 of the token's secret in base64url. For a token that is bound to a client
   * certificate, the credential of its common name instead (`certificate.ts`).
   */
  readonly hash: string;
  /** The names of the token's roles. */
  readonly roles: readonly string[];
  /** The wall-clock time at which the token expires, in milliseconds since 1970; 0 for never. */
  readonly expiresMs: number;
}

/**
 * A change of the access settings, of a role or of a token. A setting that is null is left
 * unchanged.
 */
export type AuthChange =
  | { readonly kind: "settings"; readonly enabled: boolean | null; readonly audit: boolean | null }
  | { readonly kind: "put_role"; readonly role: AuthRole }
  | { readonly kind: "create_token"; readonly token: AuthToken }
  | { readonly kind: "delete_role" | "revoke_token"; readonly name: string };

/** Writes a change of access settings, roles or tokens, as the log and snapshots contain it. */
export function writeAuthChange(writer: ByteWriter, change: AuthChange): void {
  const writeAll = (texts: readonly string[]) =>
    writer.list(texts, (text) => writer.byteString(text));
  writer.u8(AUTH_CHANGE_KIND_TAGS.tagOf(change.kind));
  switch (change.kind) {
    case "settings":
      writer.u8(OFF_ON_UNCHANGED_BY_TAG.indexOf(change.enabled));
      return writer.u8(OFF_ON_UNCHANGED_BY_TAG.indexOf(change.audit));
    case "put_role":
      writer.byteString(change.role.name);
      writeAll(change.role.read);
      writeAll(change.role.write);
      return writer.list(change.role.rights, (right) => writer.u8(RIGHTS.indexOf(right)));
    case "create_token":
      writer.byteString(change.token.name);
      writer.byteString(change.token.hash);
      writeAll(change.token.roles);
      return writer.varint(change.token.expiresMs);
    default:
      return writer.byteString(change.name);
  }
}

/**
 * Reads what {@linkcode writeAuthChange} wrote.
 *
 * @throws {DecodeError} if the next bytes are not a valid change
 */
export function readAuthChange(reader: ByteReader): AuthChange {
  const text = () => reader.byteString(LIMITS.keyBytesMax) as Key;
  const texts = () => reader.list(1, text);
  const kind = AUTH_CHANGE_KIND_TAGS.nameOf(reader.u8()) ??
    reader.fail("Change is of an unknown kind");
  switch (kind) {
    case "settings":
      return {
        kind,
        enabled: readValueByIndexByte(reader, OFF_ON_UNCHANGED_BY_TAG),
        audit: readValueByIndexByte(reader, OFF_ON_UNCHANGED_BY_TAG),
      };
    case "put_role": {
      const rights = () => reader.list(1, () => readValueByIndexByte(reader, RIGHTS));
      return { kind, role: { name: text(), read: texts(), write: texts(), rights: rights() } };
    }
    case "create_token":
      return {
        kind,
        token: { name: text(), hash: text(), roles: texts(), expiresMs: reader.varint() },
      };
    default:
      return { kind, name: text() };
  }
}

function readValueByIndexByte<T>(reader: ByteReader, values: readonly T[]): T {
  const value = values[reader.u8()];
  return value === undefined ? reader.fail("Access setting or right has an unknown code") : value;
}

const OFF_ON_UNCHANGED_BY_TAG = [false, true, null];

const AUTH_CHANGE_KIND_TAGS = new EnumCodec<AuthChange["kind"]>({
  settings: 1,
  put_role: 2,
  delete_role: 3,
  create_token: 4,
  revoke_token: 5,
});
