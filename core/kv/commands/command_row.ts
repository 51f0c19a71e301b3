// The columns of the table of commands. None has a default, so a new kind must decide each.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { VersionName } from "../../versions.ts";
import type { Permission } from "../auth/authorize.ts";
import type { KvReader } from "../mvcc/range.ts";
import type { KvState } from "../state.ts";
import type { Command, Idempotent, LeaderCommand } from "./command.ts";
import type { CommandResult, RefusalReason } from "./result.ts";

/** All that the store knows about one kind of command. */
export interface CommandRow<C extends Command> {
  /** The byte of the kind in the log. */
  readonly tag: number;
  /** The first version of the state that has the kind. It is a name, so that it cannot be `latest`. */
  readonly firstVersion: VersionName;
  /** The proposer. The store checks no token for a command of the leader. */
  readonly sender: C extends LeaderCommand ? "leader" : "client";
  /** Whether it may have a request key. */
  readonly takesRequestKey: C extends unknown ? "once" extends keyof C ? true : false : never;
  /** Returns the first version that has all its parts, such as operations. Null if it has no parts. */
  readonly partsVersion: ((command: C) => number) | null;
  write(writer: ByteWriter, command: C): void;
  /** Reads its fields. It fails the reader if they are malformed, or exceed a limit. */
  read(reader: ByteReader, requestKey: Idempotent): C;
  /** Returns the permissions that a caller needs. */
  permissions(command: C): readonly Permission[];
  /** Returns the most memory that it adds. A full store accepts a command that adds none. */
  growthBytes(command: C): number;
  /** Estimates its work in writes of one small key. `copyCost` is the work of replicating its bytes. */
  cost(command: C, known: { readonly store: KvReader; readonly copyCost: number }): number;
  /** Whether it visits a few thousand keys at most. */
  isQuick(command: C): boolean;
  /** Executes it. A refused command changes no key. */
  apply(state: KvState, command: C): CommandResult | RefusalReason;
}

/** The rows of a union of commands, by kind. */
export type CommandRows<C extends Command> = {
  readonly [Kind in C["kind"]]: CommandRow<Extract<C, { readonly kind: Kind }>>;
};
