import { assertEquals, assertRejects } from "@std/assert";
import { SOCKET_BYTES_PER_COST_UNIT, SOCKET_READ_COST } from "../../../server/flow/limits.ts";
import { AdmissionControlledStream } from "../../../server/listener/admitted_stream.ts";

const ENDLESS = {
  read: (space: Uint8Array) => Promise.resolve(space.length),
  write: () => Promise.resolve(1),
  closeWrite: () => Promise.resolve(),
  close() {},
};

Deno.test("AdmissionControlledStream charges each read a base cost plus a cost proportional to its bytes", async () => {
  const costs: number[] = [];
  const stream = new AdmissionControlledStream(ENDLESS, (cost) => (costs.push(cost), null));
  for (const units of [1, 100]) {
    await stream.read(new Uint8Array(units * SOCKET_BYTES_PER_COST_UNIT));
  }
  assertEquals(costs, [SOCKET_READ_COST + 1, SOCKET_READ_COST + 100]);
});

Deno.test("an AdmissionControlledStream read rejects if the stream is closed while the read waits for admission", async () => {
  const turn = Promise.withResolvers<void>();
  const stream = new AdmissionControlledStream(ENDLESS, () => turn.promise);
  const read = stream.read(new Uint8Array(1));
  await Promise.resolve();
  stream.close();
  turn.resolve();
  await assertRejects(() => read, Error, "closed");
});
