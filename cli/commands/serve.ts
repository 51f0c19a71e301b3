// `raftkv serve`: runs one node.

import type { ConfigSources } from "@raftkv/server";
import { decodeText, TEXT_FILE_BYTES_MAX, TEXT_FILE_TOO_LARGE } from "@raftkv/server/text";
import { reasonOf, UsageError } from "../failures.ts";
import { checkDataNotLeftInProject } from "./cluster/node_directories.ts";
import { NodeEventPrinter } from "./cluster/node_log.ts";
import { readInput } from "../read_input.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import type { Flag } from "../flag.ts";
import { EXIT, type ExitCode, NO_RESTART_EXIT_CODES } from "../exit_code.ts";
import { detectMemoryLimits, resolveNodeMemoryBytes } from "./serve/memory_share.ts";

/** Runs a node until it is stopped. */
export const serveCommand: Command = defineCommand({
  name: "serve",
  summary: "Run one node, alone or as a member of a cluster",
  flags: loadServeFlags,
  details: [
    "Without --cluster and --join, a new node forms a single-node cluster. A node that was started " +
    "before continues with the data and the members in its directory; start it with the same " +
    "command again.",
    "--join adds a new node to a running cluster, through any member that you name. The cluster " +
    "gives it an id, and it becomes a voter when it has caught up. With --replaces, it takes the " +
    "place of a member. A node that lost its data directory counts as a new node, and must " +
    "replace the member that it was. With --heal on, it does so automatically and keeps its name.",
    "Each setting comes from its flag, from an environment variable such as " +
    "RAFTKV_HEARTBEAT_MS, or from the --config file (heartbeatMs), in this order. " +
    "docs/reference.md#settings lists all settings with their variables and ranges, and " +
    "docs/configuration.md says when to change them.",
    "A SIZE is a number of bytes, or a whole number of KiB, MiB, GiB or TiB, as in 64MiB. " +
    "MS is a number of milliseconds, or a duration with units, as in 90s or 1h30m.",
    "The cluster needs a secret if other machines can connect. Set it in RAFTKV_SECRET, in the " +
    "--config file, or with --secret-file. The secret itself cannot be a flag, because other " +
    "users can read the arguments of a process.",
    "A node that other machines can reach also requires tokens. Give it a root token, in " +
    "RAFTKV_ROOT_TOKEN or with --root-token-file, or let anyone in with --allow-unauthenticated.",
    "Such a node also requires TLS, unless you set --tls-mode off. Without --tls-cert, it derives " +
    "its certificate from the secret, which then needs 32 characters. raftkv ca prints the CA " +
    "for clients.",
  ],
  examples: [
    {
      line: "raftkv serve --listen 127.0.0.1:8001 --data ./store",
      meaning: "Run a store of one node",
    },
    {
      line: "raftkv serve --id n1 --listen 10.0.0.1:8001 --data /var/lib/raftkv " +
        "--cluster n1=https://10.0.0.1:8001,n2=https://10.0.0.2:8001,n3=https://10.0.0.3:8001",
      meaning: "Run a member of a cluster of three hosts",
    },
    {
      line:
        "raftkv serve --join https://10.0.0.1:8001 --listen 10.0.0.4:8001 --data /var/lib/raftkv",
      meaning: "Add this host to that cluster",
    },
    {
      line: "raftkv serve --join https://10.0.0.1:8001 --replaces n2 --listen 10.0.0.2:8001",
      meaning: "Replace n2, whose disk is lost",
    },
  ],
  run: serve,
  onWrongLine: ({ args, error, ...world }) =>
    args.includes("--stay") ? reportUsageErrorAndAwaitStop(world, error) : null,
});

type OutputAndContext = Pick<Invocation, "output" | "context">;

/**
 * With `--stay`, reports a usage error and waits to be stopped, because a restart would fail the
 * same way.
 */
async function reportUsageErrorAndAwaitStop(
  world: OutputAndContext,
  failure: unknown,
): Promise<ExitCode> {
  const { promise: stopped, resolve } = Promise.withResolvers<void>();
  const unlisten = world.context.onStop(() => resolve(), { isServer: true });
  try {
    return await reportFailureAndAwaitStop(world, { failure, exitCode: EXIT.usage, stopped });
  } finally {
    unlisten();
  }
}

