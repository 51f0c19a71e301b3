// `raftkv cluster`: runs a cluster on this machine, each node a process of its own.

import { systemTimers } from "@raftkv/client/runtime";
import { FirstLeaderWaiter } from "./cluster/first_leader.ts";
import { ClusterPrinter, formatClusterReadyBanner } from "./cluster/printer.ts";
import { type ClusterPlan, DATA_DIR_DEFAULT, planCluster } from "./cluster/plan.ts";
import { addSecretFileToPlan } from "./cluster/secret_file.ts";
import { ClusterFailed, Supervisor } from "./cluster/supervisor.ts";
import { loadNodePathModule } from "../builtins.ts";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { CommandFailure } from "../failures.ts";
import {
  checkDataNotLeftInProject,
  isFreshlyRestored,
  listNodeDirectories,
} from "./cluster/node_directories.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";

/** Starts the nodes, waits for a leader, and keeps the nodes running until the command is stopped. */
export const clusterCommand: Command = defineCommand({
  name: "cluster",
  summary: "Run a cluster of three nodes on this machine",
  flags: [
    { name: "nodes", value: "N", summary: "number of nodes (default 3)" },
    { name: "ports", value: "LIST", summary: "ports to listen on (default 8001,8002,8003)" },
    { name: "data", value: "DIR", summary: "data directory (default ./data)" },
    {
      name: "cors-origin",
      value: "ORIGINS",
      summary: "allow web pages from these origins, such as http://localhost:5173",
    },
  ],
  details: [
    "Each node is a process with its own data directory inside DIR. A node that crashes is " +
    "restarted. Ctrl-C stops all nodes; the same command starts them again with their data.",
    "The environment variables of raftkv serve apply to all nodes, such as RAFTKV_ROOT_TOKEN_FILE.",
    "With RAFTKV_RESTORE set to a store or a backup file, the nodes restore it first. Their old files stay.",
    "Unless they set a secret, a new or restored cluster gets a random one in DIR/secret. A node that joins " +
    "needs it as its --secret-file.",
  ],
  mistakes: {
    arguments: "cluster starts nodes; raftkv status, health and member work on running ones",
  },
  examples: [
    { line: "raftkv cluster", meaning: "Run three nodes on ports 8001, 8002 and 8003" },
    {
      line: "raftkv cluster --ports 9001,9002,9003,9004,9005 --data /tmp/five",
      meaning: "Run five nodes",
    },
  ],
  run: cluster,
});

type ClusterInvocation = Invocation<never, "cors-origin" | "data" | "nodes" | "ports">;

/** Plans the nodes from the flags, the variables and the data of an earlier start. */
async function planFromInvocation(invocation: ClusterInvocation): Promise<ClusterPlan> {
  const { flags, context } = invocation;
  const { readMemoryLimits } = await import("@raftkv/server/memory");
  // Under `deno task`, the default data directory is in the project's folder, so that the task
  // finds the same cluster from every folder.
  const project = context.projectDirectory;
  let plan = planCluster({
    nodes: flags.get("nodes"),
    ports: flags.get("ports"),
    data: flags.get("data") ?? (project && loadNodePathModule().join(project, DATA_DIR_DEFAULT)),
    corsOrigins: flags.all("cors-origin"),
    env: (name) => context.env(name),
  }, readMemoryLimits().memoryBytes);
  checkDataNotLeftInProject(plan.dataDir, context);
  const existing = listNodeDirectories(plan.dataDir).map((id) => `${plan.dataDir}/${id}`);
  // A restore begins a new cluster, whatever the directories hold.
  const restores = context.env("RAFTKV_RESTORE") !== undefined;
  const isNew = restores || existing.every(isFreshlyRestored);
  if (existing.length > 0 && !restores) {
    // Loaded when needed: a new cluster and the help start faster without the storage.
    const { dropNonMembersFromPlan } = await import("./cluster/existing_members.ts");
    plan = await dropNonMembersFromPlan(plan, invocation);
  }
  return addSecretFileToPlan(plan, { env: (name) => context.env(name), isNew });
}

async function cluster(invocation: ClusterInvocation): Promise<ExitCode> {
  const { output, context } = invocation;
  const plan = await planFromInvocation(invocation);
  const { nodes } = plan;
  const printer = new ClusterPrinter(output, nodes);
  await using firstLeader = new FirstLeaderWaiter(nodes, systemTimers.after);
  const supervisor = new Supervisor({
    nodes,
    spawn: context.spawnNode,
    after: systemTimers.after,
    onEvent: (event) => {
      printer.event(event);
      firstLeader.onEvent(event);
    },
  });
  const stop = Promise.withResolvers<"stop">();
  const unlisten = context.onStop(() => stop.resolve("stop"), { isServer: true });
  try {
    printer.print({
      json: { event: "starting", nodes: nodes.map(({ id, url }) => ({ id, url })) },
      text: nodes.length === 1
        ? "Starting one node and waiting for it to lead"
        : `Starting ${nodes.length} nodes and waiting for them to elect a leader`,
    });
    supervisor.start();
    const ended = Promise.race([stop.promise, supervisor.failed]);
    // If a port is in use, another cluster may respond there: wait until all nodes are our own.
    const started = await Promise.race([ended, supervisor.served]);
    const ready = started === "stop" ? started : await Promise.race([ended, firstLeader.wait()]);
    if (ready !== "stop") {
      printer.print({
        json: { event: "ready", leader: ready.leader },
        text: formatClusterReadyBanner(plan, { ...ready, style: output.style }),
      });
      await ended;
    }
  } catch (error) {
    throw error instanceof ClusterFailed
      ? newCommandFailure("cluster_failed", withPortAdvice(error.message))
      : error;
  } finally {
    const isClean = await supervisor.stop();
    await printer.flush();
    unlisten();
    if (!isClean) await Promise.reject(newCommandFailure("killed", "A node had to be killed"));
  }
  return EXIT.ok;
}

/** Appends advice about `--ports` to a node's message that its port is taken. */
function withPortAdvice(message: string): string {
  return message.endsWith(": The port is taken")
    ? `${message}; choose others with --ports`
    : message;
}

function newCommandFailure(code: string, message: string): CommandFailure {
  return new CommandFailure(message, { code });
}
