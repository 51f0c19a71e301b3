// A bucket that cannot be used is named as such. It never passes for an empty or a damaged one, and no
// message has a secret.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import type { BucketTarget } from "../../../server/backups/bucket_target.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { FakeS3, s3Error } from "../../support/fake_s3.ts";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { ManualClock } from "../../support/host.ts";
import { contentOf, openTarget } from "./targets.ts";

const PATH = "s3://backups/store/raftkv-file";
const NOT_A_BUCKET = "The server does not respond as an S3 bucket: Check --backup-endpoint";
const SESSION_TOKEN = "the-session-token";

const CALLS: readonly ((target: BucketTarget) => Promise<unknown>)[] = [
  (target) => target.list(""),
  (target) => contentOf(target, PATH),
  (target) => target.put(`${PATH}-2`, [Uint8Array.of(1)]),
  (target) => target.remove(PATH),
];

function webPage(status: number): Response {
  // Many web servers give each response an ETag.
  const headers = { "content-type": "text/html; charset=utf-8", etag: '"1"' };
  return new Response("<!DOCTYPE html><title>Sign in</title>", { status, headers });
}

function assertNoSecret(value: unknown, { options }: FakeS3): void {
  const text = Deno.inspect(value, { depth: Infinity, strAbbreviateSize: Infinity });
  const { backupKey, backupAccessKeyId, backupSecretAccessKey } = options;
  for (const secret of [backupKey, backupAccessKeyId, backupSecretAccessKey, SESSION_TOKEN]) {
    assert(!text.includes(secret), text);
  }
}

Deno.test("each request names a web page, a redirect, a missing bucket and missing rights", async () => {
  await using s3 = new FakeS3();
  await using elsewhere = new FakeS3();
  const target = openTarget({ ...s3.env, RAFTKV_BACKUP_SESSION_TOKEN: SESSION_TOKEN });
  await target.put(PATH, [Uint8Array.of(1)]);
  const cases: readonly [(quoted: string) => Response, string][] = [
    [() => webPage(200), `HTTP 200: ${NOT_A_BUCKET}`],
    [() => webPage(404), `HTTP 404: ${NOT_A_BUCKET}`],
    [() => webPage(413), "HTTP 413: Let the proxy before the bucket pass requests of 2 MiB"],
    [() => webPage(502), "HTTP 502: The provider has failed"],
    [() => new Response(null, { status: 404 }), `HTTP 404: ${NOT_A_BUCKET}`],
    [() => Response.redirect(elsewhere.endpoint, 307), `HTTP 307: ${NOT_A_BUCKET}`],
    [() => s3Error(301, "PermanentRedirect"), "Check --backup-region"],
    [() => s3Error(404, "NoSuchBucket"), "Create the bucket"],
    [(quoted) => s3Error(403, "AccessDenied", quoted), "rights to list, get, put and delete"],
    [(quoted) => s3Error(400, "ExpiredToken", quoted), "The session token has expired"],
    [(quoted) => s3Error(400, "constructor", quoted), "HTTP 400 constructor"],
  ];
  for (const [respond, message] of cases) {
    // Providers quote the request in their messages.
    s3.hook = ({ headers }) => respond([...headers].join());
    for (const call of CALLS) {
      assertNoSecret(await assertRejects(() => call(target), Error, message), s3);
    }
  }
  assertEquals(elsewhere.requests, []);
});

Deno.test("a response that is not a whole listing does not count as an empty bucket", async () => {
  await using s3 = new FakeS3();
  const bodies = [
    "",
    '{"status":"ok"}',
    "<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>",
    "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>store/",
    "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
  ];
  for (const body of bodies) {
    s3.hook = () => new Response(body);
    await assertRejects(() => openTarget(s3.env).list(""), Error, NOT_A_BUCKET);
  }
});

Deno.test("an upload counts only if the response has an ETag", async () => {
  await using s3 = new FakeS3();
  s3.hook = () => new Response();
  await assertRejects(() => openTarget(s3.env).put(PATH, []), Error, NOT_A_BUCKET);
});

Deno.test("a closed port gives the same message for each object", async () => {
  await using s3 = new FakeS3();
  using ports = new Ports();
  const endpoint = `http://127.0.0.1:${ports.numbers[0]}`;
  const target = openTarget({ ...s3.env, RAFTKV_BACKUP_ENDPOINT: endpoint });
  const errors = await Promise.all(
    CALLS.map((call) => assertRejects(() => call(target), Error, `Cannot reach ${endpoint}: `)),
  );
  assertEquals(new Set(errors.map(({ message }) => message)).size, 1);
});

Deno.test("a request that hangs ends after its time, or when the node stops", async () => {
  await using s3 = new FakeS3();
  s3.hook = () => s3.hang();
  const [clock, stop] = [new ManualClock(), new AbortController()];
  const target = openTarget(s3.env, { host: { ...systemHost, clock }, signal: stop.signal });
  const late = assertRejects(() => target.put(PATH, []), Error, "has not responded in time");
  await until("the upload", () => s3.requests.length === 1);
  clock.advance(10_000);
  await late;
  const stopped = assertRejects(() => target.list(""), Error, "The node stops");
  await until("the listing", () => s3.requests.length === 2);
  stop.abort(new Error("The node stops"));
  await stopped;
  assertEquals(clock.timerCount, 0);
});

Deno.test("a store reports a refusal of its bucket without a secret", heavy, async () => {
  await using s3 = new FakeS3();
  using directory = new TemporaryDirectory();
  const events: unknown[] = [];
  const options = {
    ...s3.options,
    backupSessionToken: SESSION_TOKEN,
    directory: directory.path,
    onEvent: (event: unknown) => void events.push(event),
  };
  const refuse = (headers: Headers) => s3Error(403, "AccessDenied", [...headers].join());
  s3.hook = ({ headers }) => refuse(headers);
  assertNoSecret(await assertRejects(() => RaftKV.open(options), Error, "AccessDenied"), s3);

  s3.hook = ({ method, headers }) => method === "PUT" ? refuse(headers) : undefined;
  await using kv = await RaftKV.open(options);
  await kv.put("a", 1);
  await until("the failure", () => JSON.stringify(events).includes("AccessDenied"));
  const status = await kv.status();
  assertStringIncludes(JSON.stringify(status), "AccessDenied");
  assertNoSecret([events, status], s3);
});
