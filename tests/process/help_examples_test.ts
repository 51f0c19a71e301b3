// The lines that the help offers, pasted into a shell: each does what it says. What a line cannot have
// here is put in its place: other hosts, revisions, times and leases of another store.

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { readFailedMessagePage } from "@raftkv/denokv/queues";
import { queueStoreOf } from "../../cli/commands/queue/store.ts";
import { examplesOf } from "../../cli/command.ts";
import { loadCommands } from "../../cli/commands.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { drain, failAll } from "../support/client/failed_messages.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";

const COMMANDS = await loadCommands();

/** Lines that start nodes or change the membership: help_nodes_test.ts runs each of them. */
const OF_NODES =
  /^raftkv (?:cluster|serve|member (?:add|replace|remove)|recover|snapshot restore)\b/;

/** Lines that run until Ctrl-C. */
const ENDLESS = /^raftkv (?:watch|proxy|lease keep-alive|pull .* --watch)\b/;
/** Lines whose exit code says that nothing was found, which is true here. */
const FINDS_NOTHING = /^raftkv (?:elect cron$|snapshot (?:list|remove) )/;

const BIN = `#!/bin/sh
exec "${Deno.execPath()}" run --quiet --no-prompt --allow-all "${MAIN}" "$@"
`;

/** Creates the files and keys that the next line needs. */
async function prepare(directory: string, cluster: Cluster): Promise<Record<string, string>> {
  const [first = ""] = cluster.urls;
  const files: Readonly<Record<string, string>> = {
    ".env": "DB_HOST=pg\n",
    "config/app.json": "{}",
    "secret": `${"s".repeat(32)}\n`,
    "cert.pem": "certificate\n",
    "logo.png": "\x89PNG",
    "claim.json": '{"success": [{"put": {"key": "owner", "value": "me"}}]}',
    "backup.sh": "#!/bin/sh\nexit 0\n",
    "cron.sh": "#!/bin/sh\nexit 0\n",
    "reload.sh": "#!/bin/sh\nexit 0\n",
    "server": "#!/bin/sh\nexit 0\n",
    "backup.ndjson": '{"key": "imported", "value": 1}\n'.repeat(613),
  };
  await Deno.mkdir(`${directory}/config`, { recursive: true });
  for (const [name, content] of Object.entries(files)) {
    await Deno.writeTextFile(`${directory}/${name}`, content, { mode: 0o755 });
  }
  const put = (path: string, body: unknown) =>
    fetch(first + path, { method: "PUT", body: JSON.stringify(body) }).then((each) => each.json());
  const { revision } = await put("/v1/kv/db.host", { value: "postgres.internal" });
  await put("/v1/kv/tls.cert", { value: "certificate" });
  await put("/v1/kv/stock%2F7", { value: 5 });
  await put("/v1/kv/config", { value: 1 });
  await put("/v1/kv/shop%2Fenv%2FPORT", { value: 8080 });
  await put("/v1/kv/cache%2F1", { value: 1 });
  const { revision: last } = await put("/v1/kv/jobs%2F1", { value: 1 });
  const body = JSON.stringify({ ttl: 600, lease: "12" });
  await (await fetch(`${first}/v1/leases`, { method: "POST", body })).body?.cancel();
  return {
    "http://localhost:8001": first,
    "http://db2:8001": first,
    "http://etcd1:2379": `${first} --format etcd --dry-run`,
    " --listen 4512": "",
    "raftkv proxy": "raftkv proxy --listen 0",
    "--at 1200": `--at ${last}`,
    "compact 1200": `compact ${revision}`,
    "diff 100 120": `diff ${revision} ${last}`,
    "--to 1199 --until 1200": `--to ${revision} --until ${last}`,
    " 10m": ` ${new Date().toISOString()}`,
    "/var/lib/raftkv-backups": directory,
    "--from 120": `--from ${revision}`,
    "data/n1": cluster.nodes[0]!.dataDir,
    "~/.config": `${directory}/.config`,
  };
}

