// Each way to install: in an empty home with a space in its path, without a terminal.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { V8_FLAGS } from "../../cli/program.ts";
import project from "../../deno.json" with { type: "json" };
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { Home } from "../support/harness/install/home.ts";
import { LocalJsr } from "../support/harness/install/local_jsr.ts";
import { EMBEDDED } from "../support/harness/install/programs.ts";
import { buildSources, follow, nodesOf } from "../support/harness/install/trial.ts";
import { NPM_CLI, NPM_CLIENT, WAYS } from "../support/harness/install/ways.ts";
import { Ports } from "../support/harness/ports.ts";
import { until } from "../support/harness/until.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  "[system] every installation method works with only Deno or only Node installed",
  needs("npm", "git", "ps"),
  async (t) => {
    await using sources = await buildSources();
    for (const way of WAYS) await t.step(way.name, () => follow(way, sources));
  },
);

Deno.test(
  "[system] the installed npm packages run the client and CLI, and pass on exit codes and signals",
  needs("npm", "git", "ps"),
  async (t) => {
    await using sources = await buildSources();
    using home = new Home(sources.env);
    await home.run(`${NPM_CLI} --ignore-scripts`);
    await t.step("the first program of the manual runs in Node", async () => {
      await home.run(NPM_CLIENT);
      await using cluster = await home.startCluster(["raftkv cluster"]);
      const program = readBlocks("docs/index.md").find((it) => it.startsWith("import"))!;
      home.write("main.mjs", program.replace("http://localhost:8001", cluster.urls[0]!));
      assertEquals(await home.run("node main.mjs"), "postgres.internal\n");
    });
    await t.step("raftkv exports to a Deno KV file and imports it again", async () => {
      await using cluster = await home.startCluster(["raftkv cluster"]);
      const lines = ["export --deno-kv a.db", "import a.db --database copy"];
      assertStringIncludes(
        await home.run(...lines.map((line) => `raftkv ${line} --node ${cluster.urls[0]}`)),
        "in database copy",
      );
    });
    await t.step("the launcher returns the exit code", async () => {
      assertEquals(await home.run("raftkv no-such-command; echo $?"), "2\n");
    });
    await t.step(
      "raftkv serve runs with the V8 flags, and exits when its npm launcher is killed",
      () => serve(home),
    );
    const npx = WAYS.find(({ name }) => name === "npx")?.lines[0] ?? "";
    const ends = [
      ["raftkv cluster", "SIGINT"],
      ["raftkv cluster", "SIGTERM"],
      ["raftkv cluster", "SIGKILL"],
      [npx, "SIGTERM"],
    ] as const;
    for (const [line, signal] of ends) {
      await t.step(`${signal} to ${line} ends the nodes`, async () => {
        await using cluster = await home.startCluster(["rm -rf data", line]);
        assertEquals((await nodesOf(home, cluster)).length, 3);
        cluster.program.signal(signal);
        await until(
          "the end of the nodes",
          async () => (await nodesOf(home, cluster)).length === 0,
        );
        await cluster.program.ended;
      });
    }
  },
);

Deno.test(
  "[system] a project that links a local clone runs without JSR, and its own @std imports are not remapped",
  needs("npm"),
  async () => {
    await using empty = new LocalJsr();
    using home = new Home({ CHECKOUT, JSR_URL: empty.url });
    await home.run("mkdir app raftkv", 'cp -R "$CHECKOUT"/* raftkv');
    home.write(
      "app/deno.json",
      readBlocks("docs/installation.md").find((it) => it.includes("scopes"))!,
    );
    home.write("app/main.ts", EMBEDDED);
    assertEquals(await home.run("cd app", "deno run -A main.ts"), "b\n");
    home.write("app/own.ts", 'import "jsr:@std/http@1/status";');
    assertStringIncludes(await home.run("cd app", "! deno run own.ts 2>&1"), "package not found");
  },
);

Deno.test(
  "[system] deno task release publishes nothing if the built dashboard is stale or tests fail with @std from JSR",
  needs("npm"),
  async () => {
    await using jsr = new LocalJsr();
    jsr.addLinks();
    using home = new Home({ CHECKOUT, JSR_URL: jsr.url, JSR_TOKEN: "any" });
    await home.run('mkdir raftkv && cp -R "$CHECKOUT"/* raftkv');
    const tasks = { ...project.tasks, ok: "deno info tools/tidy/main.ts", "test:system": "exit 1" };
    home.write("raftkv/deno.json", JSON.stringify({ ...project, tasks }));
    const release = (first: string) =>
      home.run("cd raftkv", first, "! deno task release --publish 2>&1");
    const prepare = `deno task release --prepare ${project.version}`;
    assertStringIncludes(
      await release(`${prepare} && echo >> web/dashboard/icon.svg`),
      "dashboard is out of date",
    );
    const output = await release(prepare);
    assertStringIncludes(output, `${jsr.url}@std/fs/`);
    assertStringIncludes(output, "deno task test:system fails");
    assertEquals(jsr.published, []);
  },
);

async function serve(home: Home): Promise<void> {
  using ports = new Ports();
  const address = `127.0.0.1:${ports.numbers[0]}`;
  // The output ends only when the node has ended, too.
  const said = await home.run(`raftkv serve --data alone --listen ${address} &
    raftkv put a b --node ${address} --timeout 30s
    ps -A -ww -o ppid= -o args= | grep "^ *$! "; kill -9 $!`);
  assertStringIncludes(said, V8_FLAGS);
}
