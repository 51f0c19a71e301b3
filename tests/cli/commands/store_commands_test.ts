// The commands that need more of a store than a map: against a node of their own.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { RaftKV } from "@raftkv/embed";
import { FakeSurroundings, raftkv } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

Deno.test("increment adds to a counter, and fails with out_of_range beyond its bounds", () =>
  withNode(async ({ command }) => {
    assertEquals((await command("increment visits")).stdout, "visits = 1\n");
    assertEquals((await command("increment visits --by=-3 --min=-5")).stdout, "visits = -2\n");
    const refused = await command("increment visits --by 9 --max 5 --json");
    assertEquals([refused.code, JSON.parse(refused.stderr).error.code], [1, "out_of_range"]);
    assertEquals((await command("increment visits --by x")).code, 2);
  }));

Deno.test("txn runs a transaction from a file or stdin and reports which branch ran", () =>
  withNode(async ({ command }) => {
    const claim = JSON.stringify({
      compare: [{ key: "owner", target: "version", value: 0 }],
      success: [{ put: { key: "owner", value: "me" } }],
      failure: [{ get: { key: "owner" } }],
    });
    const first = await command("txn claim.json", { files: { "claim.json": claim } });
    assertMatch(first.stdout, /^success at revision \d+\n\{"createRevision"/);
    const second = JSON.parse((await command("txn - --json", { stdin: claim })).stdout);
    assertEquals([second.succeeded, second.results[0].kv.value], [false, "me"]);
    assertEquals((await command("txn -", { stdin: "[1]" })).code, 1);
    assertEquals((await command("txn none.json")).code, 1);
    assertEquals((await command("txn -", { stdin: '{"then": []}' })).code, 2);
  }));

Deno.test("get and list --at read an old revision, and diff shows the changes between two revisions", () =>
  withNode(async ({ command, kv }) => {
    const { revision: before } = await kv.put("a", 1);
    await kv.put("b", "stays");
    await kv.put("a", 2);
    await kv.delete("b");
    const { revision: after } = await kv.put("c", 3);
    assertEquals((await command(`get a --at ${before}`)).stdout, "a = 1\n");
    assertEquals((await command(`list --at ${before + 1}`)).stdout, "a = 1\nb = stays\n");
    assertEquals(
      (await command(`diff ${before + 1} ${after}`)).stdout,
      "- a = 1\n+ a = 2\n- b = stays\n+ c = 3\n",
    );
    const lines = (await command(`diff ${before} ${after} c --json`)).stdout.trim().split("\n");
    assertEquals(lines.map((line) => JSON.parse(line).after.value), [3]);
    assertEquals((await command("get a --at 0")).code, 2);
    assertEquals((await command(`get a --at ${after + 100}`)).code, 1);
  }));

Deno.test("after compact, reading an older revision fails with compacted", () =>
  withNode(async ({ command, kv }) => {
    const { revision } = await kv.put("a", 1);
    await kv.put("a", 2);
    const { revision: last } = await kv.put("a", 3);
    assertMatch((await command(`compact ${last}`)).stdout, /are kept/);
    const gone = await command(`get a --at ${revision} --json`);
    assertEquals([gone.code, JSON.parse(gone.stderr).error.code], [1, "compacted"]);
  }));

Deno.test("put supports --if-revision, --ttl and --lease, and revoking the lease deletes the key", () =>
  withNode(async ({ command }) => {
    assertEquals((await command("put a 1 --if-revision 0")).code, 0);
    const refused = await command("put a 2 --if-revision 0 --json");
    assertEquals([refused.code, JSON.parse(refused.stderr).error.code], [1, "precondition_failed"]);
    const { lease } = JSON.parse((await command("lease grant 60 --json")).stdout);
    assertEquals((await command(`put b 1 --lease ${lease}`)).code, 0);
    assertMatch((await command(`lease show ${lease}`)).stdout, /of 60 s left\nb\n$/);
    assertMatch((await command(`lease keep-alive ${lease} --once`)).stdout, /^renewed/);
    assertEquals((await command("lease list")).stdout.trim(), lease);
    assertEquals((await command(`lease revoke ${lease}`)).code, 0);
    assertEquals((await command("get b")).code, 4);
    assertEquals((await command(`lease show ${lease}`)).code, 4);
    assertEquals((await command("put c 1 --ttl 3600")).code, 0);
  }));

Deno.test("watch prints events until Ctrl-C, then exits 0", () =>
  withNode(async ({ env, kv }) => {
    const { revision } = await kv.put("jobs/1", "old");
    await kv.put("jobs/1", "new");
    await kv.delete("jobs/1");
    const args = ["watch", "jobs/", "--from", `${revision}`, "--prev"];
    const surroundings = new FakeSurroundings(args, { env });
    const { stdout } = surroundings;
    const write = stdout.write.bind(stdout);
    stdout.write = async (text) => {
      await write(text);
      if (stdout.text.split("\n").length > 3) surroundings.stop("interrupt");
    };
    assertEquals(await run(surroundings), 0);
    assertEquals(stdout.text.split("\n"), [
      `${revision} put jobs/1 = old`,
      `${revision + 1} put jobs/1 = new (was "old")`,
      `${revision + 2} delete jobs/1 (was "new")`,
      "",
    ]);
  }));

Deno.test("lock runs a program while holding the lock, and exits with the program's code", () =>
  withNode(async ({ env, kv, command }) => {
    const seen: unknown[] = [];
    const ran = await raftkv(["lock", "nightly", "--", "backup", "--all"], {
      env,
      runProgram: async (program, { env: variables }) => {
        seen.push(program);
        const { RAFTKV_FENCING_TOKEN: token, RAFTKV_KEY: key = "" } = variables;
        assertEquals(variables["RAFTKV_TOKEN"], token);
        assertEquals(`${(await kv.get(key))?.createRevision}`, token);
        assertEquals((await kv.get(key))?.value, "process 7 on test");
        assertEquals((await command("lock nightly --wait 50ms -- never")).code, 1);
        return 7;
      },
    });
    assertEquals([ran.code, seen], [7, [["backup", "--all"]]]);
    assertEquals(await kv.count({ prefix: "raftkv/locks/" }), 0, "it was let go");
  }));

Deno.test("lock and elect exit 1 if their key is deleted, whether the program is stopped or exits by itself", () =>
  withNode(async ({ env, kv }) => {
    for (
      const [words, isStopped] of [[["lock", "a"], false], [["elect", "a", "me"], true]] as const
    ) {
      const { code, stderr } = await raftkv([...words, "--ttl", "1h", "--", "work"], {
        env,
        runProgram: async (_, { env: variables, signal }) => {
          const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve));
          await kv.delete(variables["RAFTKV_KEY"]!);
          if (isStopped) await stopped;
          return 0;
        },
      });
      assertEquals(code, 1);
      assertMatch(stderr, /Lost the (?:lock|leadership of) a: Its key was deleted/);
    }
  }));