/** Adds a schedule, lets a message of the default queue fail, and returns its id in place of the help's. */
async function prepareQueue(cluster: Cluster): Promise<Record<string, string>> {
  await using kv = await openKv({ endpoints: cluster.urls });
  await using client = connect({ endpoints: cluster.urls });
  await kv.set(["raftkv:queue", "named", "cron:report", "schedule"], {
    schedule: "@daily UTC",
    throughMs: 0,
  });
  await kv.resumeQueue();
  await drain(kv);
  await failAll(kv, ["job"]);
  const { messages } = await readFailedMessagePage(queueStoreOf(client), "default", { limit: 1 });
  // No terminal answers the question here.
  return { "mjn3k2xq-4f-1a2": `${messages[0]!.id} --yes`, "cron:report": "cron:report --yes" };
}

/** Writes the keys that the program may wait for until it prints something, then presses Ctrl-C. */
async function interruptOnceHeard(program: Program, cluster: Cluster): Promise<void> {
  await until("the program to say something", async () => {
    if (program.stdout !== "" || program.hasEnded) return true;
    for (const key of ["jobs%2F1", "config"]) {
      const body = JSON.stringify({ value: 2 });
      const response = await fetch(`${cluster.urls[0]}/v1/kv/${key}`, { method: "PUT", body });
      await response.body?.cancel();
    }
    return null;
  });
  program.signal("SIGINT");
}

Deno.test(
  "[system] the example commands in the CLI help exit with the expected code when run in a shell",
  needs("bash", BEFORE_RELEASE),
  async () => {
    await using cluster = await Cluster.start();
    const directory = await Deno.makeTempDir();
    await Deno.mkdir(`${directory}/bin`);
    await Deno.mkdir(`${directory}/.config/fish/completions`, { recursive: true });
    await Deno.writeTextFile(`${directory}/bin/raftkv`, BIN, { mode: 0o755 });
    await prepare(directory, cluster);
    const backup = await fetch(`${cluster.urls[0]}/v1/snapshot`);
    await Deno.writeFile(`${directory}/monday.backup`, await backup.bytes());
    const failed: string[] = [];
    for (const { line } of COMMANDS.flatMap(examplesOf)) {
      if (OF_NODES.test(line)) continue;
      const places =
        await (/^raftkv queue /.test(line) ? prepareQueue(cluster) : prepare(directory, cluster));
      const pasted = Object.entries(places).reduce(
        (text, [from, to]) => text.replaceAll(from, to),
        line,
      );
      const isEndless = ENDLESS.test(line);
      await using program = new Program(
        "bash",
        ["-o", "pipefail", "-c", isEndless ? `exec ${pasted}` : pasted],
        {
          cwd: directory,
          env: {
            PATH: `${directory}/bin:${Deno.env.get("PATH")}`,
            RAFTKV_ENDPOINTS: cluster.urls.join(","),
          },
        },
      );
      if (isEndless) await interruptOnceHeard(program, cluster);
      const { code } = await program.ended;
      const expected = FINDS_NOTHING.test(line) ? 4 : 0;
      if (code !== expected) failed.push(`${pasted}: ${code} ${program.stderr}`);
    }
    await Deno.remove(directory, { recursive: true });
    assertEquals(failed, []);
  },
);

Deno.test(
  "[system] help_nodes_test.ts covers every help example that this file skips",
  needs("bash"),
  async () => {
    const text = await Deno.readTextFile(new URL("./help_nodes_test.ts", import.meta.url));
    const pasted = [...text.matchAll(/paste\("([^"]+)"/g)].map(([, begins = ""]) => begins);
    const lines = COMMANDS.flatMap(examplesOf).map(({ line }) => line);
    // The longest matching prefix of a line applies.
    for (const line of lines.filter((each) => OF_NODES.test(each))) {
      const begins = pasted.filter((each) => line.startsWith(each)).toSorted().at(-1);
      const first = lines.find((each) => begins !== undefined && each.startsWith(begins));
      assertEquals(first, line);
    }
  },
);
