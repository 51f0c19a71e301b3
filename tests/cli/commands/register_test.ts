import { assertEquals, assertMatch } from "@std/assert";
import type { CliContext } from "@raftkv/cli";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { waitForAnyAbort } from "../../../cli/stop_signal.ts";
import { withNode, withToken } from "../in_process_node.ts";
import { startCommand } from "../started_command.ts";

/** A program that runs until it is asked to stop, and then exits with 42. */
class Server {
  isRunning = false;

  readonly runProgram: CliContext["runProgram"] = async (_, { signal }) => {
    this.isRunning = true;
    await waitForAnyAbort(signal);
    this.isRunning = false;
    return 42;
  };
}

Deno.test("register keeps its key while the program runs, then deletes it and exits with the program's code", () =>
  withNode(async ({ command, kv }) => {
    const runProgram = async () => (await kv.get("s/a"))?.value as number;
    const { code } = await command("register s/a 42 --value-json --timeout 60s -- server", {
      runProgram,
    });
    assertEquals([code, await kv.get("s/a")], [42, null]);
    const failed = await command("register s/a 1 -- missing");
    assertEquals([failed.code, await kv.get("s/a")], [1, null]);
  }));

Deno.test("register without a program keeps the key until Ctrl-C", () =>
  withNode(async ({ env, kv }) => {
    await using command = startCommand("register s/a url --ttl 600", { env });
    await until("the result", () => command.surroundings.stdout.text === "s/a is registered\n");
    await kv.delete("s/a");
    assertEquals((await until("the key", () => kv.get("s/a"))).value, "url");
    command.surroundings.stop("interrupt");
    assertEquals([await command.code, await kv.get("s/a")], [0, null]);
  }));

Deno.test("register does not start the program if permission is denied or the value is missing", () =>
  withToken({ read: ["s/"], write: [] }, async ({ command }) => {
    let runs = 0;
    const given = { runProgram: () => Promise.resolve(runs++) };
    const { code, stderr } = await command("register s/a url --timeout 60s -- server", given);
    assertMatch(stderr, /^error: /m);
    const wrong = await command("register s/a -- server", given);
    assertEquals([code, wrong.code, runs], [1, 2, 0]);
  }));

Deno.test("register starts its program but does not overwrite a key that another client created", () =>
  withNode(async ({ command, kv }) => {
    await kv.put("s/a", "other");
    const given = { runProgram: () => Promise.resolve(42) };
    const { code, stderr } = await command("register s/a url --timeout 1h -- server", given);
    assertMatch(stderr, /Somebody else has created it/);
    assertEquals([code, (await kv.get("s/a"))?.value], [42, "other"]);
  }));

Deno.test("register keeps its program running through an outage and a later permission error", async () => {
  await using site = new InProcessCluster();
  const { auth } = site.connect(await site.startAt("n1", site.closed), { token: site.root });
  await auth.putRole("api", { read: ["s/"], write: [] });
  const { token } = await auth.createToken("api", { roles: ["api"] });
  await site.stop("n1");
  const server = new Server();
  await using command = startCommand("register s/a url --timeout 1h -- server", {
    env: { RAFTKV_ENDPOINTS: site.url("n1"), RAFTKV_TOKEN: token },
    runProgram: server.runProgram,
  });
  await until("the program", () => server.isRunning);
  const kv = site.connect(await site.startAt("n1", site.closed), { token: site.root });
  await until("the refusal", () => /key is not registered/.test(command.surroundings.stderr.text));
  await kv.auth.putRole("api", { read: ["s/"], write: ["s/"] });
  await until("the key", () => kv.get("s/a"));
  assertEquals(server.isRunning, true);
  command.surroundings.stop("terminate");
  assertEquals([await command.code, await kv.get("s/a")], [42, null]);
});

Deno.test("register --check starts the program first, and writes the key once the health check passes", () =>
  withNode(async ({ command, kv }) => {
    const ready = Promise.withResolvers<void>();
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => ready.promise.then(() => new Response()),
    );
    const runProgram = async () => {
      const early = await kv.get("s/a");
      ready.resolve();
      await until("the key", () => kv.get("s/a"));
      return early === null ? 42 : 1;
    };
    const line = `register s/a url --check http://127.0.0.1:${server.addr.port} -- server`;
    assertEquals([(await command(line, { runProgram })).code, await kv.get("s/a")], [42, null]);
  }));

Deno.test("register --check does not start the program with an invalid URL or an unauthorized token", () =>
  withToken({ read: ["other/"], write: [] }, async ({ command, env }) => {
    const given = { runProgram: () => Promise.resolve(42) };
    const codeOf = async (url: string) =>
      (await command(`register s/a url --timeout 60s --check ${url} -- server`, given)).code;
    for (const url of ["8080", "localhost:8080", "tcp://localhost", "file:///a"]) {
      assertEquals(await codeOf(url), 2, url);
    }
    assertEquals(await codeOf(`${env.RAFTKV_ENDPOINTS}/livez`), 1);
  }));
