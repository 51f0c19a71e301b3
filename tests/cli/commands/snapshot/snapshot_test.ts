// Backups from the first byte to a new cluster: save from a running node, look, restore, read.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { loadBackupFrom, restoreBackup } from "@raftkv/cli";
import { connect } from "@raftkv/client";
import { readIdentity } from "@raftkv/storage";
import { IDS, IN_MEMORY, InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { until } from "../../../support/harness/until.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";
import { heavy } from "../../../support/heavy.ts";

const KEYS = 600;

async function withFolder(work: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    await work(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** A store of one node with some hundred keys and a session, saved to a file. */
async function saved(folder: string): Promise<{ file: string; clusterId: string }> {
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start();
  const client = site.connect(node);
  await Promise.all(
    Array.from({ length: KEYS }, (_, at) => client.put(`key/${at}`, `value ${at}`)),
  );
  await client.put("large", "x".repeat(900_000));
  const file = `${folder}/backup`;
  const { code, stdout, stderr } = await raftkv(["snapshot", "save", file, "--node", node.url]);
  assertEquals([code, stderr], [0, ""]);
  assertMatch(stdout, /^saved revision 602 \(entry \d+ of term 1, \d+ bytes\) to \S+\nof cluster /);
  return { file, clusterId: (await client.status()).clusterId };
}

Deno.test("save and inspect print the SHA-256 of the whole file", () =>
  withFolder((folder) =>
    withNode(async ({ command }) => {
      const file = `${folder}/backup`;
      const saving = await command(`snapshot save ${file}`);
      const digest = await crypto.subtle.digest("SHA-256", await Deno.readFile(file));
      const sha256 = new Uint8Array(digest).toHex();
      for (const { stdout } of [saving, await command(`snapshot inspect ${file}`)]) {
        assertEquals(/^SHA-256 (.*)$/m.exec(stdout)?.[1], sha256);
      }
      const { stdout } = await command(`snapshot inspect ${file} --json`);
      assertEquals(JSON.parse(stdout).sha256, sha256);
    })
  ));

Deno.test(
  "restoring a backup on three members yields a new cluster with all the data",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    const { file, clusterId } = await saved(site.files.path);
    const cluster = site.list();
    const told = await Promise.all(IDS.map(async (id) => {
      const args = ["--data", site.path(id), "--id", id, "--cluster", cluster, "--json"];
      const { code, stdout, stderr } = await raftkv(["snapshot", "restore", file, ...args]);
      assertEquals([code, stderr], [0, ""]);
      return JSON.parse(stdout);
    }));
    for (const key of ["clusterId", "stateDigest", "firstIndex", "keys"]) {
      assertEquals(new Set(told.map((each) => each[key])).size, 1, key);
    }
    assert(told[0].clusterId !== clusterId && told[0].firstIndex > 1_000_000_000);
    assertEquals(await readIdentity(site.path("n2")), {
      clusterId: told[0].clusterId,
      nodeId: told[1].nodeId,
    });

    for (const { url } of await site.startMembers()) {
      // Who had followed the old cluster beyond the backup is told to begin anew.
      const watch = await fetch(`${url}/v1/watch?prefix=&revision=700`);
      assertEquals([watch.status, (await watch.json()).error.code], [410, "compacted"]);
      const client = site.connect({ url });
      const found = new Map<string, unknown>();
      for await (const { key, value } of client.list()) found.set(key, value);
      assertEquals([...found.keys()].filter((key) => !key.startsWith("new/")).length, KEYS + 1);
      for (let at = 0; at < KEYS; at++) assertEquals(found.get(`key/${at}`), `value ${at}`);
      await client.put(`new/${url}`, 1);
    }
  },
);

Deno.test(
  "inspect reports a backup's contents, and inspect and restore reject a truncated or corrupt file",
  heavy,
  () =>
    withFolder(async (folder) => {
      const { file, clusterId } = await saved(folder);
      const { code, stdout } = await raftkv(["snapshot", "inspect", file, "--json"]);
      const json = JSON.parse(stdout);
      assertEquals([code, json.clusterId, json.keys, json.revision], [0, clusterId, 601, 602]);
      assertMatch(
        (await raftkv(["snapshot", "inspect", file])).stdout,
        /: sound, \d+ bytes of state/,
      );

      const bytes = await Deno.readFile(file);
      const cut = `${folder}/cut`;
      await Deno.writeFile(cut, bytes.subarray(0, bytes.length - 1));
      const flipped = `${folder}/flipped`;
      bytes[bytes.length >> 1]! ^= 1;
      await Deno.writeFile(flipped, bytes);
      const other = `${folder}/other`;
      await Deno.writeTextFile(other, '{"key":"a","value":1}\n');
      for (const path of [cut, flipped, other]) {
        const place = [
          "--data",
          `${folder}/n1`,
          "--id",
          "n1",
          "--cluster",
          "n1=http://127.0.0.1:1",
        ];
        for (const args of [["inspect", path], ["restore", path, ...place]]) {
          const { code, stderr } = await raftkv(["snapshot", ...args]);
          assertEquals([code, stderr.split("\n").length], [5, 2]);
          assert(stderr.startsWith(`error: Cannot read backup "${path}" at byte `), stderr);
        }
      }
      assertEquals([...Deno.readDirSync(folder)].some(({ name }) => name === "n1"), false);
    }),
);

Deno.test(
  "snapshot save creates the file with mode 0600 and leaves no temporary file",
  heavy,
  () =>
    withFolder(async (folder) => {
      const { file } = await saved(folder);
      const { mode } = await Deno.stat(file);
      if (Deno.build.os !== "windows") assertEquals(mode! & 0o777, 0o600);
      assertEquals([...Deno.readDirSync(folder)].map(({ name }) => name), ["backup"]);
    }),
);

Deno.test("snapshot save discards a truncated download and keeps the existing backup file", () =>
  withFolder(async (folder) => {
    const file = `${folder}/backup`;
    const whole = await Deno.readFile((await saved(folder)).file);
    await Deno.writeTextFile(file, "yesterday");
    let sent: Uint8Array<ArrayBuffer> = whole;
    const server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      () => new Response(sent, { headers: { "content-type": "application/octet-stream" } }),
    );
    const save = (...flags: string[]) =>
      raftkv(["snapshot", "save", file, "--node", `http://127.0.0.1:${port}`, ...flags]);
    const { port } = server.addr;
    sent = whole.slice(0, whole.length - 40);
    const { code, stderr } = await save();
    assertEquals(code, 5);
    assert(stderr.includes("It ends early"), stderr);
    assertEquals(await Deno.readTextFile(file), "yesterday");
    sent = whole;
    assertEquals((await save()).code, 0);
    assertEquals(await Deno.readFile(file), whole);
    await server.shutdown();
    assertEquals([...Deno.readDirSync(folder)].length, 1);
    const nobody = await save("--timeout", "100ms");
    assertEquals(nobody.code, 1);
    assertMatch(nobody.stderr, /^error: No node sent a backup: Gave up/m);
  }));

Deno.test("snapshot restore rejects a non-empty data directory", () =>
  withFolder(async (folder) => {
    const { file } = await saved(folder);
    const data = `${folder}/n1`;
    const args = ["--data", data, "--id", "n1", "--cluster", "n1=http://127.0.0.1:1"];
    await Deno.mkdir(data);
    await Deno.writeTextFile(`${data}/notes`, "");
    const { code, stderr } = await raftkv(["snapshot", "restore", file, ...args]);
    assertEquals(
      [code, stderr],
      [1, `error: Cannot use data directory "${data}": It is not empty: "notes" is in it\n`],
    );
    await Deno.remove(`${data}/notes`);
    assertEquals((await raftkv(["snapshot", "restore", file, ...args])).code, 0);
    const again = await raftkv(["snapshot", "restore", file, ...args]);
    assertEquals(again.code, 1);
    // Another token, another cluster.
    const other = [...args, "--data", `${folder}/n2`, "--token", "second", "--json"];
    const { stdout } = await raftkv(["snapshot", "restore", file, ...other]);
    assert(JSON.parse(stdout).clusterId !== (await readIdentity(data))?.clusterId);
  }));

Deno.test("restore --bump-revision yields a new cluster id and a higher revision than a default restore", () =>
  withFolder(async (folder) => {
    const { file } = await saved(folder);
    const restore = (name: string, ...flags: string[]) =>
      raftkv([
        ...["snapshot", "restore", file, "--data", `${folder}/${name}`, "--json"],
        ...["--id", "n1", "--cluster", "n1=http://127.0.0.1:1", ...flags],
      ]);
    const first = JSON.parse((await restore("first")).stdout);
    const second = JSON.parse((await restore("second", "--bump-revision", "2000000000")).stdout);
    assertEquals([first.revision, second.revision], [602, 602]);
    const backup = await loadBackupFrom((await Deno.open(file)).readable, file);
    const member = { id: first.nodeId, members: first.members, dateMs: 0 };
    await restoreBackup(backup, { ...member, directory: `${folder}/third`, leap: 2_000_000_000 });
    assertEquals(backup.machine.revision, 602 + 2_000_000_000);
    assert(second.clusterId !== first.clusterId);
    for (const leap of ["999999999", "100000000000001", "x"]) {
      assertEquals((await restore("refused", "--bump-revision", leap)).code, 2, leap);
    }
  }));

Deno.test("snapshot restore requires --data, --id and a valid --cluster that includes that id", async () => {
  const lines = [
    ["restore", "f", "--id", "n1", "--cluster", "n1=http://a:1"],
    ["restore", "f", "--data", "d", "--cluster", "n1=http://a:1"],
    ["restore", "f", "--data", "d", "--id", "n1"],
    ["restore", "f", "--data", "d", "--id", "n1", "--cluster", "n1"],
    ["restore", "f", "--data", "d", "--id", "n1", "--cluster", "n2=http://a:1"],
  ];
  for (const line of lines) assertEquals((await raftkv(["snapshot", ...line])).code, 2, `${line}`);
});

Deno.test("snapshot take makes a node write a snapshot immediately, and reports unreachable nodes", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const node = await site.start();
  const both = ["--node", node.url, "--node", site.url("vacant"), "--timeout", "5s"];
  const { code, stdout } = await raftkv(["snapshot", "take", ...both]);
  assertEquals(code, 1);
  assertMatch(stdout, /n1 has a snapshot up to entry \d+, \d+ bytes\n\S+ {2}no snapshot: /);
  const files = await Array.fromAsync(Deno.readDir(site.path("n1")));
  assert(files.some(({ name }) => /^snapshot-\d+\.bin$/.test(name)), "it is on disk");
});

