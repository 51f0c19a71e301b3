// Requests of programs to a node over HTTP: every route, with every parameter, field and header
// that it accepts. Sent in this order to a new store, they always get the same responses.

import type { Question } from "./noted.ts";

const BYTES = { "Content-Type": "application/octet-stream" };
const LINES = { Accept: "application/x-ndjson" };
const once = (name: string) => ({ "Idempotency-Key": name });

/**
 * A method and a path, with the body, the headers, and the number of lines to read from a response
 * that never ends.
 */
type Asked = readonly [
  string,
  {
    readonly body?: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly lines?: number;
  }?,
];

const READ = "consistency=stale&maxStaleness=60s&minRevision=2&timeout=5s&explain=1";

const ASKED: readonly Asked[] = [
  // The short routes.
  ["PUT /kv/name", { body: '{"value": "RaftKV"}' }],
  ["PUT /kv/name?timeout=5s", { body: '{"value": {"exact": 12345678901234567890}}' }],
  ["PUT /kv/a%2Fb", { body: '{"value": null}', headers: once("put-1") }],
  ["PUT /kv/a%2Fb", { body: '{"value": null}', headers: once("put-1") }],
  ["PUT /kv/a%2Fb", { body: '{"value": 1}', headers: once("put-1") }],
  ["GET /kv/name"],
  ["GET /kv/name?consistency=stale&timeout=500ms"],
  ["GET /kv/a/b"],
  ["GET /kv/none"],
  ["GET /kv?prefix=&limit=1&consistency=linearizable&timeout=2000"],
  ["GET /kv?prefix=na"],
  ["GET /kv?cursor=nonsense"],
  ["DELETE /kv/a/b?timeout=5s", { headers: once("delete-1") }],
  ["DELETE /kv/a/b"],
  ["PUT /kv/name", { body: "not JSON" }],
  ["PUT /kv/name", { body: '{"valve": 1}' }],
  ["GET /kv/name?consistancy=stale"],
  ["GET /kv/%FF"],
  ["GET /nowhere"],

  // One key.
  ["PUT /v1/kv/k?timeout=5s&explain=1", { body: '{"value": "one"}', headers: once("put-2") }],
  ["PUT /v1/kv/k?prevKv=true", { body: '{"value": [1.0, "two"]}' }],
  ["PUT /v1/kv/bytes", { body: "\u0001 bytes", headers: BYTES }],
  ["PUT /v1/kv/k", { body: '{"value": 3}', headers: { "If-Match": '"8"' } }],
  ["PUT /v1/kv/k", { body: '{"value": 4}', headers: { "If-Match": '"8"' } }],
  ["PUT /v1/kv/k", { body: '{"value": 4}', headers: { "If-None-Match": "*" } }],
  ["PUT /v1/kv/short?ttl=1000", { body: '{"value": "has a lease of its own"}' }],
  ["GET /v1/kv/k?consistency=linearizable&timeout=5s&explain=true"],
  ["GET /v1/kv/k?consistency=lease"],
  ["GET /v1/kv/k?consistency=stale&maxStaleness=60s&minRevision=2"],
  ["GET /v1/kv/k?revision=8"],
  ["GET /v1/kv/k?revision=1000"],
  ["GET /v1/kv/bytes", { headers: { Accept: "application/octet-stream" } }],
  ["GET /v1/kv/k", { headers: { "If-None-Match": '"10"' } }],
  ["GET /v1/key?key=k&revision=8&consistency=stale&maxStaleness=60s&minRevision=2&timeout=5s"],
  ["GET /v1/key?key=k&explain=1", { headers: { "If-None-Match": '"1"' } }],
  ["PUT /v1/key?key=..&prevKv=true&timeout=5s&explain=1", {
    body: '{"value": "dots"}',
    headers: { ...once("put-3"), "If-None-Match": "*" },
  }],
  ["PUT /v1/key?key=..&ttl=1000", { body: '{"value": ".."}', headers: { "If-Match": "*" } }],
  ["DELETE /v1/key?key=..&prevKv=true&timeout=5s&explain=1", {
    headers: { ...once("delete-2"), "If-Match": "*" },
  }],
  ["DELETE /v1/key?key=..", { headers: { "If-None-Match": "*" } }],
  ["DELETE /v1/kv/bytes?prevKv=true&timeout=5s&explain=1", { headers: once("delete-3") }],
  ["DELETE /v1/kv/k", { headers: { "If-Match": '"1"' } }],
  ["DELETE /v1/kv/none", { headers: { "If-None-Match": "*" } }],

  // Counters and transactions.
  ["POST /v1/increment?timeout=5s&explain=1", { body: '{"key": "n"}', headers: once("add-1") }],
  ["POST /v1/increment", { body: '{"key": "n", "delta": "9007199254740993", "min": 0}' }],
  ["POST /v1/increment", { body: '{"key": "n", "delta": 1, "max": 5}' }],
  ["POST /v1/increment", { body: '{"key": "name"}' }],
  ["POST /v1/txn?timeout=5s&explain=1", {
    headers: once("txn-1"),
    body: `{
      "compare": [
        {"key": "k", "target": "version", "result": ">", "value": 1},
        {"key": "k", "target": "value", "value": 3},
        {"key": "k", "target": "create", "result": "!=", "value": 0},
        {"key": "k", "target": "mod", "result": "<", "value": 1000},
        {"key": "k", "target": "lease", "value": 0},
        {"prefix": "jobs/", "target": "count", "value": 0},
        {"start": "a", "end": "b", "target": "count", "value": 0}
      ],
      "success": [
        {"put": {"key": "jobs/1", "value": {"a": 1.50}, "prevKv": true}},
        {"put": {"key": "jobs/2", "value": "AP8=", "encoding": "base64", "ttl": 1000}},
        {"get": {"key": "jobs/1"}},
        {"get": {"key": "none"}},
        {"increment": {"key": "jobs", "delta": 2, "min": 0, "max": 10}},
        {"range": {"prefix": "jobs/", "limit": 1, "order": "desc"}},
        {"range": {"start": "jobs/", "end": "jobs0", "keysOnly": true}},
        {"range": {"prefix": "jobs/", "countOnly": true}},
        {"delete": {"key": "short", "prevKv": true}},
        {"txn": {"success": [{"delete": {"prefix": "none/"}}]}}
      ]
    }`,
  }],
  ["POST /v1/txn", {
    body:
      '{"compare": [{"key": "k", "target": "value", "value": 4}], "failure": [{"get": {"key": "k"}}]}',
  }],
  ["POST /v1/txn", {
    body: '{"success": [{"put": {"key": "k", "value": 1}}, {"delete": {"key": "k"}}]}',
  }],

  // Ranges.
  ["GET /v1/kv?prefix=jobs/&order=desc&limit=1&keysOnly=true&timeout=5s&explain=1"],
  ["GET /v1/kv?prefix=jobs/&order=desc&limit=1&cursor=AgEYBWpvYnMvAQVqb2JzMAZqb2JzLzI"],
  ["GET /v1/kv?start=jobs&end=l&order=asc&consistency=stale&maxStaleness=60s&minRevision=2"],
  ["GET /v1/kv?prefix=jobs/&countOnly=true&revision=12"],
  ["GET /v1/kv?prefix=jobs", { headers: LINES }],
  ["GET /v1/kv?cursor=nonsense"],
  ["DELETE /v1/kv?prefix=jobs/&prevKv=true&timeout=5s&explain=1", { headers: once("delete-4") }],
  ["DELETE /v1/kv?start=jobs&end=jobs0"],

  // Leases.
  ["POST /v1/leases?timeout=5s&explain=1", {
    body: '{"ttl": 1000, "lease": "77"}',
    headers: once("lease-1"),
  }],
  ["POST /v1/leases", { body: '{"ttl": 1000, "lease": "77"}' }],
  ["PUT /v1/kv/leased?lease=77", { body: '{"value": true}' }],
  ["PUT /v1/key?key=leased&lease=77", { body: '{"value": false}' }],
  ["PUT /v1/kv/leased?lease=78", { body: '{"value": true}' }],
  ["GET /v1/leases?after=1&limit=10&consistency=stale&maxStaleness=60s&minRevision=2&timeout=5s&explain=1"],
  ["GET /v1/leases/77?consistency=stale&maxStaleness=60s&minRevision=2&timeout=5s&explain=1"],
  ["POST /v1/leases/77/keepalive?timeout=5s&explain=1", { headers: once("lease-2") }],
  ["DELETE /v1/leases/77?timeout=5s&explain=1", { headers: once("lease-3") }],
  ["GET /v1/leases/77"],

  // Sessions, the past, watches.
  ["POST /sessions?timeout=5s"],
  ["PUT /kv/late", { body: '{"value": 1}', headers: once("1000000/1") }],
  ["GET /v1/watch?prefix=jobs/&revision=13&prevKv=true&only=put&bookmark=10s&timeout=5s", {
    headers: LINES,
    lines: 2,
  }],
  ["GET /v1/watch?key=k&revision=2", { lines: 7 }],
  ["GET /v1/watch?start=k&end=l", { headers: { "Last-Event-ID": "5" }, lines: 7 }],
  ["POST /v1/compact?timeout=5s&explain=1", { body: '{"revision": 10}', headers: once("compact") }],
  ["GET /v1/kv/k?revision=9"],

  // The cluster.
  ["GET /cluster/status?timeout=5s"],
  ["GET /cluster/leader"],
  ["GET /cluster/members?consistency=linearizable&timeout=5s"],
  ["POST /cluster/leader?timeout=5s", { body: '{"member": "n9"}' }],
  // The node reads all fields and applies none of the changes.
  ["POST /cluster/members?timeout=5s", {
    body: `{
      "add": [{"url": "http://10.0.0.4:8001", "voter": false}],
      "replace": [{"id": "n1", "url": "http://10.0.0.5:8001"}],
      "remove": ["n7"],
      "promote": ["n8"],
      "move": [{"id": "n9", "url": "http://10.0.0.9:8001"}],
      "expectedIndex": 1
    }`,
  }],
  ["POST /cluster/members", { body: '{"remove": ["n1"]}' }],
  ["GET /health"],
  ["PUT /v1/kv/shop/a/1", { body: '{"value": "apple"}' }],
  ["PUT /v1/kv/shop/b", { body: '{"value": "pear"}' }],
  [`GET /v1/folder?prefix=shop/&delimiter=/&limit=5&${READ}`],
  ["GET /v1/folder?revision=12&startAfter=c"],
  [`GET /v1/search?prefix=shop/&contains=pea&values=true&limit=5&${READ}`],
  ["GET /v1/search?contains=a&revision=12&startAfter=c"],
  [`GET /v1/changes?prefix=jobs&revision=25&limit=5&${READ}`],
  [`GET /v1/diff?prefix=&from=11&revision=25&limit=5&${READ}`],
  ["GET /v1/auth?timeout=5s"],
  ["PUT /v1/roles/shop?timeout=5s", {
    body: '{"read": ["config/"], "write": ["shop/"], "rights": ["metrics"]}',
  }],
  ["GET /v1/roles?timeout=5s"],
  ["POST /v1/tokens?timeout=5s", { body: '{"name": "shop-1", "roles": ["shop"], "ttl": 1000}' }],
  ["POST /v1/tokens", { body: '{"name": "shop-1", "roles": []}' }],
  ["GET /v1/tokens?timeout=5s"],
  ["POST /v1/auth", { body: '{"enabled": true}' }],
  ["POST /v1/auth?timeout=5s", { body: '{"audit": true}' }],
  ["PUT /v1/kv/shop/b", { body: '{"value": "plum"}' }],
  ["GET /v1/audit/key?key=shop/b&timeout=5s"],
  ["DELETE /v1/tokens/shop-1?timeout=5s"],
  ["DELETE /v1/roles/shop?timeout=5s"],
  ["DELETE /v1/roles/shop"],
  ["GET /v1/audit?timeout=5s"],
  ["POST /v1/snapshot?timeout=60s"],
  ["GET /livez"],
  ["GET /readyz"],
  ["PUT /v1/kv/encoded", { body: '{"value": "AP8=", "encoding": "base64"}' }],
  ["PUT /v1/key?key=encoded", { body: '{"value": "AP4=", "encoding": "base64"}' }],
  ["GET /v1/kv/encoded", { headers: { "If-Match": "*" } }],
  ["GET /v1/key?key=encoded", { headers: { "If-Match": '"1"' } }],
  [`GET /v1/history?key=shop/b&limit=5&${READ}`],
  ["GET /v1/history?key=k&revision=12"],
  [`GET /v1/revision?agoMs=0&${READ}`],
  ["GET /v1/revision?timeMs=1"],
  ["POST /v1/certificates?timeout=5s", {
    body: '{"name": "till", "roles": [], "ttl": 1000, "commonName": "till.example"}',
  }],
  ["POST /cluster/members", {
    body: '{"heal": {"name": "n9", "url": "http://10.0.0.9:8001"}, "remove": ["n7"]}',
  }],
  ["POST /deno/shop", { body: '{"supportedVersions": [1, 2, 3]}' }],
  ["POST /v3/kv/put", { body: '{"key": "ZXRjZA==", "value": "b25l"}' }],
  ["POST /v3/kv/range", { body: '{"key": "ZXRjZA=="}' }],
  ["POST /v3/kv/txn", {
    body: `{
      "compare": [{"key": "ZXRjZA==", "target": "VERSION", "result": "EQUAL", "version": "1"}],
      "success": [{"request_put": {"key": "ZXRjZA==", "value": "dHdv", "prev_kv": true}}]
    }`,
  }],
  ["POST /v3/kv/deleterange", { body: '{"key": "ZXRjZA==", "prev_kv": true}' }],
  ["POST /v3/lease/grant", { body: '{"ID": "99", "TTL": "1000"}' }],
  ["POST /v3/lease/revoke", { body: '{"ID": "99"}' }],
  ["POST /v1/raise-revision?timeout=5s&explain=1", { body: '{"revision": 1000}' }],
  ["GET /v1/kv/encoded?revision=999"],
  ["GET /v1/folder?prefix=shop/&details=true&collapse=true&sizes=true"],
  ["GET /v1/folder?endBefore=shop/&limit=2"],
  ["GET /v1/search?contains=o&endBefore=shop/b&details=true"],
  [`GET /v1/sizes?prefix=shop/&delimiter=/&collapse=true&limit=5&${READ}`],
  ["GET /v1/sizes?prefix=shop/a/&revision=1000"],
  ["GET /cluster/comparison?timeout=60s"],
  ["GET /v1/search?prefix=shop/&contains=P/B&wholeKey=true&ignoreCase=true"],
  ["GET /v1/node/clients"],
  ["DELETE /v1/kv?prefix="],
  ["DELETE /v1/kv?all=true"],
  ["POST /v1/txn", { body: '{"success": [{"delete": {"all": true}}]}' }],
];

/** All requests, in their order. */
export const QUESTIONS: readonly Question[] = ASKED.map(([line, rest = {}]) => {
  const [method = "", path = ""] = line.split(" ");
  return { method, path, ...rest };
});
