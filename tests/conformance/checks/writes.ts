// Retries and the order of writes.

import { assertEquals } from "@std/assert";
import { SMALL_BYTES, valueOf } from "../sizes.ts";
import type { Stage } from "../stage.ts";

/** The client repeats a write whose response is lost, and the key changes once. */
export async function checkExactlyOnce(stage: Stage): Promise<void> {
  const { client, admin, wire, transport } = stage;
  for (const size of stage.sizes) {
    wire.losesResponse = true;
    await client.put(`own/retried-${size}`, valueOf(size));
    assertEquals(wire.losesResponse, false, `No response was lost at ${size} bytes`);
    const stored = await admin.get(transport.storedKeyOf(`own/retried-${size}`));
    assertEquals(stored?.version, 1, `The number of writes at ${size} bytes`);
  }
}

/** Small writes that start right after a larger one to the same key take effect after it. */
export async function checkWriteOrder({ client, sizes }: Stage): Promise<void> {
  const last = valueOf(SMALL_BYTES, "l");
  // This write opens the connection and the session.
  await client.put("own/ordered", last);
  for (const size of sizes) {
    const key = `own/ordered-${size}`;
    await Promise.all([client.put(key, valueOf(size)), client.delete(key)]);
    assertEquals((await client.get(key))?.length, undefined, `A delete overtook ${size} bytes`);
    await Promise.all([client.delete(key), client.put(key, valueOf(size)), client.put(key, last)]);
    assertEquals(await client.get(key) === last, true, `A put overtook ${size} bytes`);
  }
}