/** Writes why the node does not run, and waits until the process is asked to stop. */
async function reportFailureAndAwaitStop(
  { output }: OutputAndContext,
  { failure, exitCode, stopped }: {
    readonly failure: unknown;
    readonly exitCode: ExitCode;
    readonly stopped: Promise<unknown>;
  },
): Promise<ExitCode> {
  await awaitOutputWithTimeout(output.fail(failure));
  await awaitOutputWithTimeout(output.result({
    json: { event: "stays", exitCode },
    text:
      `not running; waits to be stopped, because a restart would not help (exit code ${exitCode})`,
  }));
  await stopped;
  return exitCode;
}

/**
 * Whether `--pause` or `RAFTKV_PAUSE` is on. No node starts then, so that another command such as
 * `raftkv recover` can use the data directory.
 */
function isPaused({ flags, context }: Invocation<never, "pause">): boolean {
  const flag = flags.get("pause");
  const text = flag ?? context.env("RAFTKV_PAUSE") ?? "off";
  if (text === "on" || text === "off") return text === "on";
  const source = flag === undefined ? "RAFTKV_PAUSE" : "--pause";
  throw new UsageError(`${source}: Expected on or off: "${text}"`);
}

/** Keeps a container running without a node, until the process is asked to stop. */
async function stayPausedUntilStopped(
  { output }: OutputAndContext,
  stopped: Promise<unknown>,
): Promise<ExitCode> {
  await awaitOutputWithTimeout(output.result({
    json: { event: "paused" },
    text: "paused; to run the node, start it without --pause and RAFTKV_PAUSE",
  }));
  await stopped;
  return EXIT.ok;
}

const OUTPUT_WAIT_MS_MAX = 2_000;

/** Waits a limited time for a write, so that a reader that hangs cannot keep the process alive. */
async function awaitOutputWithTimeout(write: Promise<unknown>): Promise<void> {
  const timeout = Promise.withResolvers<void>();
  const timer = setTimeout(timeout.resolve, OUTPUT_WAIT_MS_MAX);
  // If the reader has exited, the exit code still tells the outcome.
  await Promise.race([write.catch(() => {}), timeout.promise]);
  clearTimeout(timer);
}

/** Loads the server when needed: `raftkv --help` starts faster without it. */
const loadServer = () => import("@raftkv/server");

/**
 * Returns the flags of `serve`. The names of the settings are known only at run time, so the
 * compiler accepts any name of a flag with a value.
 */
async function loadServeFlags() {
  const { NODE_SETTINGS } = await loadServer();
  const settings = NODE_SETTINGS.filter((setting) => setting.isSecret !== true);
  return [
    { name: "config", value: "FILE", summary: "JSON file with settings" },
    ...settings.map(({ name, meaning, placeholder = "VALUE" }) => ({
      name,
      value: placeholder,
      summary: meaning,
    })),
    {
      name: "supervised",
      summary: "stop when standard input ends, and ignore Ctrl-C; for use by a parent process",
    },
    {
      name: "memory-share",
      value: "SHARE",
      summary: "this node's share of the machine's memory, as a SIZE or a fraction such as 1/3; " +
        "--memory-bytes overrides it",
    },
    {
      name: "stay",
      summary:
        "instead of exiting with code 2 or 5 to 8, wait to be stopped; this avoids a restart " +
        "loop in containers",
    },
    {
      name: "pause",
      value: "on|off",
      summary:
        "on: wait without starting the node, so that you can repair a container's data (default: " +
        "RAFTKV_PAUSE)",
    },
  ] as const satisfies readonly Flag[];
}

