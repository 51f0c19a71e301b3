// The fields of a row in the table of commands (`command_table.ts`). None has a default, so a new
// kind of command must define them all.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { VersionName } from "../../versions.ts";
import type { Permission } from "../auth/authorize.ts";
import type { KvReader } from "../mvcc/reader.ts";
import type { KvState } from "../state.ts";
import type { Command, Idempotent, LeaderCommand } from "./command.ts";
import type { CommandResult, RefusalReason } from "./result.ts";

/** All that the store knows about one kind of command. */
export interface CommandDefinition<C extends Command> {
  /** The byte that identifies this kind of command in the log. */
  readonly tag: number;
  /**
   * The first version of the state that supports this kind of command. It is given by name so that
   * it cannot be `latest`, which changes between releases.
   */
  readonly firstVersion: VersionName;
  /** Who proposes this kind of command. The store checks no token for the leader's own commands. */
  readonly sender: C extends LeaderCommand ? "leader" : "client";
  /** Whether the command may carry a request key (a session reference or an idempotency key). */
  readonly takesRequestKey: C extends unknown ? "once" extends keyof C ? true : false : never;
  write(writer: ByteWriter, command: C): void;
  /** Decodes the command's fields. Throws a `DecodeError` if they are malformed, or exceed a limit. */
  read(reader: ByteReader, requestKey: Idempotent): C;
  /** Returns the permissions that a caller needs. */
  permissions(command: C): readonly Permission[];
  /**
   * Returns an upper bound of the memory that the command adds to the state, with the exceptions that
   * `growthBytesOf` names. A full store still accepts a command for which this is 0.
   */
  growthBytes(command: C): number;
  /**
   * Estimates the command's work, where 1 is the write of one small key. `copyCost` is the work of
   * replicating its bytes.
   */
  cost(command: C, known: { readonly store: KvReader; readonly copyCost: number }): number;
  /**
   * Whether the command counts as quick to apply. While one that is not quick is pending, followers
   * wait the full election timeout for a silent leader, which may be busy applying it.
   */
  isQuick(command: C): boolean;
  /** Executes the command. A refused command changes no key. */
  apply(state: KvState, command: C): CommandResult | RefusalReason;
}

/** A table with one `CommandDefinition` for each kind of command. */
export type CommandDefinitions<C extends Command> = {
  readonly [Kind in C["kind"]]: CommandDefinition<Extract<C, { readonly kind: Kind }>>;
};
