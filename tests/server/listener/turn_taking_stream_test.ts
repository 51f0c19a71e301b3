import { assertEquals, assertRejects } from "@std/assert";
import { Intake } from "../../../server/flow/mod.ts";
import { TurnTakingStream } from "../../../server/listener/turn_taking_stream.ts";
import { ManualClock } from "../../support/host.ts";

/** Connections that always have a byte, on a node whose round has no room for another read. */
class BusyNode {
  readonly #slices: (() => void)[] = [];
  readonly #intake = new Intake(
    { clock: new ManualClock(), scheduler: { defer: (slice) => this.#slices.push(slice) } },
    0,
    1,
  );

  connect(credential: string, address: string): TurnTakingStream {
    const raw = {
      read: () => Promise.resolve(1),
      write: () => Promise.resolve(1),
      closeWrite: () => Promise.resolve(),
      close() {},
    };
    const stream = new TurnTakingStream(raw, this.#intake);
    stream.client = { credential, address };
    return stream;
  }

  /** Runs all slices, once the reads that have begun wait for them. */
  async runSlices(): Promise<void> {
    await Promise.resolve();
    while (this.#slices.length > 0) this.#slices.shift()!();
  }
}

Deno.test("waiting reads take turns by token, or by address without one, and then by connection", async () => {
  const node = new BusyNode();
  const streams = {
    flood1: node.connect("flood", "10.0.0.1"),
    flood2: node.connect("flood", "10.0.0.2"),
    flood3: node.connect("flood", "10.0.0.3"),
    app: node.connect("app", "10.0.0.1"),
    open1: node.connect("", "10.0.0.4"),
    open2: node.connect("", "10.0.0.4"),
  };
  const order: string[] = [];
  const reads = Object.entries(streams).map(([name, stream]) =>
    stream.read(new Uint8Array(1)).then(() => order.push(name))
  );
  await node.runSlices();
  await Promise.all(reads);
  assertEquals(order, ["flood1", "app", "open1", "flood2", "open2", "flood3"]);
});

Deno.test("a read fails if its connection is closed while it waits", async () => {
  const node = new BusyNode();
  const stream = node.connect("app", "10.0.0.1");
  const read = stream.read(new Uint8Array(1));
  await Promise.resolve();
  stream.close();
  await node.runSlices();
  await assertRejects(() => read, Error, "closed");
});
