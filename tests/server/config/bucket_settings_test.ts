// The settings of a bucket: their limits, their files, and the secrets in them.

import { assert, assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { currentBackupKeys } from "../../../server/config/bucket_settings.ts";
import { loadNodeConfig } from "../../../server/config/config.ts";
import { ConfigError, type ConfigSources } from "../../../server/config/config_sources.ts";
import { nodeSetupFromOptions } from "../../../server/embed/read_options.ts";
import { FakeS3 } from "../../support/fake_s3.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { bucketConfigOf, openTarget } from "../bucket/targets.ts";

const SECRET = "hunter2";
const [KEY, EARLIER_KEY] = [SECRET.padEnd(32, "k"), SECRET.padEnd(64, "e")];
/** No test sends a request with these. */
const ENV = {
  RAFTKV_BACKUP_URL: "s3://bucket/prefix",
  RAFTKV_BACKUP_KEY: KEY,
  RAFTKV_BACKUP_ACCESS_KEY_ID: "id",
  RAFTKV_BACKUP_SECRET_ACCESS_KEY: SECRET,
};

/** Returns the message that refuses a change of the variables. It has no secret. */
function refusalOf(change: ConfigSources["env"]): string {
  const { message } = assertThrows(() => bucketConfigOf({ ...ENV, ...change }), ConfigError);
  assert(!message.includes(SECRET), message);
  return message;
}

Deno.test("a bucket's URL has any prefix, and its endpoint follows the region", () => {
  const prefixes = { "": "", "/": "", "/a": "a/", "/a.b/c_d-e/": "a.b/c_d-e/" };
  for (const [path, expected] of Object.entries(prefixes)) {
    const { bucket, prefix } = bucketConfigOf({
      ...ENV,
      RAFTKV_BACKUP_URL: `s3://my.bucket${path}`,
    });
    assertEquals([bucket, prefix], ["my.bucket", expected]);
  }
  for (const url of ["", "s3://", "b/p", "s3://b//p", "s3://b/../p", "s3://b/a b", "s3://b/p?x"]) {
    assertMatch(refusalOf({ RAFTKV_BACKUP_URL: url }), /^RAFTKV_BACKUP_URL: Expected s3:/);
  }
  const endpointOf = (change: object) => bucketConfigOf({ ...ENV, ...change }).endpoint;
  assertEquals(endpointOf({}), "https://s3.us-east-1.amazonaws.com");
  assertEquals(
    endpointOf({ RAFTKV_BACKUP_REGION: "eu-west-1" }),
    "https://s3.eu-west-1.amazonaws.com",
  );
  assertEquals(
    endpointOf({ RAFTKV_BACKUP_ENDPOINT: "http://s3.test:9000/" }),
    "http://s3.test:9000",
  );
  for (const url of ["", "s3.test", "s3.test:9000", "https://s3.test/bucket", "ftp://s3.test"]) {
    assertMatch(refusalOf({ RAFTKV_BACKUP_ENDPOINT: url }), /^RAFTKV_BACKUP_ENDPOINT: Expected/);
  }
});

Deno.test("a bucket needs a key of 32 characters and credentials, and takes none from AWS variables", () => {
  assertEquals(currentBackupKeys(bucketConfigOf(ENV)), [KEY]);
  for (const key of ["", KEY.slice(0, 31), ` ${KEY.slice(0, 31)} `, `${KEY}\n${SECRET}`]) {
    assertMatch(refusalOf({ RAFTKV_BACKUP_KEY: key }), /at least 32 characters$/);
  }
  const aws = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: SECRET };
  for (const name of Object.keys(ENV).slice(1)) {
    assert(refusalOf({ ...aws, [name]: undefined }).includes(`A bucket needs ${name} or --`));
  }
  assertMatch(refusalOf({ RAFTKV_BACKUP_URL: undefined }), /no effect without --backup-url$/);
  assertMatch(refusalOf({ RAFTKV_BACKUP_KEY_FILE: "key" }), /RAFTKV_BACKUP_KEY is set too$/);
});

