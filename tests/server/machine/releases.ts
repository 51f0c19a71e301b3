// The releases of a program with its own state machine, and the places where its nodes run.

import { assertEquals } from "@std/assert";
import { concatBytes } from "@raftkv/core/bytes";
import { encodeMachineEntry } from "@raftkv/core/machine";
import {
  configurationOf,
  type Entry,
  type LogIndex,
  type NodeId,
  type Term,
} from "@raftkv/core/raft";
import { defineStateMachine, type OpenOptions } from "@raftkv/embed";
import type { NodeEvent } from "@raftkv/server";
import { encodeBackup } from "../../../storage/tools/backup.ts";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { positionOf } from "../../support/storage/fixtures.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";

/** Returns an account of 100 whose withdrawals cost a fee from version 2 on. */
export function accountOf(versions: readonly number[]) {
  return defineStateMachine({
    versions,
    initial: () => 100,
    apply: (left, sum: number, { version }) => ({
      state: left - sum - (version - 1),
      result: version,
    }),
    query: (left) => left,
  });
}

/** Returns the log entry of a payload. */
export function entryOf(payload: Uint8Array): Entry {
  return { index: 1 as LogIndex, term: 1 as Term, kind: "command", timeMs: 1, payload };
}

/** Returns the log entry that begins a cluster version. */
export function versionEntryOf(clusterVersion: number): Entry {
  const storeId = "0".repeat(16);
  return entryOf(encodeMachineEntry({ kind: "set_version", clusterVersion, version: 1, storeId }));
}

/** The secret of the clusters. */
export const SECRET = "a-secret-of-the-cluster";

/** Returns a shell that has the secret as its token. */
export function shellAt(url: string) {
  const env = { RAFTKV_ENDPOINTS: url, RAFTKV_TOKEN: SECRET };
  return (line: string) => raftkv(line.split(" "), { env });
}

/** The directories and ports of three members and a newcomer. */
export class Places extends AsyncDisposableStack {
  readonly events: NodeEvent[] = [];
  readonly root = this.use(new TemporaryDirectory()).path;
  readonly #ports = this.use(new Ports());

  /** The messages of the errors that the nodes have survived. */
  get errors(): readonly string[] {
    return this.events.flatMap((event) => event.kind === "internal_error" ? `${event.error}` : []);
  }

  urlOf(at: number): string {
    return `http://127.0.0.1:${this.#ports.numbers[at]}`;
  }

  /** Returns the options of a node without peers. */
  alone(at = 0) {
    return {
      directory: `${this.root}/${at}`,
      timeoutMs: 60_000,
      onEvent: (event: NodeEvent) => void this.events.push(event),
    } satisfies OpenOptions;
  }

  /** Returns the options of a node with a port. */
  listening(at = 0) {
    return { ...this.alone(at), listen: new URL(this.urlOf(at)).host, secret: SECRET };
  }

  /** Returns the options of one of three founders. */
  member(at: number) {
    const members = Object.fromEntries([0, 1, 2].map((each) => [`n${each + 1}`, this.urlOf(each)]));
    return { ...this.listening(at), id: `n${at + 1}`, members };
  }

  /** Restores a backup of `machine` into the directory of the first node, as a cluster of one. */
  async restore(
    machine: { readonly revision: number; snapshot(): Iterable<Uint8Array> },
  ): Promise<void> {
    const [nodeId, file, url] = ["n1" as NodeId, `${this.root}/old.backup`, this.urlOf(0)];
    const header = {
      identity: { clusterId: "0".repeat(32), nodeId },
      takenAtMs: 1,
      revision: machine.revision,
      point: {
        last: positionOf(machine.revision, 1),
        configuration: configurationOf([{ id: nodeId, url }]),
      },
    };
    await Deno.writeFile(file, concatBytes([...encodeBackup(header, machine.snapshot())]));
    const place = `--data ${this.alone().directory} --cluster n1=${url} --id n1`;
    const { code, stderr } = await shellAt(url)(`snapshot restore ${file} ${place}`);
    assertEquals(code, 0, stderr);
  }

  /** Returns the names of the files with a prefix in the directory of a node. */
  filesOf(prefix: string, at = 0): readonly string[] {
    return Array.from(Deno.readDirSync(`${this.root}/${at}`), ({ name }) => name)
      .filter((name) => name.startsWith(prefix));
  }
}
