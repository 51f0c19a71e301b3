// A program's own state machine on an earlier release of RaftKV, and beside today's.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { defineStateMachine, type OpenOptions, RaftKV } from "@raftkv/embed";
import { until } from "../support/harness/until.ts";
import { Places } from "../server/machine/releases.ts";
import { needs } from "../support/needs.ts";
import { historyOf, THIRD_RELEASE, withRelease } from "./release.ts";

/** Opens a node, proposes each line of its input, and prints the results. */
const PROGRAM = `
  import { createInterface } from "node:readline";
  import { defineStateMachine, RaftKV } from "./mod.ts";
  const machine = defineStateMachine({
    initial: () => ({ count: 0 }),
    apply: ({ count }) => ({ state: { count: count + 1 }, result: count + 1 }),
    query: ({ count }) => count,
  });
  await using group = await RaftKV.openMachine(machine, JSON.parse(Deno.args[0]));
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(await group.propose(line));
  }
`;

/** The same machine. Its second version has a state that JSON cannot hold. */
const counter = defineStateMachine({
  versions: [1, 2],
  initial: (): { count: number | bigint } => ({ count: 0 }),
  apply({ count }, _: string, { version }) {
    const result = Number(count) + 1;
    return { state: { count: version === 1 ? result : BigInt(result) }, result };
  },
  query: ({ count }) => count,
});

/** The program in a process of the earlier release. */
class OldProgram implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #results: AsyncIterator<string>;
  readonly #stderr: Promise<string>;
  #closed: Promise<string> | null = null;

  constructor(directory: string, options: OpenOptions) {
    const args = ["run", "--quiet", "--allow-all", "program.js", JSON.stringify(options)];
    const pipes = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
    this.#child = new Deno.Command(Deno.execPath(), { args, cwd: directory, ...pipes }).spawn();
    this.#input = this.#child.stdin.getWriter();
    this.#results = this.#child.stdout.pipeThrough(new TextDecoderStream()).values();
    this.#stderr = new Response(this.#child.stderr).text();
  }

  async propose(command: string): Promise<number> {
    await this.#input.write(new TextEncoder().encode(`${command}\n`));
    const { done, value } = await this.#results.next();
    if (done) throw new Error(await this.#stderr);
    return parseInt(value);
  }

  /** Ends the program, and resolves to what it has written to standard error. */
  close(): Promise<string> {
    return this.#closed ??= (async () => {
      await this.#input.close().catch(() => {});
      await this.#child.status;
      await this.#results.return?.();
      return await this.#stderr;
    })();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** Three such commands make a snapshot due. */
const LARGE = "x".repeat(400_000);

Deno.test(
  "[system] a custom state machine's cluster survives a rolling upgrade, after which the old release cannot start",
  needs(historyOf(THIRD_RELEASE)),
  () => withRelease(THIRD_RELEASE, ({ directory }) => upgradeFrom(directory)),
);

async function upgradeFrom(release: string): Promise<void> {
  await Deno.writeTextFile(`${release}/program.js`, PROGRAM);
  await using places = new Places();
  const settings = { "snapshot-log-bytes-min": 1_048_576 };
  const optionsOf = (at: number) => ({ ...places.member(at), settings });
  const startOld = (at: number) => places.use(new OldProgram(release, optionsOf(at)));
  const startNew = async (at: number) =>
    places.use(await RaftKV.openMachine(counter, optionsOf(at)));
  let count = 0;
  const write = async (node: { propose(command: string): Promise<number> }, times: number) => {
    for (let left = times; left > 0; left--) assertEquals(await node.propose(LARGE), ++count);
  };

  const old = [0, 1, 2].map(startOld);
  for (const program of old) await write(program, 2);
  await until(
    "old snapshots",
    () => [0, 1].every((at) => places.filesOf("snapshot", at).length > 0),
  );
  const upgraded: Awaited<ReturnType<typeof startNew>>[] = [];
  for (const at of [0, 1]) {
    assertEquals(await old[at]!.close(), "");
    upgraded.push(await startNew(at));
    await write(upgraded[at]!, 1);
    await write(old[2]!, 1);
  }

  // The old member falls so far behind that it gets a snapshot of today's release.
  await old[2]!.close();
  await write(upgraded[0]!, 10);
  const last = startOld(2);
  await write(last, 1);
  assertEquals([await last.close(), upgraded[0]!.version], ["", 1]);

  upgraded.push(await startNew(2));
  await until("version 2", () => upgraded.every(({ version }) => version === 2));
  await write(upgraded[2]!, 1);
  for (const group of upgraded) assertEquals(await group.query(), BigInt(count));
  await upgraded[2]!.close();
  const { message } = await assertRejects(() => startOld(2).propose("a"), Error);
  assertMatch(message, /UnsupportedFormatError/);
  assertEquals(places.errors, []);
}
