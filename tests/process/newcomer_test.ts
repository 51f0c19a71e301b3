// The commands of the introduction, character for character except for the ports, and their output.
// tests/docs runs the commands of all documents.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { curl, wordsOf } from "./prompt.ts";
import { raftkv } from "./raftkv.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { needs } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

type Lines = readonly (readonly [line: string, prints: RegExp])[];

const REVISIONS = String.raw`"createRevision":\d+,"modRevision":\d+,"version":1`;
const NODE = String
  .raw`\{"id":"n\d","url":"http://[\d.:]+","reachable":true,"role":"(leader|follower)",` +
  String.raw`"term":\d+,"leaderId":"n\d","lastIndex":\d+,"commitIndex":\d+,"appliedIndex":\d+,` +
  String.raw`"snapshotIndex":0,"revision":\d+(,"clusterVersionMax":${STATE_VERSIONS.latest},` +
  String.raw`"clockSkewMs":-?\d+,"quotaBytes":\d+)?` +
  String.raw`(,"host":\{(?:[^{}]|\{[^{}]*\})*\})?\}`;

const CURL_LINES: Lines = [
  [
    `curl -X PUT http://localhost:8001/kv/name -d '{"value": "RaftKV"}'`,
    new RegExp(`^{"key":"name",${REVISIONS},"revision":\\d+}\\n$`),
  ],
  [
    "curl http://localhost:8001/kv/name",
    new RegExp(`^{"key":"name","value":"RaftKV",${REVISIONS},"revision":\\d+}\\n$`),
  ],
  ["curl http://localhost:8002/kv/name", /^{"key":"name","value":"RaftKV",/],
  ["curl 'http://localhost:8001/kv?prefix=na&limit=10'", /^{"items":\[{"key":"name","value":/],
  ["curl -X DELETE http://localhost:8001/kv/name", /^{"key":"name","deleted":1,"revision":\d+}\n$/],
  ["curl http://localhost:8001/kv", /^{"items":\[\],"cursor":null,"revision":\d+}\n$/],
  [
    "curl http://localhost:8001/cluster/status",
    new RegExp(`^{"clusterId":"[\\da-f]{32}",.*"nodes":\\[${NODE},${NODE},${NODE}\\],.*}\\n$`),
  ],
  [
    "curl http://localhost:8001/cluster/leader",
    /^{"id":"n\d","url":"http:[\d/.:]+","term":\d+}\n$/,
  ],
  [
    "curl http://localhost:8001/cluster/members",
    /^{"clusterId":"[\da-f]{32}","leaderId":"n\d","index":\d+,"joint":false,"committed":true,"members":\[{"id":"n1","url":"http:[\d/.:]+","role":"voter"/,
  ],
  [
    "curl http://localhost:8001/health",
    /^{"status":"ok","nodeId":"n\d","clusterId":"[\da-f]{32}","role":"(leader|follower)",/,
  ],
];

/** Requests sent in this order to a store in which `name` was written up to revision 12. */
const V1_LINES: Lines = [
  [
    "curl 'http://localhost:8001/v1/kv?prefix=jobs/&order=desc&limit=10&keysOnly=true'",
    /^{"items":\[\],/,
  ],
  ["curl -H 'Accept: application/x-ndjson' 'http://localhost:8001/v1/kv'", /^{"key":"name",/],
  ["curl 'http://localhost:8001/v1/kv/name?revision=12'", /^{"key":"name",.*"modRevision":12/],
  [
    `curl -X PUT -H 'If-None-Match: *' http://localhost:8001/v1/kv/name -d '{"value": "first"}'`,
    /^{"error":{"code":"precondition_failed",/,
  ],
  [
    `curl -X PUT -H 'If-Match: "12"' http://localhost:8001/v1/kv/name -d '{"value": "second"}'`,
    /"modRevision":14/,
  ],
  ["curl -X DELETE 'http://localhost:8001/v1/kv?prefix=jobs/'", /"deleted":0/],
  [`curl http://localhost:8001/v1/leases -d '{"ttl": 30}'`, /^{"lease":"1",/],
  ["curl -X POST http://localhost:8001/v1/leases/1/keepalive", /^{"lease":"1",/],
  [
    `curl -X PUT 'http://localhost:8001/v1/kv/member/7?lease=1' -d '{"value": "here"}'`,
    /^{"key":"member\/7",/,
  ],
  [
    `curl -X PUT 'http://localhost:8001/v1/kv/cache/a?ttl=60' -d '{"value": "for a minute"}'`,
    /^{"key":"cache\/a",/,
  ],
];

const TABLE =
  /^cluster [\da-f]{32}, term \d+, leader n\d \(as n\d sees it\)\nNODE +URL +ROLE .*\nn1 /;

const RAFTKV_LINES: Lines = [
  ['raftkv put db.host "postgres.internal"', /^stored db\.host at revision \d+\n$/],
  ["raftkv get db.host", /^db\.host = postgres\.internal\n$/],
  ["raftkv get db.host --raw", /^postgres\.internal$/],
  ["raftkv list", /^db\.host = postgres\.internal\n$/],
  ["raftkv list db.", /^db\.host = postgres\.internal\n$/],
  ["raftkv export db.", /^{"key":"db\.host","value":"postgres\.internal"}\n$/],
  ["raftkv status", TABLE],
  ["raftkv status --node http://localhost:8001", TABLE],
  ["raftkv del db.host", /^deleted db\.host at revision \d+\n$/],
];

/** Returns the arguments of a line, for a node with another address. */
function argsFor({ url }: ServedNode, line: string): readonly string[] {
  return wordsOf(line.replaceAll(/localhost:800\d/g, `localhost:${new URL(url).port}`)).slice(1);
}

/** Assigns the lines to the nodes in turn: each line must work at any node. */
function* inTurn({ nodes }: Cluster, lines: Lines): Generator<[ServedNode, ...Lines[number]]> {
  for (const [at, line] of lines.entries()) yield [nodes[at % nodes.length]!, ...line];
}

Deno.test(
  "[system] the introduction's curl examples return the expected responses when spread over all nodes",
  needs("curl"),
  async () => {
    await using cluster = await Cluster.startSteady();
    for (const [node, line, prints] of inTurn(cluster, CURL_LINES)) {
      assertMatch(await curl(argsFor(node, line)), prints, `${node.id}: ${line}`);
    }
  },
);

Deno.test(
  "[system] the introduction's curl examples for the /v1 routes return the expected responses",
  needs("curl"),
  async () => {
    await using cluster = await Cluster.startSteady();
    const [node] = cluster.nodes;
    assert(node !== undefined);
    const first = `curl -X PUT http://localhost:8001/kv/name -d '{"value": "RaftKV"}'`;
    for (let revision = 2; revision <= 12; revision++) await curl(argsFor(node, first));
    for (const [line, prints] of V1_LINES) {
      assertMatch(await curl(argsFor(node, line)), prints, line);
    }
  },
);

Deno.test(
  "the introduction's raftkv commands print the expected output when spread over all nodes",
  heavy,
  async () => {
    await using cluster = await Cluster.startSteady();
    for (const [node, line, prints] of inTurn(cluster, RAFTKV_LINES)) {
      const { code, stdout, stderr } = await raftkv(argsFor(node, line), { endpoints: node.url });
      assertEquals([code, stderr], [0, ""], `${node.id}: ${line}`);
      assertMatch(stdout, prints, `${node.id}: ${line}`);
    }
    assertEquals(await raftkv(["get", "db.host"], { endpoints: cluster.urls.join() }), {
      code: 4,
      stdout: "",
      stderr: "error: No such key: db.host\n",
    });
  },
);
