// The commands and routes of operators, at the node of a program's own machine.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { appliedVersionOf } from "@raftkv/core";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { openStore, readIdentity } from "@raftkv/storage";
import { deriveMemberToken } from "../../../server/auth/tokens.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { accountOf, entryOf, Places, SECRET, shellAt } from "./releases.ts";
import { heavy } from "../../support/heavy.ts";

const seats = defineStateMachine({
  versions: [1, 2],
  initial: () => new Map<number, unknown>(),
  apply: (taken, seat: number) => ({
    state: new Map(taken).set(seat, seat < 0 ? /unsavable/ : BigInt(seat)),
    result: null,
  }),
  query: (taken) => [...taken.values()],
});

const GUARDED = [
  "GET /cluster/status",
  "GET /cluster/leader",
  "GET /metrics",
  "GET /v1/snapshot",
  "POST /v1/snapshot",
  "GET /cluster/members",
  "POST /cluster/members",
];

/** Returns the routes that do not refuse a token. */
async function openRoutes(
  send: (request: Request) => Promise<Response>,
  { url, token }: { readonly url: string; readonly token?: string },
): Promise<readonly string[]> {
  const open: string[] = [];
  for (const route of GUARDED) {
    const [method, path] = route.split(" ") as [string, string];
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const body = route === "POST /cluster/members" ? '{"remove":["nobody"]}' : null;
    const response = await send(new Request(url + path, { method, headers, body }));
    await response.arrayBuffer();
    if (response.status !== 401 && response.status !== 403) open.push(route);
  }
  return open;
}

Deno.test("operator routes need the root token or cluster secret, while health probes need no token", async () => {
  await using places = new Places();
  const root = "r".repeat(40);
  Deno.writeTextFileSync(`${places.root}/token`, root);
  const settings = { "root-token-file": `${places.root}/token` };
  await using group = await RaftKV.openMachine(seats, { ...places.listening(), settings });
  await group.propose(1);
  const { url } = group.node;
  for (const token of [root, SECRET]) {
    assertEquals(await openRoutes(fetch, { url, token }), GUARDED);
  }
  assertEquals(await openRoutes(fetch, { url }), []);
  for (const token of ["wrong", deriveMemberToken()]) {
    assertEquals(await openRoutes(fetch, { url, token }), []);
  }
  for (const path of ["/health", "/livez", "/readyz"]) {
    assertEquals((await (await fetch(url + path)).json()).status, "ok");
  }
});

Deno.test("without a root token or secret, operator routes are refused, except /cluster/members for peers", async () => {
  await using group = await RaftKV.openMachine(seats, {
    directory: ":memory:",
    listen: "127.0.0.1:0",
  });
  const { url } = group.node;
  const token = deriveMemberToken();
  assertEquals(await openRoutes(fetch, { url }), []);
  assertEquals(await openRoutes(group.node.handler(), { url, token }), []);
  assertEquals(await openRoutes(fetch, { url, token }), GUARDED.slice(-2));
  const { stderr } = await raftkv(["status", "--node", url]);
  assertStringIncludes(stderr, "neither a root token nor a secret");
});

Deno.test("status, health, member list and /metrics work on a node with a custom state machine", async () => {
  await using places = new Places();
  await using group = await RaftKV.openMachine(seats, places.listening());
  await group.propose(1);
  const shell = shellAt(group.node.url);
  assertMatch((await shell("status")).stdout, /n1 .* leader .*\nversion 2 of the state machine\n$/);
  assertMatch((await shell("health --fail-on critical")).stdout, /^\S+ {2}ok {2}n1, leader\n/);
  assertMatch((await shell("member list")).stdout, /n1 .*voter/);
  const headers = { authorization: `Bearer ${SECRET}` };
  const metrics = await (await fetch(`${group.node.url}/metrics`, { headers })).text();
  assertMatch(metrics, /^raftkv_server_is_leader 1$[^]*^raftkv_machine_version 2$/m);
  assertMatch(
    (await shell("get a")).stderr,
    /replicates the state machine of a program, and has no such route\W*$/,
  );
});

Deno.test(
  "manual and scheduled backups both restore a custom machine's state and version",
  heavy,
  async () => {
    await using places = new Places();
    const [saved, folder] = [`${places.root}/saved.backup`, `${places.root}/backups`];
    const shell = shellAt(places.urlOf(0));
    {
      await using group = await RaftKV.openMachine(seats, places.listening());
      await group.propose(1);
      assertEquals((await shell(`snapshot save ${saved}`)).code, 0);
      await group.propose(2);
    }
    {
      const settings = { "backup-dir": folder };
      await using _group = await RaftKV.openMachine(seats, { ...places.listening(), settings });
      await until("a backup", () => places.events.some(({ kind }) => kind === "backup_saved"));
      assertStringIncludes((await shell("status")).stdout, "last backup");
    }
    const scheduled = (await shell(`snapshot list ${folder}`)).stdout.trim().split(/\s/).at(-1)!;
    assertStringIncludes(
      (await shell(`snapshot inspect ${saved}`)).stdout,
      "version 2 of a program's",
    );
    for (const [at, file, state] of [[1, saved, [1n]], [2, scheduled, [1n, 2n]]] as const) {
      const options = places.listening(at);
      const place = `--data ${options.directory} --id n1 --cluster n1=${places.urlOf(at)}`;
      assertEquals((await shell(`snapshot restore ${file} ${place}`)).code, 0);
      await using group = await RaftKV.openMachine(seats, options);
      await group.propose(3);
      assertEquals([await group.query(), group.version], [[...state, 3n], 2]);
    }
    assertEquals(places.errors, []);
  },
);

Deno.test("snapshot restore keeps the cluster version of an old machine backup, and the first leader raises it", async () => {
  await using places = new Places();
  const account = accountOf([1]);
  const old = account.create();
  old.apply(entryOf(account.encode(10)));
  await places.restore(old);
  const [options, shell] = [places.listening(), shellAt(places.urlOf(0))];

  const restored = account.create();
  const identity = (await readIdentity(options.directory))!;
  await (await openStore(options.directory, { ...identity, restorer: () => restored.restorer() }))
    .close();
  assertEquals([appliedVersionOf(restored), restored.state], [1, 90]);
  await using group = await RaftKV.openMachine(account, options);
  await group.propose(10);
  assertEquals(JSON.parse((await shell("status --json")).stdout).clusterVersion, 11);
});

Deno.test("snapshot save fails and names the offending value if the state cannot be serialized", async () => {
  await using places = new Places();
  await using group = await RaftKV.openMachine(seats, places.listening());
  await group.propose(-1);
  const { code, stderr } = await shellAt(group.node.url)(`snapshot save ${places.root}/a.backup`);
  assertEquals(code === 0, false);
  assertStringIncludes(stderr, "state.get(-1) is an instance of RegExp");
});

Deno.test("recover refuses the data directory of a custom state machine, with or without a snapshot", async () => {
  await using places = new Places();
  for (const [at, seat] of [1, -1].entries()) {
    const options = places.alone(at);
    {
      await using group = await RaftKV.openMachine(seats, options);
      await group.propose(seat);
    }
    const files = places.filesOf("wal", at);
    const args = ["recover", "--force-new-cluster", "--yes", "--data", options.directory];
    assertStringIncludes((await raftkv(args)).stderr, "snapshot save --stale");
    assertEquals(places.filesOf("wal", at), files);
  }
});
