// Each example does what its module comment promises, with a node of its own.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { type EmbeddedKv, RaftKV } from "@raftkv/embed";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { BrowserPage } from "../process/browser_page.ts";
import { needs } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

/** The project that has the examples: the repository, unless `tests/before_release/outside_test.ts` names one. */
const PROJECT: { readonly path: string; readonly env?: Readonly<Record<string, string>> } =
  JSON.parse(Deno.env.get("EXAMPLES_PROJECT") ?? "null") ?? { path: CHECKOUT };

interface StartOptions {
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

function startAt(url: string, name: string, { args = [], env = {} }: StartOptions): Program {
  const flags = ["run", "--no-prompt", "--quiet", "--allow-net", "--allow-env"];
  return new Program(Deno.execPath(), [...flags, `examples/${name}.ts`, ...args], {
    cwd: PROJECT.path,
    env: { ...PROJECT.env, RAFTKV_ENDPOINTS: url, ...env },
  });
}

class Stage implements AsyncDisposable {
  readonly kv: EmbeddedKv;
  readonly #programs: Program[] = [];

  private constructor(kv: EmbeddedKv) {
    this.kv = kv;
  }

  static async open(): Promise<Stage> {
    return new Stage(await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" }));
  }

  /** Starts an example. */
  start(name: string, options: StartOptions = {}): Program {
    const program = startAt(this.kv.node.url, name, options);
    this.#programs.push(program);
    return program;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const program of this.#programs) await program.kill();
    await this.kv.close();
  }
}

function said(program: Program, text: string): Promise<true> {
  return until(`${text} to be said`, () => {
    if (program.hasEnded && !program.stdout.includes(text)) throw new Error(program.stderr);
    return program.stdout.includes(text) || null;
  });
}

Deno.test("the live_config example prints the new configuration after each put and delete", async () => {
  await using stage = await Stage.open();
  await stage.kv.put("config/greeting", "Good morning");
  const program = stage.start("live_config");
  await said(program, '{"greeting":"Good morning"}');
  await stage.kv.put("config/limit", 5);
  await said(program, '{"greeting":"Good morning","limit":5}');
  await stage.kv.delete("config/limit");
  await until("the deletion to show", () => program.stdout.trimEnd().split("\n").length === 3);
});

Deno.test(
  "the elected_cron example runs its job on one host, and fails over when that host dies",
  heavy,
  async () => {
    await using stage = await Stage.open();
    const first = stage.start("elected_cron", { env: { HOST_NAME: "one", EVERY_MS: "50" } });
    await said(first, "one ran");
    const second = stage.start("elected_cron", { env: { HOST_NAME: "two", EVERY_MS: "50" } });
    await until(
      "the second to wait",
      async () => await stage.kv.count({ prefix: "raftkv/elections/" }) === 2,
    );
    assertEquals(second.stdout, "");
    // Its lease would end by itself; the test does not wait for that.
    const [lease] = await Array.fromAsync(stage.kv.leases());
    await first.kill();
    await (await stage.kv.adoptLease(lease!)).revoke();
    await said(second, "two ran");
    assertMatch(second.stdout, /^two leads with token \d+\n/);
  },
);

Deno.test(
  "the elected_cron example resumes after a store outage that outlasts its leadership lease",
  heavy,
  async () => {
    using ports = new Ports();
    const directory = await Deno.makeTempDir();
    const listen = `127.0.0.1:${ports.numbers[0]}`;
    let kv = await RaftKV.open({ listen, directory });
    const env = { EVERY_MS: "50", TTL_SECONDS: "1" };
    await using one = startAt(kv.node.url, "elected_cron", { env: { ...env, HOST_NAME: "one" } });
    await said(one, "one ran");
    await using two = startAt(kv.node.url, "elected_cron", { env: { ...env, HOST_NAME: "two" } });
    await until(
      "the second to wait",
      async () => await kv.count({ prefix: "raftkv/elections/" }) === 2,
    );
    await kv.close();
    await said(one, "one leads no more");
    kv = await RaftKV.open({ listen, directory });
    const leads = (program: Program): boolean => {
      assert(!program.hasEnded, program.stderr);
      if (program === two) return two.stdout.includes("two ran");
      return one.stdout.lastIndexOf("one ran") > one.stdout.indexOf("one leads no more");
    };
    // The claim that waited has the earlier place, unless the machine was too busy to keep it.
    const leader = await until("either to lead", () => [two, one].find(leads) ?? null);
    await leader.kill();
    await until("the other to lead", () => leads(leader === one ? two : one));
    await kv.close();
    await Deno.remove(directory, { recursive: true });
  },
);

Deno.test(
  "the elected_cron example does not rerun a daily job when leadership passes to another host",
  heavy,
  async () => {
    await using stage = await Stage.open();
    const start = (host: string) =>
      stage.start("elected_cron", {
        env: { HOST_NAME: host, EVERY_MS: "86400000", TTL_SECONDS: "600" },
      });
    let leader = start("one");
    await said(leader, "one ran");
    for (const host of ["two", "three"]) {
      const next = start(host);
      const queued = () => stage.kv.count({ prefix: "raftkv/elections/" });
      await until(`${host} to wait`, async () => await queued() === 2);
      leader.signal("SIGTERM");
      assertEquals((await leader.ended).code, 0, leader.stderr);
      await said(next, `${host} leads with`);
      leader = next;
    }
    assertEquals((await stage.kv.get("cron/last-run"))?.version, 1);
  },
);

Deno.test("the distributed_lock example exits with 1 if it loses its lock during the last step", async () => {
  await using stage = await Stage.open();
  // Over HTTP, the proxy sees each write. It frees the lock before it passes on the last one.
  await using proxy = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (asked) => {
      const { pathname, search } = new URL(asked.url);
      if (asked.headers.has("upgrade")) return new Response(null, { status: 404 });
      if (pathname.endsWith("/members")) return new Response(null, { status: 404 });
      if (decodeURIComponent(pathname + search).includes("invoices/3")) {
        await stage.kv.deleteRange({ prefix: "raftkv/locks/" });
      }
      const { method, headers, body } = asked;
      return await fetch(stage.kv.node.url + pathname + search, { method, headers, body });
    },
  );
  await using program = startAt(`http://127.0.0.1:${proxy.addr.port}`, "distributed_lock", {});
  assertEquals((await program.ended).code, 1, program.stdout);
  assertMatch(program.stdout, /sent invoice 3\n$/);
});

Deno.test("the distributed_lock example holds the lock while it works and releases it afterwards", async () => {
  await using stage = await Stage.open();
  const program = stage.start("distributed_lock");
  assertEquals((await program.ended).code, 0, program.stderr);
  assertMatch(program.stdout, /^held with token \d+\n(?:sent invoice \d\n){3}done\n$/);
  assertEquals(await stage.kv.count({ prefix: "raftkv/locks/" }), 0);
});

Deno.test(
  "the service_registry example lists a service until its process is killed",
  heavy,
  async () => {
    await using stage = await Stage.open();
    const follower = stage.start("service_registry", { args: ["follow", "api"] });
    await said(follower, "none");
    const service = stage.start("service_registry", { args: ["register", "api", "http://a.test"] });
    await said(follower, "http://a.test");
    await service.kill();
    await until("the entry to end", () => follower.stdout.trimEnd().endsWith("none") || null);
  },
);

Deno.test("the rate_limiter example shares one limit across processes", async () => {
  await using stage = await Stage.open();
  const first = stage.start("rate_limiter", { args: ["alice", "2"] });
  await first.ended;
  const second = stage.start("rate_limiter", { args: ["alice", "2"] });
  await second.ended;
  const words = (first.stdout + second.stdout).match(/allowed|refused/g);
  assertEquals(words, ["allowed", "allowed", "allowed", "refused"], second.stderr);
});

Deno.test("the feature_flags example streams all flags over SSE on connect and after a change", async () => {
  await using stage = await Stage.open();
  await stage.kv.put("flags/dark-mode", "on");
  const program = stage.start("feature_flags", { env: { PORT: "0" } });
  await said(program, "http://localhost:");
  const url = program.stdout.trim().replace("localhost", "127.0.0.1");
  assertMatch(await (await fetch(url)).text(), /EventSource/);
  const response = await fetch(`${url}/events`);
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  assertEquals((await reader.read()).value, 'data: {"dark-mode":"on"}\n\n');
  await stage.kv.put("flags/beta", true);
  assertEquals((await reader.read()).value, 'data: {"beta":true,"dark-mode":"on"}\n\n');
  await reader.cancel();
});

Deno.test(
  "[system] the feature_flags example's page shows flag changes in a browser without a reload",
  needs("chromium"),
  async () => {
    await using stage = await Stage.open();
    await stage.kv.put("flags/dark-mode", "on");
    using ports = new Ports();
    const env = { PORT: `${ports.numbers[0]}` };
    const program = stage.start("feature_flags", { env });
    await said(program, "http://localhost:");
    const url = program.stdout.trim().replace("localhost", "127.0.0.1");
    await using page = await BrowserPage.open(url);
    const shown = (text: string) =>
      until(`${text} to be shown`, async () => await page.textOf("#flags") === text);
    await shown("dark-mode: on");
    await stage.kv.put("flags/beta", true);
    await shown("beta: true\ndark-mode: on");
    await program.kill();
    stage.start("feature_flags", { env });
    await stage.kv.delete("flags/dark-mode");
    await shown("beta: true");
  },
);

Deno.test(
  "the hono_app example serves the mounted store API only with the right password",
  heavy,
  async () => {
    await using stage = await Stage.open();
    const program = stage.start("hono_app", { env: { PORT: "0", PASSWORD: "secret" } });
    await said(program, "/store/");
    const url = `http://127.0.0.1:${/localhost:(\d+)/.exec(program.stdout)![1]}`;
    assertEquals(await (await fetch(url)).text(), "Visit 1\n");
    const read = async (authorization: string) =>
      await (await fetch(`${url}/store/v1/kv/visits`, { headers: { authorization } })).text();
    assertMatch(await read(`Basic ${btoa("admin:secret")}`), /"value":1/);
    assertMatch(await read("Bearer secret"), /"value":1/);
    assertEquals(await read("Bearer guess"), "Unauthorized");
  },
);

Deno.test(
  "the background_jobs example sends each mail once, reports the failing job, and exits on SIGTERM",
  heavy,
  async () => {
    await using stage = await Stage.open();
    const run = async (...args: string[]) => {
      const program = stage.start("background_jobs", { args });
      assertEquals((await program.ended).code, 0, program.stderr);
      return program.stdout;
    };
    const worker = stage.start("background_jobs", { args: ["work"] });
    assertMatch(await run("sign-up", "a@b", "a@b", "nobody"), /a@b: exists already/);
    await until("three attempts", () => worker.stdout.split("Cannot send").length === 4);
    worker.signal("SIGTERM");
    assertEquals([(await worker.ended).code, worker.stdout.match(/sent to .*/g)], [0, [
      "sent to a@b",
    ]]);
    assertEquals(
      await run("status"),
      "0 waiting, 0 running\nnobody failed 3 times: Error: Cannot send to nobody\n",
    );
  },
);

Deno.test(
  "the ledger example applies a repeated transfer once, rejects an overdraft, and exits on SIGTERM",
  heavy,
  async () => {
    await using stage = await Stage.open();
    const program = stage.start("ledger", { env: { PORT: "0" } });
    await said(program, "The ledger serves");
    const url = `http://127.0.0.1:${/localhost:(\d+)/.exec(program.stdout)![1]}`;
    const send = async (command: object) =>
      await (await fetch(`${url}/commands`, { method: "POST", body: JSON.stringify(command) }))
        .text();
    for (const name of ["ann", "bob"]) await send({ kind: "open", id: name, name, amount: "100" });
    const transfer = { kind: "transfer", from: "ann", to: "bob", amount: "60" };
    assertEquals(await send({ ...transfer, id: "1" }), '{"isRepeated":false}');
    assertEquals(await send({ ...transfer, id: "1" }), '{"isRepeated":true}');
    assertMatch(await send({ ...transfer, id: "2" }), /ann has too little/);
    assertEquals((await (await fetch(`${url}/accounts/bob`)).json()).balance, "160");
    program.signal("SIGTERM");
    assertEquals((await program.ended).code, 0, program.stderr);
  },
);
