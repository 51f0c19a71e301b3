// The releases of a program with its own state machine, and the places where its nodes run.

import { defineStateMachine, type OpenOptions } from "@raftkv/embed";
import type { NodeEvent } from "@raftkv/server";
import { Ports } from "../../../tools/harness/ports.ts";
import { TemporaryDirectory } from "../../../tools/harness/temporary_directory.ts";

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

/** The secret of the clusters. */
export const SECRET = "a-secret-of-the-cluster";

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
