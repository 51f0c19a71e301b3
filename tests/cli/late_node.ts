// A node that comes and goes at one address, and commands that run meanwhile.

import { run } from "@raftkv/cli";
import type { Kv } from "@raftkv/client";
import type { RunningNode } from "@raftkv/server";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { FakeSurroundings, type Given } from "./fake_surroundings.ts";

/** A run of the program that has begun. Disposing it asks it to stop, and waits for its end. */
export interface Started extends AsyncDisposable {
  readonly surroundings: FakeSurroundings;
  readonly code: Promise<number>;
}

/** Starts the program with the words of a line. */
export function startCommand(line: string, given: Given): Started {
  const surroundings = new FakeSurroundings(line.split(" "), given);
  const code = run(surroundings);
  const dispose = async () => {
    surroundings.stop("terminate");
    await code;
  };
  return { surroundings, code, [Symbol.asyncDispose]: dispose };
}

/** A node with a data directory, which does not run at first. */
export class LateNode implements AsyncDisposable {
  readonly #ports = new Ports();
  readonly #listen = `127.0.0.1:${this.#ports.numbers[0]}`;
  #node: RunningNode | undefined;
  readonly site = new InProcessCluster();
  readonly env = { RAFTKV_ENDPOINTS: `http://${this.#listen}` };

  /** Starts it, and returns a client, which has the root token if the node needs one. */
  async start(flags: Readonly<Record<string, string>> = {}): Promise<Kv> {
    this.#node = await this.site.start({ listen: this.#listen, ...flags });
    return this.site.connect(
      this.#node,
      "root-token-file" in flags ? { token: this.site.root } : {},
    );
  }

  async stop(): Promise<void> {
    await this.#node?.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.site[Symbol.asyncDispose]();
    this.#ports[Symbol.dispose]();
  }
}
