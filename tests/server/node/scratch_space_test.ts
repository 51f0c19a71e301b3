// Whether a node has a scratch file, and how it counts that in its disk space.

import { assertEquals } from "@std/assert";
import { loadNodeConfig, startNodeOn, systemHost } from "@raftkv/server";
import { diskBytesMaxOf } from "../../../server/config/disk_rule.ts";
import { DiskGauge } from "../../../server/monitor/disk_gauge.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

for (const volumeBytes of [2 ** 40, null]) {
  const hasScratchFile = volumeBytes !== null;
  const title = hasScratchFile
    ? "a node reports the manual's rule for its disk, which includes the scratch file"
    : "a node that cannot see the space on its volume plans no scratch file";
  Deno.test(title, async () => {
    using directory = new TemporaryDirectory();
    const flags = { data: directory.path, listen: "127.0.0.1:0" };
    const disk = {
      ...systemHost.disk,
      volumeBytes: () => Promise.resolve(volumeBytes),
      // As on FUSE with a large block size.
      freeBytes: () => Promise.resolve(null),
    };
    const config = loadNodeConfig({ flags, env: {}, file: null });
    const node = await startNodeOn({ ...systemHost, disk }, config);
    await using _ = { [Symbol.asyncDispose]: () => node.close() };
    const ask = async (path: string, init?: RequestInit) =>
      await (await node.fetch(new Request(node.url + path, init))).text();
    await node.untilSettled();
    await ask("/v1/kv/a", { method: "PUT", body: JSON.stringify({ value: "v".repeat(100_000) }) });
    const bound = (await ask("/metrics")).match(/^raftkv_disk_bound_bytes (\d+)$/m)![1];
    assertEquals(Math.round((Number(bound) - diskBytesMaxOf(0)) / 100_000), hasScratchFile ? 8 : 5);
  });
}

Deno.test("the size of a data directory includes its scratch file", async () => {
  using directory = new TemporaryDirectory();
  Deno.writeFileSync(`${directory.path}/log`, new Uint8Array(100));
  const gauge = new DiskGauge(systemHost);
  gauge.scratchBytes = () => 20;
  assertEquals(await gauge.usedBytes(directory.path, 60_000), 120);
});
