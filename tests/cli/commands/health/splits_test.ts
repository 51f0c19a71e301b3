// What `raftkv health` asks and concludes if the nodes name several stores or leaders.

import { assertEquals, assertMatch } from "@std/assert";
import { buildHealthReport, type HealthReport, survey } from "@raftkv/cli";
import { type Client, KvError } from "@raftkv/client";
import { withoutSilentNonMembers } from "../../../../cli/commands/health/survey.ts";

interface Node {
  readonly storeId?: string | null;
  readonly leaderId?: string | null;
  readonly term?: number;
  /** The member that it runs as, if that is not the name in its URL. */
  readonly id?: string;
  /** Its revision before and after a linearizable read. */
  readonly revisions?: readonly [number, number];
  readonly members?: readonly string[];
  readonly misses?: readonly string[];
  /** The result of a linearizable read, if not a plain success. */
  readonly read?: "failure" | "next term";
}

const urlOf = (id: string) => `http://${id}.test`;

function clientOf(nodeId: string, node: Node): Client {
  const { storeId = "real", leaderId = "n2", members = ["n1", "n2", "n3"], misses = [] } = node;
  let { term = 2 } = node;
  const names = { nodeId, clusterId: "c", leaderId, ...storeId && { storeId } };
  const nodes = members.map((id) => ({ id, url: urlOf(id), reachable: !misses.includes(id) }));
  const nodesAt = (revision?: number) =>
    nodes.map((each) => ({ ...each, ...revision && { revision } }));
  let shown = nodesAt(node.revisions?.[0]);
  const client: Pick<Client, "health" | "status" | "members"> = {
    health: () => Promise.resolve({ ...names, status: "ok", role: "follower" }),
    status: () => Promise.resolve({ ...names, term, nodes: shown }),
    members: () => {
      shown = nodesAt(node.revisions?.[1]);
      if (node.read === "next term") term++;
      if (node.read === "failure") {
        throw new KvError("Late", { code: "timeout", retryable: true, outcome: "not_applied" });
      }
      return Promise.resolve({ ...names, index: 1, joint: false, committed: true, members: [] });
    },
  };
  return client as Client;
}

async function verdictOn(
  nodes: Record<string, Node>,
  given = Object.keys(nodes),
): Promise<HealthReport> {
  const clients = new Map(
    Object.entries(nodes).map(([id, node]) => [urlOf(id), clientOf(node.id ?? id, node)]),
  );
  const responses = await survey(
    given.map(urlOf),
    (urls, request) =>
      Promise.all(urls.map(async (endpoint) => {
        const client = clients.get(endpoint);
        return client ? { endpoint, ...await request(client) } : { endpoint, error: "Refused" };
      })),
  );
  return buildHealthReport(responses);
}

const EMPTIED = { storeId: "empty", leaderId: "n1", members: ["n1"] };

Deno.test("health reports a different store at a member's URL as critical, even if that URL is not a given endpoint", async () => {
  for (const given of [["n1", "n2"], ["n2"]]) {
    const { findings, splits } = await verdictOn({ n1: EMPTIED, n2: { misses: ["n1"] } }, given);
    assertEquals(splits.map(({ toStop }) => toStop), [[urlOf("n1")]]);
    assertEquals(findings.map(({ level, kind }) => `${level} ${kind}`), [
      "critical member",
      "warning member",
    ]);
    assertMatch(findings[0]!.remedy, /^Stop the node at http:\/\/n1.test, .* Keep its data/);
  }
});

Deno.test("health names no node to stop if two stores list each other, or if the listing store has no leader", async () => {
  const mutual = await verdictOn({ n1: { storeId: "restored" }, n2: {} });
  const down = await verdictOn({ n1: EMPTIED, n2: { leaderId: null, misses: ["n1", "n3"] } });
  for (const { splits, findings } of [mutual, down]) {
    assertEquals(splits.map(({ toStop }) => toStop), [[]]);
    assertEquals(findings.filter(({ remedy }) => /recover|restore|replace/.test(remedy)), []);
  }
});

Deno.test("health does not treat a node without a store id as a second store", async () => {
  assertEquals((await verdictOn({ n1: { storeId: null }, n2: {} })).findings, []);
});

Deno.test("health reports two leaders that each confirm a quorum as critical", async () => {
  for (const n1 of [{ leaderId: "n1" }, { leaderId: "n1", term: 1 }, { term: 1 }]) {
    const { findings } = await verdictOn({ n1, n2: {} });
    assertEquals(findings.map(({ level }) => level), ["critical"]);
    assertMatch(findings[0]!.problem, /^2 leaders each confirm a quorum/);
  }
});

Deno.test("health reports a cloned leader in the same term as critical, but not the same leader at a second URL", async () => {
  const findingsFor = async (revisions: readonly [number, number]) =>
    (await verdictOn({ n2: { revisions: [9, 9] }, other: { id: "n2", revisions } })).findings;
  const [finding] = await findingsFor([7, 8]);
  assertMatch(`${finding?.level}: ${finding?.problem}`, /^critical: 2 leaders each confirm/);
  assertEquals(await findingsFor([7, 9]), []);
});

Deno.test("health does not count a deposed leader as a second leader", async () => {
  for (const read of ["failure", "next term"] as const) {
    assertEquals((await verdictOn({ n1: { leaderId: "n1", term: 1, read }, n2: {} })).findings, []);
  }
});

Deno.test("health reports only broken links if its sole endpoint is partitioned from a working majority", async () => {
  const nodes = { n1: { leaderId: null, misses: ["n2", "n3"] }, n2: { misses: ["n1"] } };
  assertEquals((await verdictOn(nodes, ["n1"])).findings.map(({ kind }) => kind), ["link", "link"]);
});

Deno.test("withoutSilentNonMembers drops an unresponsive endpoint only if every member has responded", async () => {
  const silent = { endpoint: urlOf("n2"), error: "Refused" };
  const viewOf = async (members: readonly string[]) => {
    const client = clientOf("n1", { members });
    return { endpoint: urlOf("n1"), health: await client.health(), status: await client.status() };
  };
  const single = await viewOf(["n1"]);
  const { status: _, ...withoutToken } = single;
  const isKept = [[single], [await viewOf(["n1", "n2"])], [withoutToken], []].map((views) =>
    withoutSilentNonMembers({ given: [...views, silent], found: [] }).given.includes(silent)
  );
  assertEquals(isKept, [false, true, true, true]);
});

Deno.test("health with only https endpoints asks no unreachable member at an http URL", async () => {
  const asked: string[] = [];
  await survey(["https://proxy.test"], (urls, request) => {
    asked.push(...urls);
    const client = clientOf("n2", { misses: ["n1"] });
    return Promise.all(urls.map(async (endpoint) => ({ endpoint, ...await request(client) })));
  });
  assertEquals(asked, ["https://proxy.test"]);
});
