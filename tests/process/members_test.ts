// Members that are added, replaced and removed while clients write, and the documented commands for
// it.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { remove, replace, untilVotes } from "./churn.ts";
import { Cluster, electionTimeout } from "../support/harness/processes/cluster.ts";
import { Load } from "./load.ts";
import { curl, wordsOf } from "./prompt.ts";
import { raftkv } from "./raftkv.ts";
import { until } from "../support/harness/until.ts";
import { needs, slow } from "../support/needs.ts";

Deno.test(
  "[system] every member is replaced by another while clients write, and no write fails",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const founders = cluster.nodes;
    // The clients learn the new members only from the cluster.
    await using load = new Load({ urls: cluster.urls, prefix: "k", clients: 8, writes: 1_600 });
    await load.acknowledged(100);
    const [first, second, third] = founders;
    assert(first !== undefined && second !== undefined && third !== undefined);
    await replace(cluster, first);
    await replace(cluster, second);
    await load.finished;
    await replace(cluster, third);
    await cluster.settled();
    assertEquals(cluster.nodes.filter((node) => founders.includes(node)), []);
    for (const node of cluster.nodes) {
      await load.verify(node);
    }
  },
);

/** The commands of docs/http.md for three nodes without a change in progress, and their output. */
const CURL_LINES: readonly (readonly [line: string, prints: RegExp])[] = [
  [
    `curl http://localhost:8001/cluster/members -d '{"add": [{"url": "http://127.0.0.1:8004"}]}'`,
    /^{"clusterId":.*"url":"http:\/\/127\.0\.0\.1:8004","role":"candidate","waitsFor":"connection"}/,
  ],
  [
    `curl http://localhost:8001/cluster/members -d '{"replace": [{"id": "n3", "url": "http://127.0.0.1:8005"}]}'`,
    /"url":"http:\/\/127\.0\.0\.1:8005","role":"candidate","replaces":"n3","waitsFor":"connection"}/,
  ],
  [
    `curl http://localhost:8001/cluster/members -d '{"remove": ["n2"], "expectedIndex": 12}'`,
    /^{"error":{"code":"configuration_changed",/,
  ],
  [`curl http://localhost:8001/cluster/leader -d '{"member": "n3"}'`, /^{"id":"n3",/],
];

Deno.test(
  "[system] the documented curl commands for membership changes and leadership transfer return the expected responses",
  needs("curl"),
  async () => {
    await using cluster = await Cluster.startSteady();
    const [node] = cluster.nodes;
    assert(node !== undefined);
    await until("all to have met", async () => {
      const { committed, members } = await node.client.members();
      return committed && members.every(({ incarnation }) => incarnation !== undefined);
    });
    for (const [line, prints] of CURL_LINES) {
      const here = line.replace("localhost:8001", new URL(node.url).host);
      assertMatch(await curl(wordsOf(here).slice(1)), prints, line);
    }
  },
);

Deno.test(
  "[system] raftkv member list, member remove and move-leader work against a cluster of real processes",
  slow,
  async () => {
    // A transfer of the leadership fails after one election timeout.
    await using cluster = await Cluster.start(electionTimeout(5_000));
    const [{ url } = { url: "" }] = cluster.nodes;
    const run = async (line: string) => {
      const { code, stdout, stderr } = await raftkv(line.split(" "), { endpoints: url });
      assertEquals([code, stderr], [0, ""], line);
      return stdout;
    };
    assert((await run("member list")).includes("n3"));
    const joined = cluster.join();
    await untilVotes(cluster, joined);
    await joined.status();
    assert((await run(`move-leader ${joined.id}`)).startsWith(`${joined.id} leads in term `));
    assertEquals((await cluster.leader()).id, joined.id);
    assertEquals(
      await run(`member remove ${joined.id}`),
      `removed ${joined.id}; 3 voters are left\n`,
    );
    await joined.expelled();
    await cluster.forget(joined);
    const third = cluster.nodes[2]!;
    await remove(cluster, third);
    assertEquals(JSON.parse(await run("member list --json")).members.length, 2);
  },
);