Deno.test("snapshot take gives a node longer than other commands do, since a store can be large", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const node = await site.start();
  const timeouts: number[] = [];
  await using relay = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const { pathname, search, searchParams } = new URL(request.url);
    if (request.method === "POST") timeouts.push(parseInt(searchParams.get("timeout")!));
    return node.fetch(new Request(node.url + pathname + search, { method: request.method }));
  });
  const { code } = await raftkv(["snapshot", "take", "--node", `127.0.0.1:${relay.addr.port}`]);
  assertEquals([code, timeouts.map((timeoutMs) => timeoutMs > 5_000)], [0, [true]]);
});

Deno.test(
  "a second snapshot take makes each node delete the log segment that the earlier snapshot covers",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    const urls = (await site.startMembers()).map(({ url }) => url);
    await using client = connect({ endpoints: urls, timeoutMs: 20_000 });
    // More than one segment holds.
    const megabyte = "x".repeat(1_000_000);
    await Promise.all(Array.from({ length: 18 }, (_, at) => client.put(`large/${at}`, megabyte)));

    const take = ["snapshot", "take", ...urls.flatMap((url) => ["--node", url])];
    for (const _ of ["first", "again"]) {
      const { code, stdout } = await raftkv([...take, "--timeout", "1m"]);
      assertEquals(code, 0, stdout);
    }
    const hasFirstSegment = (id: string) =>
      [...Deno.readDirSync(site.path(id))].some(({ name }) => name.startsWith("wal-0000000001"));
    await until("every node to remove its first segment", () => !IDS.some(hasFirstSegment));
  },
);
