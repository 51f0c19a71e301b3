// `raftkv import` and `raftkv export` with files and servers of Deno KV.

/// <reference lib="deno.unstable" />

import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { run } from "@raftkv/cli";
import { RaftKV } from "@raftkv/embed";
import { openFileSource } from "../../../cli/deno_kv/file_source.ts";
import { FakeSurroundings, type Given } from "../fake_surroundings.ts";
import { task } from "../../process/raftkv.ts";
import { drain } from "../../support/client/failed_messages.ts";
import { until } from "../../support/harness/until.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { contentOf, fillWithSamples, SAMPLE_COUNT } from "../../client/denokv/samples.ts";
import { heavy } from "../../support/heavy.ts";

const DAY_MS = 86_400_000;
const WITH_TOKEN = { env: { DENO_KV_ACCESS_TOKEN: "theirs", RAFTKV_TOKEN: "ours" } };

class WithFiles extends FakeSurroundings {
  override async openFile(path: string) {
    const bytes = await Deno.readFile(path);
    return { stream: ReadableStream.from([bytes]), sizeBytes: bytes.length };
  }
}

/** Starts a node with the database `app`, beside an empty directory. */
async function stage() {
  const stack = new AsyncDisposableStack();
  const { path } = stack.use(new TemporaryDirectory());
  const kv = stack.use(
    await RaftKV.openKv({
      directory: ":memory:",
      listen: "127.0.0.1:0",
      database: "app",
      timeoutMs: 60_000,
    }),
  );
  let context: WithFiles;
  return {
    kv,
    file: `${path}/my app.db`,
    files: () =>
      new Map(
        Deno.readDirSync(path).map((
          { name },
        ) => [name, Deno.readFileSync(`${path}/${name}`).toBase64()]),
      ),
    interrupt: () => context.stop("interrupt"),
    /** Returns the exit code and all output of a command. */
    raftkv: async (args: readonly string[], given: Given = {}) => {
      context = new WithFiles([...args, "--node", kv.node.url, "--database=app"], given);
      return `${await run(context)} ${context.stdout.text}${context.stderr.text}`;
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

/** Starts a server that demands the headers and limits of Deno's, and has a second token for data. */
async function otherServer(onData = () => {}) {
  const kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const path = new URL(request.url).pathname;
    const given = ["authorization", "x-denokv-version", "x-denokv-database-id"].map((name) =>
      request.headers.get(name)
    ).join();
    if (path === "/" && given === "Bearer theirs,,") {
      const endpoints = [{ url: "/old", consistency: "eventual" }, {
        url: "/v2",
        consistency: "strong",
      }];
      const expiresAt = new Date(Date.now() + DAY_MS);
      return Response.json({ version: 2, databaseId: "id", token: "data", endpoints, expiresAt });
    }
    if (path === "/page") return new Response("<html>");
    if (given !== "Bearer data,2,id") return new Response("Wrong token", { status: 401 });
    const body = await request.bytes();
    assert(body.length <= 819_200);
    onData();
    return await kv.node.fetch(
      new Request(kv.node.url + path.replace("v2", "deno/default"), { method: "POST", body }),
    );
  });
  const close = () => server.shutdown().then(() => kv.close());
  return { kv, url: `http://127.0.0.1:${server.addr.port}`, [Symbol.asyncDispose]: close };
}

async function fillWithNumbers(kv: Deno.Kv): Promise<void> {
  const write = kv.atomic();
  for (let number = 0; number < 900; number++) write.set([number], number);
  await write.commit();
}

Deno.test("import copies an open Deno KV file with its expiry times, notes skipped queue messages, and leaves it intact", async () => {
  await using here = await stage();
  using local = await Deno.openKv(here.file);
  await fillWithSamples(local);
  await local.set(["session"], 1, { expireIn: DAY_MS });
  await local.enqueue("mail", { delay: DAY_MS });
  const before = here.files();
  assertMatch(
    await here.raftkv(["import", here.file, "--dry-run"]),
    /^0 \["sample", .*would store 13 keys/s,
  );
  assertEquals(await contentOf(here.kv), []);
  assertMatch(
    await here.raftkv(["import", here.file], { isTerminal: true }),
    /^0 stored 13 keys in database app .*left 1 queue message behind.*100%/s,
  );
  assertEquals(here.files(), before);
  assertEquals(await contentOf(here.kv), await contentOf(local));
  assert(
    Math.abs(Number(await here.kv.expiresAt(["session"])) - Date.now() - DAY_MS) < DAY_MS / 24,
  );
});

Deno.test(
  "export --deno-kv writes a file that keeps expiry times and works with Deno.openKv",
  heavy,
  async () => {
    await using here = await stage();
    await fillWithSamples(here.kv);
    await fillWithNumbers(here.kv);
    await here.kv.set(["session"], 1, { expireIn: DAY_MS });
    assertMatch(await here.raftkv(["export", "--deno-kv", here.file]), /^0 wrote 913 keys/);
    assertEquals([...here.files().keys()], ["my app.db"]);
    {
      using local = await Deno.openKv(here.file);
      assertEquals(await contentOf(local), await contentOf(here.kv));
      const entry = await local.get([1]);
      const update = () => local.atomic().check(entry).set([1], 2).enqueue(1).commit();
      assertEquals([(await update()).ok, (await update()).ok], [true, false]);
    }
    const second = `${here.file}2`;
    await here.raftkv(["export", "--deno-kv", second]);
    const sql = new DatabaseSync(second);
    const expire = sql.prepare("UPDATE kv SET expiration_ms = 1 WHERE expiration_ms = ?");
    expire.run(Number(await here.kv.expiresAt(["session"])));
    sql.close();
    assertMatch(
      await here.raftkv(["import", second]),
      /^0 stored 912 keys .* skipped 1 expired key/,
    );
  },
);

Deno.test(
  "a database round-trips through a remote Deno KV server, using only the CLI's own permissions",
  heavy,
  async () => {
    await using here = await stage();
    await using there = await otherServer();
    await fillWithSamples(here.kv);
    for (let key = 0; key < 14; key++) {
      await here.kv.set([key], new Uint8Array(65_536), { expireIn: DAY_MS });
    }
    const content = await contentOf(here.kv);
    assertStringIncludes(
      await here.raftkv(["export", "--deno-kv", there.url], WITH_TOKEN),
      `0 wrote ${SAMPLE_COUNT + 14} keys`,
    );
    await here.kv.deletePrefix([]);
    await using back = task([
      "raftkv",
      "import",
      there.url,
      "--node",
      here.kv.node.url,
      "--database=app",
    ], WITH_TOKEN);
    assertEquals((await back.ended).code, 0, back.stderr);
    assertEquals(await contentOf(here.kv), content);
    assert(await here.kv.expiresAt([0]) !== null);
  },
);

/** Starts a server with 900 keys, which interrupts an import once it has stored 500. */
async function interruptingServer(interrupt: () => void) {
  let pages = 0;
  const server = await otherServer(() => void (++pages === 8 && interrupt()));
  await fillWithNumbers(server.kv);
  return server;
}

Deno.test("a partially completed Deno KV import reports its outcome as unknown", async () => {
  await using here = await stage();
  await using there = await interruptingServer(here.interrupt);
  assertMatch(
    await here.raftkv(["import", there.url, "--json"], WITH_TOKEN),
    /500 keys done.*"outcome":"unknown"/,
  );
});

Deno.test("an interrupted Deno KV import reports the --skip value to continue with", async () => {
  await using here = await stage();
  await using there = await interruptingServer(here.interrupt);
  assertEquals(
    await here.raftkv(["import", there.url], WITH_TOKEN),
    "1 error: Stopped; 500 keys done; continue with --skip 500\n",
  );
  assertMatch(
    await here.raftkv(["import", there.url, "--skip=500"], WITH_TOKEN),
    /^0 stored 400 keys.*not report expiry times/s,
  );
  assertEquals(await here.kv.count({ prefix: [] }), 900);
});

Deno.test("an interrupted export to a Deno KV server reports its outcome as unknown", async () => {
  await using here = await stage();
  await using there = await otherServer(here.interrupt);
  await fillWithNumbers(here.kv);
  assertMatch(
    await here.raftkv(["export", "--deno-kv", there.url, "--json"], WITH_TOKEN),
    /the export is incomplete.*"outcome":"unknown"/,
  );
});

Deno.test("import reports why a Deno KV file or server cannot be read, and stores nothing", async () => {
  await using here = await stage();
  await using there = await otherServer();
  const importOf = (...args: string[]) => here.raftkv(["import", ...args], WITH_TOKEN);
  assertMatch(await importOf(here.file), /^1 .*There is no such file/);
  assertEquals(here.files().size, 0);
  const sql = new DatabaseSync(here.file);
  sql.exec("CREATE TABLE kv (name, value)");
  sql.close();
  assertMatch(await importOf(here.file), /^5 .*not a Deno KV database.*no such column/);
  assertMatch(
    await here.raftkv(["import", "-"], { stdin: Deno.readFileSync(here.file) }),
    /^2 .*Name its file/,
  );
  Deno.truncateSync(here.file, 4_000);
  assertMatch(await importOf(here.file), /^5 .*damaged/);
  Deno.writeTextFileSync(here.file, "A=1\n");
  assertMatch(await importOf(here.file), /^2 .*is not a Deno KV database/);
  assertMatch(await importOf(here.file, "--format=deno-kv"), /^5 .*not a Deno KV database/);
  assertMatch(await here.raftkv(["import", there.url]), /^2 .*Set DENO_KV_ACCESS_TOKEN/);
  assertMatch(await importOf(`${there.url}/other`), /^1 .*401: Wrong token \(check DENO_KV/);
  assertMatch(await importOf(`${there.url}/page`), /^1 .*KV Connect protocol/);
  assertEquals(await contentOf(here.kv), []);
});

Deno.test("openFileSource rejects a directory, and a file that changes while it is read", async () => {
  using directory = new TemporaryDirectory();
  await assertRejects(() => openFileSource(directory.path), Error, "name the SQLite file");
  const path = directory.write("busy.db", "x".repeat(1_000_000));
  const writer = setInterval(() => Deno.writeTextFileSync(path, "x", { append: true }));
  await until(
    "a write during the copy",
    () => openFileSource(path).then(() => false, (error) => error.code === "file_in_use"),
  )
    .finally(() => clearInterval(writer));
});

Deno.test("export --deno-kv writes nothing if a value is too large or the target is invalid", async () => {
  await using here = await stage();
  await using there = await otherServer();
  const exportTo = (...args: string[]) => here.raftkv(["export", "--deno-kv", ...args], WITH_TOKEN);
  assertMatch(await exportTo(there.url), /^0 .*app is empty; check --database/s);
  await fillWithNumbers(here.kv);
  await here.kv.set([true, "film"], new Uint8Array(65_537));
  for (const target of [here.file, there.url]) {
    assertMatch(
      await exportTo(target),
      /^1 .*\[true, "film"\]: .*65537 bytes.*nothing was written/,
    );
  }
  assertMatch(await exportTo(`${here.file}/a`), /^1 .*no such directory/);
  assertMatch(await exportTo(here.file, "prefix"), /^2 .*with a prefix/);
  assertMatch(await here.raftkv(["export"]), /^2 .*--database without --deno-kv/);
  assertEquals([here.files().size, await contentOf(there.kv)], [0, []]);
  Deno.writeTextFileSync(here.file, "mine");
  assertMatch(await exportTo(here.file), /^1 .*exists; name a new file/);
  assertEquals(Deno.readTextFileSync(here.file), "mine");
});

Deno.test("a failed Deno KV import counts skipped, stored and unknown-outcome keys separately", async () => {
  await using there = await interruptingServer(() => {});
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  let writes = 0;
  await using relay = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) =>
      request.url.includes("/atomic_write") && ++writes > 1
        ? Response.json({
          error: { code: "internal", message: "Failed", retryable: false, outcome: "unknown" },
        }, { status: 500 })
        : kv.node.fetch(request),
  );
  const args = ["import", there.url, "--skip=20", "--node", `http://127.0.0.1:${relay.addr.port}`];
  const context = new FakeSurroundings(args, WITH_TOKEN);
  assertMatch(
    `${await run(context)} ${context.stderr.text}`,
    /^3 .*; 500 keys done; this run stored 480 keys; the outcome of 400 keys is unknown; continue/,
  );
  assertEquals(await kv.count({ prefix: [] }), 480);
});

Deno.test("an export and an import keep named queues", async () => {
  await using scene = await stage();
  const { kv, file, raftkv } = scene;
  await kv.enqueue("waiting", { queue: "mail" });
  assertMatch(await raftkv(["export", "--deno-kv", file]), /^0 /);
  await kv.deletePrefix([]);
  assertEquals((await kv.queueStats({ queue: "mail" })).ready, 0);
  assertMatch(await raftkv(["import", file]), /^0 /);
  assertEquals(await drain(kv, "mail"), ["waiting"]);
});

Deno.test("an export exits with 3 if a write gets no clear response, and with 1 if it is refused", async () => {
  await using here = await stage();
  await here.kv.set(["key"], 1);
  let respond: () => Response;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    if (url.endsWith("atomic_write")) return respond();
    const endpoints = [{ url: "/data", consistency: "strong" }];
    return Response.json({ version: 2, endpoints, expiresAt: new Date(Date.now() + DAY_MS) });
  });
  const line = ["export", "--deno-kv", `http://127.0.0.1:${server.addr.port}`];
  for (const [status, code] of [[504, 3], [500, 3], [403, 1]] as const) {
    respond = () => new Response("No", { status });
    assertMatch(await here.raftkv(line, WITH_TOKEN), new RegExp(`^${code} .*HTTP ${status}`));
  }
});

Deno.test("a Deno KV import and its dry run name a refused key, and the --skip that gets past it", async () => {
  await using here = await stage();
  {
    using local = await Deno.openKv(here.file);
    await fillWithNumbers(local);
  }
  {
    using file = new DatabaseSync(here.file);
    file.exec(
      "UPDATE kv SET v_encoding = 9 WHERE k = (SELECT k FROM kv ORDER BY k LIMIT 1 OFFSET 600)",
    );
  }
  for (const [flag, count] of [["--dry-run", 0], ["--yes", 600]] as const) {
    assertMatch(
      await here.raftkv(["import", here.file, flag]),
      /^1 .*store \[600\]: .* --skip 601\n/,
    );
    assertEquals(await here.kv.count({ prefix: [] }), count);
  }
  assertMatch(await here.raftkv(["import", here.file, "--skip=601"]), /^0 stored 299 keys/);
});
