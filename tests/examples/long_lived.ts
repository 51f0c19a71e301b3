// The programs of the manual that run until they are stopped, and how each shows that it works.

import { assert, assertEquals } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { CHECKOUT, read, readBlocks } from "../support/harness/checkout.ts";
import type { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import type { EventStage } from "./event_stage.ts";
import type { StoreEvent } from "./events.ts";

/** A file of `examples/`, or the block of a document that contains the text `has`. */
export interface Source {
  readonly document: string;
  readonly has?: string;
}

/** The processes of one row. */
export interface Running {
  readonly programs: readonly Program[];
  /** Waits until they work after an event. */
  check(event: StoreEvent): Promise<unknown>;
  /** The prefix of the keys that they must remove on SIGTERM. */
  readonly holds?: string;
  /** Whether they have nothing to release, and leave SIGTERM to the runtime. */
  readonly endsBySignal?: true;
}

/** One long-lived program. */
export interface Row extends Source {
  start(stage: EventStage, source: Source): Running;
}

const SERVICES = Array.from({ length: 10 }, (_, index) => `http://web-${index}.test`);

/** The examples that end by themselves. */
export const SHORT_LIVED: readonly string[] = [
  "examples/distributed_lock.ts",
  "examples/http_client.go",
  "examples/http_client.py",
  "examples/rate_limiter.ts",
  "examples/store_for_tests.mjs",
];

/** All long-lived programs. */
export const ROWS: readonly Row[] = [
  {
    document: "examples/live_config.ts",
    start: (stage, source) => printingStates(stage, startExample(stage, source)),
  },
  {
    document: "examples/service_registry.ts",
    start(stage, source) {
      const start = (...args: string[]) => startExample(stage, source, { args });
      const services = SERVICES.map((url) => start("register", "web", url));
      const follower = start("follow", "web");
      const holds = "services/web/";
      const checkKeys = listing(stage, { prefix: holds, count: SERVICES.length });
      let shown = "";
      return {
        programs: [...services, follower],
        holds,
        async check(event) {
          await checkKeys(event);
          // An old list looks the same, so the follower must also show a key that comes and goes.
          const [all, key] = [SERVICES.join(" "), `${holds}probe`];
          const last = () => linesOf(follower.stdout).at(-1);
          await stage.operate(async (kv) => {
            await kv.put(key, { url: "probe" });
            await untilEqual(last, `${all} probe`);
            await kv.delete(key);
            await untilEqual(last, all);
          });
          if (event.registrations === "stay") {
            const since = linesOf(follower.stdout.slice(shown.length));
            assertEquals(since.filter((line) => !line.startsWith(all)), []);
          }
          shown = follower.stdout;
        },
      };
    },
  },
  {
    document: "examples/elected_cron.ts",
    start(stage, source) {
      const programs = ["one", "two"].map((host) =>
        startExample(stage, source, { env: { HOST_NAME: host, EVERY_MS: "500" } })
      );
      return electing(stage, { programs, name: "cron", key: "cron/last-run" });
    },
  },
  {
    document: "examples/feature_flags.ts",
    start(stage, source) {
      const port = stage.reservePort();
      const program = startExample(stage, source, { env: { PORT: `${port}` } });
      const states: string[] = [];
      let page: EventSource | undefined;
      stage.defer(() => page?.close());
      return {
        programs: [program],
        async check() {
          await until("the flags to be served", () => program.stdout !== "");
          page ??= new EventSource(`http://127.0.0.1:${port}/events`);
          page.onmessage = ({ data }) => states.push(data);
          await checkStates(stage, () => states);
        },
      };
    },
  },
  {
    document: "examples/background_jobs.ts",
    start(stage, source) {
      const program = startExample(stage, source, { args: ["work"] });
      return {
        programs: [program],
        async check() {
          await using jobs = await openKv({ ...stage.operator, database: "jobs" });
          const address = `${crypto.randomUUID()}@example.com`;
          await jobs.enqueue({ address });
          await until("the mail", () => program.stdout.includes(`sent to ${address}`));
        },
      };
    },
  },
  // These four embed their store, so only the pauses and SIGTERM concern them.
  ...["examples/hono_app.ts", "examples/ledger.ts"].map((document): Row => ({
    document,
    start(stage, source) {
      const port = stage.reservePort();
      const program = startExample(stage, source, { env: { PORT: `${port}` } });
      const [path, text] = document.includes("hono") ? ["", "Visit"] : ["accounts/a", "Not found"];
      return { programs: [program], check: () => untilServed(`${port}/${path}`, text) };
    },
  })),
  {
    document: "docs/guides/embedding.md",
    has: "app.route(",
    start(stage, source) {
      const port = stage.reservePort();
      const program = startText(stage, textOf(source).replace("port: 8080", `port: ${port}`));
      const check = () => untilServed(`${port}/store/readyz`, '"ok"');
      return { programs: [program], check };
    },
  },
  {
    document: "examples/replicated_app",
    start(stage) {
      const port = stage.reservePort();
      const program = startExample(stage, { document: "examples/replicated_app/main.ts" }, {
        env: {
          PORT: `${port}`,
          RAFTKV_LISTEN: "127.0.0.1:0",
          RAFTKV_DATA: `${stage.directory.path}/guestbook`,
        },
      });
      return { programs: [program], check: () => untilServed(`${port}/`, "Guestbook") };
    },
  },
  {
    document: "docs/guides/configuration-from-git.md",
    has: "kv.mirror(",
    start: (stage, source) => ({
      ...printingStates(stage, startText(stage, textOf(source))),
      endsBySignal: true,
    }),
  },
  {
    document: "docs/guides/client.md",
    has: "kv.watch(",
    start(stage, source) {
      const program = startText(stage, textOf(source));
      const check = async () =>
        untilEqual(() => keysAfter(linesOf(program.stdout)), `config/${await stage.readMark()}`);
      return { programs: [program], check, endsBySignal: true };
    },
  },
  {
    document: "docs/guides/coordination.md",
    has: "kv.elect(",
    start(stage, source) {
      const programs = [1, 2].map(() => startText(stage, textOf(source)));
      return electing(stage, { programs, name: "scheduler", key: "scheduler/last-tick" });
    },
  },
  {
    document: "docs/guides/coordination.md",
    has: "kv.register(",
    start: (stage, source) => ({
      programs: [startText(stage, textOf(source))],
      holds: "services/api/",
      check: listing(stage, { prefix: "services/api/", count: 1 }),
    }),
  },
  {
    document: "examples/http_mirror.py",
    start(stage, source) {
      const file = stage.directory.write("watcher.py", placed(stage, read(source.document)));
      const program = stage.start(["python3", file]);
      stage.talkative.push(program);
      return { ...printingStates(stage, program), endsBySignal: true };
    },
  },
];

/** Starts an example with the permissions that its first comment names. */
function startExample(
  stage: EventStage,
  { document }: Source,
  { args = [], env = {} }: { readonly args?: string[]; readonly env?: Record<string, string> } = {},
): Program {
  const text = read(document);
  const [, flags = ""] = /deno run (.*) examples\//.exec(text) ?? [];
  const program = stage.startDeno([...flags.split(" "), CHECKOUT + document, ...args], env);
  if (text.includes("RAFTKV_ENDPOINTS")) stage.talkative.push(program);
  return program;
}

/** Starts a block of a guide, with the option `token` that the client's guide tells readers to add. */
function startText(stage: EventStage, text: string): Program {
  const guide = textOf({ document: "docs/guides/client.md", has: "app.token" }).split("\n");
  const [imports, token] = guide.filter((line) => line.includes("readFile"));
  const whole = `${imports}\n${placed(stage, text).replace("connect({", `connect({${token}`)}`;
  const file = stage.directory.write(`program_${stage.programs.length}.ts`, whole);
  return stage.startDeno(["--allow-all", file]);
}

function textOf({ document, has = "" }: Source): string {
  const [text, ...others] = readBlocks(document).filter((each) => each.includes(has));
  assert(text !== undefined && others.length === 0, `${document}: ${has}`);
  return text;
}

function placed({ cluster }: EventStage, text: string): string {
  return text.replaceAll(/http:\/\/localhost:800(\d)/g, (_, node) => cluster.urls[node - 1]!);
}

/** Programs that print the whole state of a prefix on each line. */
function printingStates(stage: EventStage, program: Program): Running {
  return { programs: [program], check: () => checkStates(stage, () => linesOf(program.stdout)) };
}

/** Waits until the last state is that of the store. No state may be half of a transaction. */
async function checkStates(stage: EventStage, states: () => readonly string[]): Promise<void> {
  const marksOf = (state = "") => state.match(/mark\d+/g) ?? [];
  await untilEqual(() => marksOf(states().at(-1)), [await stage.readMark()]);
  assertEquals(states().filter((state) => marksOf(state).length !== 1), []);
}

/** Candidates of an election, whose leader writes a key again and again. */
function electing(
  stage: EventStage,
  { programs, name, key }: { programs: Program[]; name: string; key: string },
): Running {
  const holds = `raftkv/elections/${name}/`;
  const check = () =>
    stage.operate(async (kv) => {
      const before = (await kv.get(key))?.modRevision;
      await until(`${key} to change`, async () => (await kv.get(key))?.modRevision !== before);
      await untilEqual(() => kv.count({ prefix: holds }), programs.length);
    });
  return { programs, holds, check };
}

/** Returns the check of registered keys. One that has kept its revision was never missing. */
function listing(
  stage: EventStage,
  { prefix, count }: { readonly prefix: string; readonly count: number },
): Running["check"] {
  let last: number[] = [];
  return ({ registrations }) =>
    stage.operate(async (kv) => {
      const before = last;
      const floor = registrations === "return" ? Math.max(0, ...before) : 0;
      await untilEqual(async () => {
        const entries = await Array.fromAsync(kv.list({ prefix }));
        last = entries.map(({ modRevision }) => modRevision);
        return last.map((revision) => revision > floor);
      }, Array(count).fill(true));
      if (registrations === "stay") assertEquals(last, before, "A key was written again");
    });
}

/** Returns the keys that remain after the printed events of a watch. */
function keysAfter(lines: readonly string[]): string {
  const keys = new Set<string>();
  for (const [type, ...named] of lines.map((line) => line.split(" "))) {
    if (type === "reset") keys.clear();
    for (const key of named) keys[type === "delete" ? "delete" : "add"](key);
  }
  return [...keys].join();
}

function linesOf(output: string): string[] {
  return output.split("\n").slice(0, -1);
}

function untilServed(portAndPath: string, text: string): Promise<true> {
  const url = `http://127.0.0.1:${portAndPath}`;
  return until(url, async () => (await (await fetch(url)).text()).includes(text));
}

function untilEqual(actual: () => unknown, expected: unknown): Promise<true> {
  return until(JSON.stringify(expected), async () => {
    assertEquals(await actual(), expected);
    return true as const;
  });
}