Deno.test("a lock whose program cannot start does not report not_applied", () =>
  withNode(async ({ env }) => {
    const { stderr } = await raftkv(["lock", "nightly", "--json", "--", "backup"], {
      env,
      runProgram: () => Promise.reject(new Error("No such program")),
    });
    assertMatch(stderr, /No such program.*"outcome":"unknown"/);
  }));

Deno.test("elect with only a name prints the current leader, or exits 4 if there is none", () =>
  withNode(async ({ env, command }) => {
    assertEquals((await command("elect cron")).code, 4);
    const ran = await raftkv(["elect", "cron", "host-1", "--", "work"], {
      env,
      runProgram: async () => {
        assertMatch((await command("elect cron")).stdout, /^host-1 \(token \d+\)\n$/);
        return 0;
      },
    });
    assertEquals(ran.code, 0);
    assertEquals((await command("elect cron")).code, 4);
  }));

Deno.test("lock, lease, watch, diff and completion reject invalid arguments", () =>
  withNode(async ({ command }) => {
    assertEquals((await command("lock a --ttl x -- true")).code, 2);
    assertEquals((await command("lock a --wait soon -- true")).code, 2);
    assertEquals((await command("lease grant soon")).code, 2);
    assertEquals((await command("lease frobnicate 1")).code, 2);
    assertEquals((await command("watch --from x")).code, 2);
    assertEquals((await command("diff 1 x")).code, 2);
    assert((await command("completion tcsh")).stderr.includes("bash, zsh, fish"));
  }));

