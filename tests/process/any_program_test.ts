// `run`, `register` and `pull` with real programs and signals.

import { assertEquals, assertMatch } from "@std/assert";
import { withNode, withToken } from "../cli/in_process_node.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { needs } from "../support/needs.ts";

function start(
  args: readonly string[],
  { env, permissions = ["-A"] }: { env: Readonly<Record<string, string>>; permissions?: string[] },
): Program {
  const deno = ["run", "--quiet", "--no-prompt", "--no-check", ...permissions, MAIN];
  return new Program(Deno.execPath(), [...deno, "--timeout", "60s", ...args], { env });
}

/** Prints each signal, and is ended by SIGTERM. It does not outlive its standard input. */
const TRAPS = `for name in HUP INT; do trap "echo $name" $name; done
  echo ready; while read -t 0.05 || [ $? -gt 128 ]; do :; done`;

Deno.test(
  "[system] raftkv run and raftkv register forward signals to the child process and exit with its status",
  needs("bash"),
  () =>
    withNode(async ({ env, kv }) => {
      const lines = [["run", "env/", "--allow-empty"], ["register", "s/a", "url"]];
      await Promise.all(lines.map(async (words) => {
        await using command = start([...words, "--", "bash", "-c", TRAPS], { env });
        await until("the program", () => command.stdout === "ready\n");
        for (const name of ["HUP", "INT"] as const) {
          command.signal(`SIG${name}`);
          await until(name, () => command.stdout.endsWith(`${name}\n`));
        }
        if (words[0] === "register") assertEquals((await kv.get("s/a"))?.value, "url");
        command.signal("SIGTERM");
        assertEquals(await command.ended, { code: 143, signal: null });
        assertEquals(command.stdout, "ready\nHUP\nINT\n");
      }));
      assertEquals(await kv.get("s/a"), null);
    }),
);

Deno.test(
  "[system] raftkv run hides RaftKV tokens from the child process and does not override variables that are already set",
  needs("env"),
  () =>
    withToken({ read: ["env/"], write: [] }, async ({ env: own, kv }) => {
      for (const name of ["NEW", "SET", "RAFTKV_TOKEN"]) await kv.put(`env/${name}`, "$stored");
      const token = own.RAFTKV_TOKEN!;
      const env = { ...own, SET: "own", RAFTKV_ACCESS_TOKEN: token, RAFTKV_TOKEN_FILE: "file" };
      const line = ["run", "env/", "--", "env"];
      const permissions = ["-N", "-R", "--allow-run", "--allow-env=RAFTKV_*,NO_*,WS_*"];
      await using command = start(line, { env });
      await using blind = start(line, { env, permissions });
      assertEquals((await command.ended).code, 0, command.stderr);
      const shown = command.stdout.match(/^(?:NEW|SET|RAFTKV_\w*TOKEN\w*)=.*/gm);
      assertEquals(shown?.sort(), ["NEW=$stored", "SET=own"]);
      assertEquals([(await blind.ended).code, blind.stdout], [1, ""]);
      assertMatch(blind.stderr, /Cannot tell whether NEW is set: Run Deno with --allow-env/);
    }),
);

Deno.test(
  "[system] raftkv pull --watch reloads nginx with a configuration uploaded by raftkv sync",
  needs("nginx"),
  () =>
    withNode(async ({ env, command }) => {
      using ports = new Ports();
      using source = new TemporaryDirectory();
      using site = new TemporaryDirectory();
      const address = `127.0.0.1:${ports.numbers[0]}`;
      const pulled = `${site.path}/pulled`;
      const publish = async (text: string) => {
        source.write("shop.conf", `server { listen ${address}; return 200 "${text}"; }\n`);
        assertEquals((await command(`sync ${source.path} shop/`)).code, 0);
      };
      const serves = (text: string) =>
        until(`nginx to serve ${text}`, async () => {
          const response = await fetch(`http://${address}/`, { headers: { connection: "close" } });
          return await response.text() === text;
        });
      const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        .map((name) => `${name}_temp_path temporary;`).join(" ");
      const main = `daemon off; pid pid; events {}
      http { access_log off; keepalive_timeout 0; ${temporary} include pulled/*; }`;
      const args = ["-e", "stderr", "-p", site.path, "-c", site.write("nginx.conf", main)];

      await publish("first");
      assertEquals((await command(`pull shop/ ${pulled}`)).code, 0);
      const nginx = new Program("nginx", args);
      try {
        await serves("first");
        const reload = ["nginx", ...args, "-s", "reload"];
        await using pull = start(["pull", "shop/", pulled, "--watch", "--", ...reload], { env });
        await until("the first pull", () => pull.stdout.includes("0 written"));
        await publish("second");
        await serves("second");
        assertEquals((await command(`sync ${pulled} shop/ --check --delete`)).code, 0);
        pull.signal("SIGTERM");
        assertEquals((await pull.ended).code, 0, pull.stderr);
      } finally {
        // SIGKILL would leave its workers behind.
        nginx.signal("SIGTERM");
        await nginx.ended;
      }
    }),
);
