/**
 * A single new node of any release: each request always gets the same response there.
 *
 * @module
 */

import { Ports } from "../../tools/harness/ports.ts";
import { ServedNode } from "../../tools/harness/served_node.ts";
import { until } from "../../tools/harness/until.ts";

/** A cluster of one node, removed with its directory at the end of the test. */
export class LoneNode implements AsyncDisposable {
  readonly url: string;
  readonly #ports = new Ports();
  readonly #directory: string = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly #node: ServedNode;

  private constructor(main: string | undefined) {
    this.url = `http://127.0.0.1:${this.#ports.numbers[0]}`;
    this.#node = new ServedNode({
      id: "n1",
      url: this.url,
      dataDir: `${this.#directory}/n1`,
      origin: ["--id", "n1"],
      flags: [],
      ...main === undefined ? {} : { main },
    });
  }

  /** Starts it and waits until it leads. */
  static async start(main?: string): Promise<LoneNode> {
    const alone = new LoneNode(main);
    alone.#node.start();
    await until("the node to lead", () => alone.#node.client.leader());
    return alone;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#node[Symbol.asyncDispose]();
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#directory, { recursive: true });
  }
}