Deno.test("lease show, keep-alive and revoke exit 4 for an unknown lease", () =>
  withNode(async ({ command }) => {
    for (const verb of ["show", "keep-alive", "revoke"]) {
      assertEquals((await command(`lease ${verb} 999`)).code, 4, verb);
    }
  }));

Deno.test("lock, elect and watch fail after --timeout if no node is reachable at startup", async () => {
  const env = { RAFTKV_ENDPOINTS: "http://127.0.0.1:1" };
  for (const line of ["lock a -- true", "elect a b -- true", "watch"]) {
    const [first = "", ...rest] = line.split(" ");
    const { code, stderr } = await raftkv([first, "--timeout", "50ms", ...rest], { env });
    assertEquals(code, 1, line);
    assertMatch(stderr, /^error: Gave up after 50 ms/, line);
  }
});

Deno.test("watch rejects a prefix combined with --key, and --from combined with --initial", () =>
  withNode(async ({ command }) => {
    assertEquals((await command("watch jobs/ --key job")).code, 2);
    assertEquals((await command("watch jobs/ --from 1 --initial")).code, 2);
  }));

Deno.test("lease keep-alive stops promptly on Ctrl-C, even before its first response", () =>
  withNode(async ({ env, command }) => {
    const id = (await command("lease grant 30")).stdout.trim();
    const kept = new FakeSurroundings(["lease", "keep-alive", id], { env });
    const write = kept.stdout.write.bind(kept.stdout);
    kept.stdout.write = async (text) => {
      await write(text);
      // Before the command begins to wait.
      kept.stop("interrupt");
    };
    assertEquals(await run(kept), 0);
    const nobody = { RAFTKV_ENDPOINTS: "http://127.0.0.1:1" };
    const early = new FakeSurroundings(["lease", "keep-alive", id, "--timeout", "60s"], {
      env: nobody,
    });
    const running = run(early);
    setTimeout(() => early.stop("interrupt"), 0);
    assertEquals(await running, 1);
  }));

Deno.test("a subcommand without arguments refuses one", () =>
  withNode(async ({ command }) => {
    const audit = ["audit enable", "audit log", "audit disable"];
    for (const line of [...audit, "lease list", "role list", "token list", "snapshot take"]) {
      const { code, stderr } = await command(`${line} x`);
      assertEquals([code, stderr.includes('Unexpected argument "x"')], [2, true], line);
    }
  }));

Deno.test("audit log and snapshot save always use the first endpoint", async () => {
  const asked: string[] = [];
  await using nodes = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    asked.push(new URL(url).pathname);
    const error = { code: "internal", message: "", retryable: false, outcome: "not_applied" };
    return Response.json({ error }, { status: 500 });
  });
  const urls = Array.from({ length: 20 }, (_, at) => `127.0.0.1:${nodes.addr.port}/${at}`);
  for (const line of ["audit log", "snapshot save unwritten"]) {
    await raftkv([...line.split(" "), "--timeout", "60s", "--endpoints", urls.join()]);
  }
  assertEquals(asked.filter((path) => /audit|snapshot/.test(path)), [
    "/0/v1/audit",
    "/0/v1/snapshot",
  ]);
});

Deno.test("member list shows an embedded node without its own listener as a started voter", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  await kv.put("a", 1);
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    kv.node.app.fetch,
  );
  const env = { RAFTKV_ENDPOINTS: `127.0.0.1:${server.addr.port}` };
  assertMatch((await raftkv(["member", "list", "--timeout", "60s"], { env })).stdout, / voter\n$/);
});
