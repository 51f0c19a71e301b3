// The guide's candidate hands over its leadership on SIGTERM, whatever it is doing.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { Program } from "../support/harness/program.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { heavy } from "../support/heavy.ts";

/** Passes connections on to a node, and drops the first response for which `isLost` holds. */
class LossyRelay implements Disposable {
  hasLost = false;
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });

  constructor(nodeUrl: string, isLost: () => Promise<boolean>) {
    void this.#accept(Number(new URL(nodeUrl).port), isLost);
  }

  get url(): string {
    return `http://127.0.0.1:${this.#listener.addr.port}`;
  }

  [Symbol.dispose](): void {
    this.#listener.close();
  }

  async #accept(port: number, isLost: () => Promise<boolean>): Promise<void> {
    for await (const client of this.#listener) {
      const node = await Deno.connect({ hostname: "127.0.0.1", port });
      const responses = new TransformStream<Uint8Array, Uint8Array>({
        transform: async (bytes, passed) => {
          if (!this.hasLost && await isLost()) this.hasLost = true;
          else passed.enqueue(bytes);
        },
      });
      void Promise.allSettled([
        client.readable.pipeTo(node.writable),
        node.readable.pipeThrough(responses).pipeTo(client.writable),
      ]);
    }
  }
}

Deno.test(
  "the coordination guide's election program resigns on SIGTERM even while a write awaits its response",
  heavy,
  async () => {
    await using kv = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
    using relay = new LossyRelay(
      kv.node.url,
      async () => await kv.get("scheduler/last-tick") !== null,
    );
    using directory = new TemporaryDirectory();
    const block = readBlocks("docs/guides/coordination.md").find((text) =>
      text.includes("kv.elect(")
    )!;
    const text = block.replace("http://localhost:8001", relay.url).replace("ttl: 10", "ttl: 600");
    await using leader = new Program(Deno.execPath(), [
      ...["run", "--quiet", "--allow-all", `--config=${CHECKOUT}deno.json`],
      directory.write("leader.ts", text),
    ]);

    await until("the first write to be applied", () => relay.hasLost);
    leader.signal("SIGTERM");

    assertEquals([(await leader.ended).code, leader.stderr], [0, ""]);
    assertEquals(await kv.elected("scheduler"), null);
  },
);