async function serve(
  invocation: Invocation<"stay" | "supervised", string>,
): Promise<ExitCode> {
  const isSupervised = invocation.flags.has("supervised");
  const log = new NodeEventPrinter(invocation);
  const stop = Promise.withResolvers<"stop">();
  const unlisten = invocation.context.onStop((reason) => {
    // A terminal sends its signals to all its processes. A supervised node ignores them, and leaves
    // it to the supervisor to stop it by closing its input.
    if (!isSupervised || reason === "terminate") stop.resolve("stop");
  }, { isServer: true });
  if (isSupervised) waitForStdinEnd(invocation).then(() => stop.resolve("stop"));
  let sources: ConfigSources | null = null;
  try {
    if (isPaused(invocation)) return await stayPausedUntilStopped(invocation, stop.promise);
    // Only a process with all permissions may read the limits of its cgroup's parents.
    const memory = await detectMemoryLimits();
    invocation.context.giveUpPermissions?.({ measuresDisk: true });
    const foundMemoryBytes = resolveNodeMemoryBytes(invocation, memory);
    sources = await readConfigSources(invocation);
    await runNode(invocation, { sources, foundMemoryBytes, stopped: stop.promise, log });
    return EXIT.ok;
  } catch (error) {
    const { exitFailureOf } = await import("./serve/exit_failure.ts");
    // Under a supervisor the user did not write the node's flags, so the message does not name
    // them.
    const failure = exitFailureOf(error, isSupervised ? null : sources);
    const exitCode = failure instanceof UsageError ? EXIT.usage : failure.exitCode;
    if (isSupervised) {
      log.print({ event: "failed", message: failure.message });
      return exitCode;
    }
    const isFinal = exitCode === EXIT.usage || NO_RESTART_EXIT_CODES.includes(exitCode);
    if (isFinal && invocation.flags.has("stay")) {
      return await reportFailureAndAwaitStop(invocation, {
        failure,
        exitCode,
        stopped: stop.promise,
      });
    }
    await awaitOutputWithTimeout(invocation.output.fail(failure));
    return exitCode;
  } finally {
    unlisten();
    await awaitOutputWithTimeout(log.flush());
  }
}

async function runNode(
  invocation: Invocation,
  { sources, foundMemoryBytes, stopped, log }: {
    readonly sources: ConfigSources;
    readonly foundMemoryBytes: number;
    readonly stopped: Promise<"stop">;
    readonly log: NodeEventPrinter;
  },
): Promise<void> {
  const { loadNodeConfig, startNode } = await loadServer();
  const config = { ...loadNodeConfig(sources), foundMemoryBytes };
  if (config.dataDirectory !== null) {
    checkDataNotLeftInProject(config.dataDirectory, invocation.context);
  }
  log.configure({ node: config.id, level: config.logLevel ?? "info" });
  const giveUp = new AbortController();
  const starting = startNode(config, {
    signal: giveUp.signal,
    onEvent: (event) => {
      // The command itself reports a failure, once.
      if (event.kind !== "failed") log.add(event);
    },
  });
  const node = await Promise.race([starting, stopped]);
  // Stopped while the node reads its log: it has acknowledged nothing, so it may end at once.
  if (node === "stop") {
    giveUp.abort();
    starting.then((late) => late.close(), () => {});
    return;
  }
  if (await Promise.race([stopped, node.finished]) === "stop") await node.close();
  await node.finished;
}

async function readConfigSources({ flags, context }: Invocation<never, string>) {
  const { NODE_SETTINGS, variableOf } = await loadServer();
  const path = flags.get("config");
  const names = NODE_SETTINGS.map((setting) => setting.name);
  return {
    flags: Object.fromEntries(names.map((name) => [name, flags.get(name)])),
    env: Object.fromEntries(
      names.map(variableOf).map((variable) => [variable, context.env(variable)]),
    ),
    file: path === undefined ? null : { path, text: await readConfigFile(context, path) },
  };
}

async function readConfigFile(context: Invocation["context"], path: string): Promise<string> {
  try {
    const bytes = await readInput(context, { path, bytesMax: TEXT_FILE_BYTES_MAX });
    if (bytes === null) throw new Error(TEXT_FILE_TOO_LARGE);
    const text = decodeText(bytes);
    const { checkJson } = await import("../parse/json_check.ts");
    checkJson(text);
    return text;
  } catch (error) {
    throw new UsageError(`Cannot read --config "${path}": ${reasonOf(error)}`);
  }
}

async function waitForStdinEnd({ context }: Invocation): Promise<void> {
  try {
    for await (const _ of context.stdin);
  } catch {
    // A broken pipe counts as the end of the input.
  }
}
