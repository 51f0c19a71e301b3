// The default quota of a node whose memory has become too small for its store.

import { assertEquals, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { findingsOf } from "@raftkv/core/api/findings";
import { loadNodeConfig, startNode } from "@raftkv/server";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";

const MIB = 2 ** 20;
/** The default quotas are 512 and 8 MiB. */
const [LARGE, SMALL] = [1_024 * MIB, 340 * MIB];
const VALUE = "v".repeat(MIB / 2 - 2_000);

async function open(data: string, foundMemoryBytes: number, flags = {}) {
  const sources = { flags: { listen: "127.0.0.1:0", data, ...flags }, env: {}, file: null };
  const node = await startNode({ ...loadNodeConfig(sources), foundMemoryBytes });
  const kv = connect({ endpoints: [node.url], discover: false, timeoutMs: 60_000 });
  await kv.get("a");
  return {
    kv,
    /** Waits until the node reports this quota. */
    hasQuota: (mebibytes: number) =>
      until(`a quota of ${mebibytes} MiB`, async () => {
        const { nodes, memory } = await kv.status();
        return nodes[0]!.quotaBytes === mebibytes * MIB && memory!.quotaBytes === mebibytes * MIB;
      }),
    /** Waits until the log has the reported quota: a leader records quotas before it expires keys. */
    async isRecorded() {
      await kv.put("expiring", 1, { ttl: 1 });
      await until("the expiry", async () => await kv.get("expiring") === null);
    },
    findings: async () =>
      findingsOf(await kv.status()).filter(({ kind }) => kind === "quota")
        .map(({ level, problem }) => `${level}: ${problem.split(/[:,]/)[0]}`),
    async add(prefix: string, mebibytes: number) {
      for (let at = 0; at < 2 * mebibytes; at++) await kv.put(`${prefix}/${at}`, VALUE);
    },
    async [Symbol.asyncDispose]() {
      await kv[Symbol.asyncDispose]();
      await node.close();
    },
  };
}

const TOO_SMALL = "critical: The host of n1 is too small for the store";

for (const [source, logBytes] of [["log", 99 * MIB], ["snapshot", 1]] as const) {
  Deno.test(
    `[system] with less memory, the default quota stays above the data in the ${source}, and restarts do not raise it`,
    slow,
    async () => {
      using data = new TemporaryDirectory();
      const flags = { "snapshot-log-bytes-min": `${logBytes}` };
      {
        await using node = await open(data.path, LARGE, flags);
        await node.hasQuota(512);
        await node.add("a", 10);
      }
      {
        await using node = await open(data.path, SMALL, flags);
        await node.hasQuota(15);
        assertEquals(await node.findings(), [TOO_SMALL]);
        await node.add("b", 3);
        await node.isRecorded();
      }
      {
        await using node = await open(data.path, SMALL, flags);
        await until("the finding", async () => (await node.findings()).includes(TOO_SMALL));
        await node.hasQuota(15);
        await node.kv.put("c", 1);
        await node.kv.deletePrefix("a/");
        assertEquals(await node.findings(), [
          "warning: n1 keeps a larger quota than the 8 MiB that fit its memory.",
        ]);
      }
      await using node = await open(data.path, SMALL, flags);
      await node.hasQuota(8);
      assertEquals(await node.findings(), []);
    },
  );
}

Deno.test(
  "[system] a store that has filled its default quota is still full after a restart",
  slow,
  async () => {
    using data = new TemporaryDirectory();
    {
      await using node = await open(data.path, SMALL);
      await node.hasQuota(8);
      await node.isRecorded();
      await assertRejects(() => node.add("a", 9), KvError, "memory quota");
    }
    await using node = await open(data.path, SMALL);
    await assertRejects(() => node.kv.put("b", 1), KvError, "memory quota");
    assertEquals(await node.findings(), ["critical: The store is full"]);
  },
);

Deno.test(
  "[system] an explicit --quota-bytes or --memory-bytes is never raised to fit the existing data",
  slow,
  async () => {
    for (const flags of [{ "quota-bytes": "8MiB" }, { "memory-bytes": `${SMALL}` }]) {
      using data = new TemporaryDirectory();
      {
        await using node = await open(data.path, LARGE);
        await node.add("a", 8);
      }
      await using node = await open(data.path, LARGE, flags);
      await assertRejects(() => node.kv.put("b", 1), KvError, "memory quota");
    }
  },
);
