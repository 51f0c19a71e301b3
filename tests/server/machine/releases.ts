// The releases of a program with its own state machine, and the places where its nodes run.

import { encodeMachineEntry } from "@raftkv/core/machine";
import type { Entry, LogIndex, Term } from "@raftkv/core/raft";
import { defineStateMachine, type OpenOptions } from "@raftkv/embed";
import type { NodeEvent } from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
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

  /** Returns the names of the files with a prefix in the directory of a node. */
  filesOf(prefix: string, at = 0): readonly string[] {
    return Array.from(Deno.readDirSync(`${this.root}/${at}`), ({ name }) => name)
      .filter((name) => name.startsWith(prefix));
  }
}
