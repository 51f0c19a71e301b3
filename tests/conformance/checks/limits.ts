// The quota, and the limits on keys and values.

import { assertEquals } from "@std/assert";
import { outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { MARGIN_BYTES, SMALL_BYTES, valueOf } from "../sizes.ts";
import { assertTransportUsed, openStage, type Stage } from "../stage.ts";
import type { Transport } from "../transport.ts";

/** The quota of the node that `checkQuota` fills. */
const QUOTA_BYTES = 1_048_576;

/** A full store refuses to grow, and still serves reads and deletions. */
export async function checkQuota(transport: Transport): Promise<void> {
  await using stage = await openStage(transport, { quotaBytes: QUOTA_BYTES });
  const { client, admin } = stage;
  const small = valueOf(SMALL_BYTES);
  await client.put("own/kept", small);
  let count = 0;
  for (let size = QUOTA_BYTES / 4; size >= 1; size /= 8) {
    while (await outcomeOf(admin.put(`filler/${count++}`, valueOf(size))) === "ok");
  }
  for (const size of stage.sizes) {
    const outcome = await outcomeOf(client.put(`own/${size}`, valueOf(size)));
    assertEquals(outcome, "quota_exceeded", `A write of ${size} bytes`);
  }
  assertEquals(await admin.count({ prefix: transport.storedKeyOf("own/") }), 1);
  assertEquals(await client.get("own/kept"), small);
  await client.delete("own/kept");
  assertEquals(await client.get("own/kept"), null);
  assertTransportUsed(stage);
}

/** Keys and values just below their limits are stored whole, and those above are refused. */
export async function checkSizeLimits(stage: Stage): Promise<void> {
  const { client, transport } = stage;
  const { keyBytesMax, valueBytesMax } = transport.limits;
  const keyOf = (sizeBytes: number) => "own/".padEnd(sizeBytes, "k");
  const [key, value] = [keyOf(keyBytesMax - MARGIN_BYTES), valueOf(valueBytesMax - MARGIN_BYTES)];
  await client.put(key, "small");
  assertEquals(await client.get(key), "small");
  await client.put("own/large", value);
  assertEquals(await client.get("own/large") === value, true, "The largest value must be intact");

  const revision = stage.revision();
  assertEquals({
    key: await outcomeOf(client.put(keyOf(keyBytesMax + 1), "small")),
    value: await outcomeOf(client.put("own/large", valueOf(valueBytesMax + 1))),
    revision: stage.revision(),
  }, { key: "invalid_key", value: "value_too_large", revision });
}
