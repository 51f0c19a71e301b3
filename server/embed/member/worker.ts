// The main module of the member's thread. It runs one node, and reports to the app's thread.

import {
  NODE_SETTINGS,
  type NodeConfig,
  type NodeEvent,
  startEmbeddedNode,
  type StoreNode,
  variableOf,
} from "@raftkv/server";
import { readChain } from "@raftkv/server/credentials";
import { EventLog, formatLineAsText } from "@raftkv/server/log";
import { collectGivenSettings, type GivenSettingsAndFlagRewriter } from "../read_options.ts";
import { DIRECTORY_IN_USE_ADVICE, rethrowerWithInUseAdvice } from "../directory_in_use.ts";
import type { FlagRewriter } from "../wording.ts";
import { memberConfigOf, memberUrlForApp } from "./member_config.ts";
import {
  type MessageFromWorker,
  type MessageToWorker,
  packError,
  type StartRequest,
} from "./messages.ts";

// A user's project is compiled with the types of a window, not of a Worker, hence the cast.
const workerScope = self as unknown as {
  onmessage(event: { readonly data: MessageToWorker }): void;
  postMessage(report: MessageFromWorker): void;
};

workerScope.onmessage = ({ data }) => {
  if (data.kind !== "start") return;
  run(data).then(
    () => workerScope.postMessage({ kind: "closed" }),
    (error) => workerScope.postMessage({ kind: "failed", error: packError(error) }),
  );
};
workerScope.postMessage({
  kind: "loaded",
  variables: NODE_SETTINGS.map(({ name }) => variableOf(name)),
});

/** Runs the node until it has ended. */
async function run(request: StartRequest): Promise<void> {
  const settings = collectGivenSettings(request.options, {
    // The app's thread has removed these two. They are listed for the "Did you mean" advice.
    further: ["env", "clientTls"],
    variables: request.variables,
  });
  const node = await startNodeAndHandleMessages(settings, request).catch((error) => {
    throw settings.wording.ofError(error);
  }).catch(rethrowerWithInUseAdvice(DIRECTORY_IN_USE_ADVICE));
  await node.finished;
}

async function startNodeAndHandleMessages(
  settings: GivenSettingsAndFlagRewriter,
  request: StartRequest,
): Promise<StoreNode> {
  const config = memberConfigOf(settings, request);
  const ca = config.tls?.ca ? readChain(config.tls.ca) : undefined;
  let { port } = config;
  const node = await startEmbeddedNode(config, {
    onEvent: (request.takesEvents ? eventSender : logSender)(settings.wording, config),
    onListening: (chosen) => port = chosen,
  });
  workerScope.onmessage = ({ data }) => {
    // `finished` reports a failure of the stop.
    if (data.kind === "close") node.close().catch(() => {});
    if (data.kind === "check_ready") void answerReadinessCheck(node, data.id);
  };
  const { nodeId, url } = node;
  const rootToken = config.rootToken ?? config.rootTokenFile!;
  const endpoint = memberUrlForApp(config, { url, port });
  workerScope.postMessage({ kind: "started", nodeId, url, endpoint, ca, rootToken });
  return node;
}

async function answerReadinessCheck(node: StoreNode, id: number): Promise<void> {
  const response = await node.fetch(new Request(`${node.url}/readyz`));
  await response.body?.cancel();
  workerScope.postMessage({ kind: "ready", id, isReady: response.ok });
}

function eventSender(wording: FlagRewriter): (event: NodeEvent) => void {
  return (original) => {
    const event = wording.ofEvent(original);
    const packed = "error" in event ? { ...event, error: packError(event.error) } : event;
    workerScope.postMessage({ kind: "event", event: packed });
  };
}

/**
 * Returns an event handler that sends log lines to the app's thread, which prints them. Printing
 * here could block the member's thread on a full pipe.
 */
function logSender(
  wording: FlagRewriter,
  { id, logLevel }: NodeConfig,
): (event: NodeEvent) => void {
  const log = new EventLog({
    level: logLevel ?? "info",
    node: id,
    write(line) {
      const message = wording.ofText(line.message);
      workerScope.postMessage({
        kind: "log",
        line: formatLineAsText({ ...line, message }, new Date()),
      });
    },
  });
  // `ofEvent` also rewords the error with which `finished` rejects.
  return (event) => log.add(wording.ofEvent(event));
}
