// Commands and nodes in an environment that names a proxy, as on company computers.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { nodeCommandLine } from "../../cli/program.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { task } from "./raftkv.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { until } from "../support/harness/until.ts";
import { heavy } from "../support/heavy.ts";

/** A proxy that refuses every request with a response of its own. */
class Proxy implements AsyncDisposable {
  readonly asked: string[] = [];
  readonly #server = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    (request) => {
      this.asked.push(request.url);
      return new Response("<html>Denied by policy</html>", { status: 403 });
    },
  );

  get env(): Readonly<Record<string, string>> {
    return { HTTP_PROXY: `http://somebody:secret@${this.host}`, NO_PROXY: "", no_proxy: "" };
  }

  get host(): string {
    return `127.0.0.1:${this.#server.addr.port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
  }
}

async function done(program: Program): Promise<string> {
  assertEquals([(await program.ended).code, program.stderr], [0, ""]);
  return program.stdout;
}

Deno.test(
  "CLI commands and joining nodes bypass HTTP_PROXY for loopback addresses",
  heavy,
  async () => {
    await using proxy = new Proxy();
    using ports = new Ports();
    const directory = Deno.makeTempDirSync({ prefix: "raftkv_" });
    const [first = "", second = ""] = ports.numbers.map((port) => `127.0.0.1:${port}`);
    const run = (line: string) => task(["raftkv", ...line.split(" ")], { env: proxy.env });
    const serve = (dataDir: string, flags: string) => {
      const args = ["serve", "--data", dataDir, ...flags.split(" ")];
      const node = nodeCommandLine(MAIN, { dataDir, args });
      return new Program(node.executable, node.args, { env: proxy.env });
    };
    {
      await using node = serve(`${directory}/first`, `--listen ${first}`);
      await until("the node to lead", () => node.stdout.includes("leads in term"));
      await using put = run(`put a 1 --node ${first}`);
      assertStringIncludes(await done(put), "stored a");
      await using health = run(`health --node http://${first.replace("127.0.0.1", "LOCALHOST")}`);
      assertStringIncludes(await done(health), "ok");
      const join = `--join http://${first} --listen ${second}`;
      await using joined = serve(`${directory}/second`, join);
      await until("the new node to be taken in", () => joined.stdout.includes("joined cluster"));
    }
    await Deno.remove(directory, { recursive: true });
    assertEquals(proxy.asked, []);
  },
);

Deno.test(
  "the error for a request that HTTP_PROXY blocks names the proxy and suggests NO_PROXY",
  heavy,
  async () => {
    await using proxy = new Proxy();
    for (const verb of ["get a", "health"]) {
      const line = [
        "raftkv",
        ...verb.split(" "),
        "--node",
        "http://n1.test:8001",
        "--timeout",
        "3s",
      ];
      await using program = task(line, { env: proxy.env });
      assertEquals((await program.ended).code, 1);
      const hint =
        `sent through the proxy ${proxy.host} of HTTP_PROXY; NO_PROXY=n1.test bypasses it`;
      assertStringIncludes(program.stdout + program.stderr, hint);
    }
  },
);

Deno.test(
  "the client libraries bypass HTTP_PROXY for loopback addresses, even without permission to read the variable",
  heavy,
  async () => {
    await using proxy = new Proxy();
    await using site = new InProcessCluster();
    const { url } = await site.start();
    const script = `
    import { connect } from "@raftkv/client";
    import { openKv } from "@raftkv/denokv";
    await using client = connect({ endpoints: ["${url}"], timeoutMs: 60_000 });
    for (const value of [1, 2, 3]) await client.put("a", value);
    using kv = await openKv({ endpoints: ["${url}"] });
    await kv.set(["b"], "seen");
    for await (const [{ value }] of kv.watch([["b"]])) {
      console.log(value);
      break;
    }`;
    for (const permission of ["--allow-env", "--allow-env=RAFTKV_*,DENO_KV_*"]) {
      const args = ["run", "--quiet", "--allow-net", permission, "-"];
      await using program = new Program(Deno.execPath(), args, { env: proxy.env });
      await program.input(script);
      assertEquals([await done(program), proxy.asked], ["seen\n", []]);
    }
  },
);
