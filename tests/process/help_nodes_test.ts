// The lines of the help that begin nodes, clusters and members, pasted into a shell. Ports and
// directories are this test's; where a line names a member, it is one that is there.

import { assertEquals, assertMatch } from "@std/assert";
import { examplesOf } from "../../cli/command.ts";
import { loadCommands } from "../../cli/commands.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";

const COMMANDS = await loadCommands();

const LINES: readonly string[] = COMMANDS.flatMap(examplesOf).map(({ line }) => line);

/** A reader's shell, in a directory of its own. */
class Shell implements AsyncDisposable {
  readonly directory: string = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly ports = new Ports();
  readonly #programs: Program[] = [];

  /** Returns a host and port on which a node of this shell may listen. */
  host(place: number): string {
    return `127.0.0.1:${this.ports.numbers[place]}`;
  }

  /**
   * Starts the one line of the help that begins with `begins`, with the replacements in `places`.
   */
  paste(begins: string, places: Readonly<Record<string, string>>): Program {
    const line = LINES.find((each) => each.startsWith(begins)) ?? `no line begins with ${begins}`;
    const pasted = Object.entries(places).reduce(
      (text, [from, to]) => text.replaceAll(from, to),
      // On loopback, the nodes have no TLS.
      line.replaceAll("https:", "http:").replace(
        /^raftkv/,
        `${Deno.execPath()} run --quiet --no-check --allow-all ${MAIN}`,
      ),
    );
    const program = new Program("bash", ["-c", `exec ${pasted}`], { cwd: this.directory });
    this.#programs.push(program);
    return program;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const program of this.#programs) await program.kill();
    this.ports[Symbol.dispose]();
    await Deno.remove(this.directory, { recursive: true });
  }
}

async function said(program: Program, pattern: RegExp): Promise<void> {
  await until(`${pattern} to be said`, () => {
    if (program.hasEnded) throw new Error(program.stderr);
    return pattern.test(program.stdout);
  });
}

/** Presses Ctrl-C, and checks that the program ends without a failure. */
async function interrupted(program: Program): Promise<void> {
  program.signal("SIGINT");
  assertEquals([(await program.ended).code, program.stderr], [0, ""]);
}

async function done(program: Program, prints: RegExp, notes = /^$/): Promise<void> {
  assertEquals((await program.ended).code, 0, program.stderr);
  assertMatch(program.stderr, notes);
  assertMatch(program.stdout, prints);
}

Deno.test(
  "[system] the help examples for raftkv cluster, serve and recover work when run in a shell",
  needs("bash", BEFORE_RELEASE),
  async () => {
    await using shell = new Shell();
    const listOf = (first: number, count: number) =>
      shell.ports.numbers.slice(first, first + count).join(",");
    const three = shell.paste("raftkv cluster", {
      " cluster": ` cluster --ports ${listOf(0, 3)} --data ${shell.directory}/three`,
    });
    const five = shell.paste("raftkv cluster --ports", {
      "9001,9002,9003,9004,9005": listOf(3, 5),
      "/tmp/five": `${shell.directory}/five`,
    });
    for (const cluster of [three, five]) await said(cluster, /Ctrl-C stops the cluster/);
    // A cluster is up once it has a leader, who then writes the members' URLs to the log.
    await until("n2 to have the members in its log", async () => {
      const response = await fetch(`http://${shell.host(1)}/cluster/members`);
      return (await response.json()).index > 0;
    });
    for (const cluster of [three, five]) await interrupted(cluster);
    await done(
      shell.paste("raftkv recover", {
        // Answers the prompt in place of a person.
        "/var/lib/raftkv": "three/n2 --yes",
      }),
      /n2/,
    );
    const alone = shell.paste("raftkv serve --listen", { "127.0.0.1:8001": shell.host(0) });
    await said(alone, /leads in term 1/);
    await interrupted(alone);
    const one = shell.paste("raftkv serve --id n1", {
      "10.0.0.1:8001": shell.host(0),
      "10.0.0.2:8001": shell.host(1),
      "10.0.0.3:8001": shell.host(2),
      "/var/lib/raftkv": "one",
    });
    await said(one, /no connection to n3/);
    await interrupted(one);
  },
);

Deno.test(
  "[system] the help examples for joining, adding, replacing and removing members work when run in a shell",
  needs("bash", BEFORE_RELEASE),
  async () => {
    await using cluster = await Cluster.start();
    await using shell = new Shell();
    const [first = ""] = cluster.urls;
    const [node] = cluster.nodes;
    const nodes = {
      " member": ` member --endpoints ${first}`,
      "10.0.0.1:8001": new URL(first).host,
    };
    const added = shell.paste("raftkv member add", { ...nodes, "10.0.0.4:8001": shell.host(0) });
    const joined = shell.paste("raftkv serve --join https://10.0.0.1:8001 --listen", {
      ...nodes,
      "10.0.0.4:8001": shell.host(0),
      "/var/lib/raftkv": "joined",
    });
    await done(added, /votes/);
    const idAt = async (host: string) => {
      const { members } = await node!.client.members();
      return members.find(({ url, role }) => url === `http://${host}` && role === "voter")?.id;
    };
    const replacing = shell.paste("raftkv serve --join https://10.0.0.1:8001 --replaces", {
      ...nodes,
      "--replaces n2": `--replaces ${await idAt(shell.host(0))}`,
      "10.0.0.2:8001": shell.host(1),
    });
    const id = await until("the other to vote in its place", () => idAt(shell.host(1)));
    assertEquals((await joined.ended).code, 8);
    await done(shell.paste("raftkv member remove", { ...nodes, n3: id }), /^removed /);
    assertEquals((await replacing.ended).code, 8);
    await done(
      shell.paste("raftkv member replace", { ...nodes, "10.0.0.5:8001": shell.host(2) }),
      /./,
    );
    await done(
      shell.paste("raftkv member list", nodes),
      /learner, votes once caught up, .*waits for the leader/,
    );
  },
);

Deno.test(
  "[system] the help examples for raftkv snapshot save, inspect and restore work when run in a shell",
  needs("bash", BEFORE_RELEASE),
  async () => {
    await using cluster = await Cluster.start();
    await using shell = new Shell();
    const [first = ""] = cluster.urls;
    const nodes = { "snapshot save": `snapshot save --node ${first}` };
    await done(shell.paste("raftkv snapshot save", nodes), /^saved revision/);
    await done(shell.paste("raftkv snapshot inspect", {}), /: sound, /);
    await done(
      shell.paste("raftkv snapshot restore", { "/var/lib/raftkv": "restored" }),
      /./,
      /^note: the last revision kept is 1, [^\n]*\n$/,
    );
  },
);