Deno.test("a refused setting of a bucket shows no password, also as an option", () => {
  for (const password of [SECRET, `a/${SECRET}+b@c`]) {
    refusalOf({ RAFTKV_BACKUP_URL: `s3://id:${password}@bucket/prefix` });
    refusalOf({ RAFTKV_BACKUP_ENDPOINT: `https://id:${password}@s3.test` });
  }
  refusalOf({ RAFTKV_BACKUP_SECRET_ACCESS_KEY: `aws_secret_access_key = ${SECRET}` });
  const options = {
    directory: "data",
    backupUrl: ENV.RAFTKV_BACKUP_URL,
    backupKey: KEY,
    backupAccessKeyId: "id",
    backupSecretAccessKey: SECRET,
  };
  const changes = [
    { backupKey: SECRET },
    { backupKey: [KEY, EARLIER_KEY] },
    { backupKey: { key: KEY } },
    { backupkey: KEY },
    { settings: { "backup-key": EARLIER_KEY } },
    { backupUrl: `s3://id:${SECRET}@bucket` },
    { backupEndpoint: new URL(`https://id:${SECRET}@s3.test`) },
  ];
  for (const change of changes) {
    const read = () => nodeSetupFromOptions({ ...options, ...change } as typeof options);
    const { message } = assertThrows(read, ConfigError);
    assert(!message.includes(SECRET), message);
  }
});

Deno.test("a flag cannot give a secret of a bucket", () => {
  const { RAFTKV_BACKUP_KEY: key, ...env } = ENV;
  assertThrows(
    () => loadNodeConfig({ flags: { "backup-key": key }, env, file: null }),
    ConfigError,
  );
});

Deno.test("a file of keys may have CRLF, a byte order mark, blank lines or UTF-16", () => {
  using directory = new TemporaryDirectory();
  const path = `${directory.path}/keys`;
  const inFile = { RAFTKV_BACKUP_KEY: undefined, RAFTKV_BACKUP_KEY_FILE: path };
  const contents = [
    Buffer.from(`${KEY}\n${EARLIER_KEY}`),
    Buffer.from(`\ufeff${KEY}\r\n${EARLIER_KEY}\r\n\r\n`),
    Buffer.from(`\n${KEY} \n\n\t${EARLIER_KEY}\n \n`),
    Buffer.from(`\ufeff${KEY}\r\n${EARLIER_KEY}\r\n`, "utf16le"),
  ];
  for (const content of contents) {
    Deno.writeFileSync(path, content);
    assertEquals(currentBackupKeys(bucketConfigOf({ ...ENV, ...inFile })), [KEY, EARLIER_KEY]);
  }
  Deno.writeTextFileSync(path, `${KEY}\n${SECRET}\n`);
  assertMatch(refusalOf(inFile), /^RAFTKV_BACKUP_KEY_FILE: Expected one key per line/);
  Deno.removeSync(path);
  assertMatch(refusalOf(inFile), /^RAFTKV_BACKUP_KEY_FILE: Cannot read/);
});

Deno.test("each request uses the credentials and the key that the files have by then", async () => {
  await using s3 = new FakeS3();
  using files = new TemporaryDirectory();
  const { RAFTKV_BACKUP_URL, RAFTKV_BACKUP_ENDPOINT } = s3.env;
  const target = openTarget({
    RAFTKV_BACKUP_URL,
    RAFTKV_BACKUP_ENDPOINT,
    RAFTKV_BACKUP_KEY_FILE: files.write("key", EARLIER_KEY),
    RAFTKV_BACKUP_ACCESS_KEY_ID_FILE: files.write("id", `${s3.accessKeyId}\n`),
    RAFTKV_BACKUP_SECRET_ACCESS_KEY_FILE: files.write("secret", `\ufeff${SECRET}\r\n\r\n`),
    RAFTKV_BACKUP_SESSION_TOKEN_FILE: files.write("token", "first\n"),
  });
  await target.put(`${target.location}/raftkv-a`, []);
  s3.accessKeyId = "renewed";
  await assertRejects(() => target.list(""), Error, "does not know the access key");
  files.write("id", "");
  await assertRejects(() => target.list(""), ConfigError, "RAFTKV_BACKUP_ACCESS_KEY_ID_FILE");
  files.write("id", "\ufeffrenewed\r\n");
  files.write("token", "second\r\n");
  files.write("key", `${KEY}\n${EARLIER_KEY}`);
  assertEquals((await target.list("")).map(({ key }) => key), ["earlier"]);
  const tokens = s3.requests.map(({ headers }) => headers.get("x-amz-security-token"));
  assertEquals(tokens, ["first", "first", "second"]);
});
