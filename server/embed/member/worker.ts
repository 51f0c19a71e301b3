// The main module of the member's thread. It runs one node, and reports to the app's thread.

import {
  NODE_SETTINGS,
  type NodeConfig,
  type NodeEvent,
  startEmbeddedNode,
  type StoreNode,
  variableOf,
} from "@raftkv/server";
import type { ProgramSettings } from "@raftkv/server/config";
import { formatLineAsText, isLogged } from "@raftkv/server/log";
import { variableNamesToCheck } from "@raftkv/core/api/variables";
import { batching } from "../channel/batching.ts";
import { transferablesOf } from "../channel/messages.ts";
import { NodeEnd } from "../channel/node_end.ts";
import { describingEvents } from "../described_events.ts";
import { OwnNode } from "../in_process_transport.ts";
import { withMissingPermission } from "../error_messages.ts";
import { collectGivenSettings } from "../read_options.ts";
import { DIRECTORY_IN_USE_ADVICE, rethrowerWithInUseAdvice } from "../directory_in_use.ts";
import { memberConfigOf } from "./member_config.ts";
import type { MessageFromWorker, MessageToWorker, StartRequest } from "./messages.ts";
import { packError } from "./packed_errors.ts";

// A user's project is compiled with the types of a window, not of a Worker, hence the cast.
const workerScope = self as unknown as {
  onmessage(event: { readonly data: MessageToWorker }): void;
  postMessage(report: MessageFromWorker, transfer?: ArrayBuffer[]): void;
};

const closing = new AbortController();
let channel: NodeEnd | undefined;

workerScope.onmessage = ({ data }) => {
  if (!("kind" in data)) return channel!.receive(data);
  if (data.kind === "close") return closing.abort();
  run(data).then(
    () => workerScope.postMessage({ kind: "closed" }),
    (error) => workerScope.postMessage({ kind: "failed", error: packError(error) }),
  );
};
workerScope.postMessage({
  kind: "loaded",
  variables: [...NODE_SETTINGS.map(({ name }) => variableOf(name)), ...variableNamesToCheck(Deno)],
});

/** Runs the node until it has ended. */
async function run(request: StartRequest): Promise<void> {
  const settings = collectGivenSettings(request.options, {
    // The app's thread has removed it. It is listed for the "Did you mean" advice.
    further: ["env"],
    variables: request.variables,
  });
  const node = await startNodeForApp(settings, request).catch((error) => {
    throw withMissingPermission(error);
  }).catch(rethrowerWithInUseAdvice(DIRECTORY_IN_USE_ADVICE));
  // `finished` reports a failure of the stop.
  const close = () => void node.close().catch(() => {});
  if (closing.signal.aborted) close();
  closing.signal.addEventListener("abort", close);
  await node.finished;
}

async function startNodeForApp(
  settings: ProgramSettings,
  request: StartRequest,
): Promise<StoreNode> {
  const config = memberConfigOf(settings);
  const onEvent = eventSender(config, request);
  const node = await startEmbeddedNode(config, { onEvent, signal: closing.signal });
  channel = new NodeEnd(
    new OwnNode(node),
    batching((messages) => workerScope.postMessage(messages, transferablesOf(messages))),
  );
  const { nodeId, url } = node;
  workerScope.postMessage({ kind: "started", nodeId, url, appToken: config.appToken });
  return node;
}

/**
 * Returns an event handler that sends events or log lines to the app's thread. Printing here could
 * block the member's thread on a full pipe.
 */
function eventSender(
  config: NodeConfig,
  { takesEvents }: StartRequest,
): (event: NodeEvent) => void {
  return describingEvents(config, (event, line) => {
    if (takesEvents) {
      const packed = "error" in event ? { ...event, error: packError(event.error) } : event;
      workerScope.postMessage({ kind: "event", event: packed });
    } else if (isLogged(line.level, config.logLevel ?? "info")) {
      workerScope.postMessage({ kind: "log", line: formatLineAsText(line, new Date()) });
    }
  });
}
