// The Worker in which the member runs. On its own thread, it sends heartbeats and stores entries even
// while a handler of the app is busy.

import { type EmbeddedKv, type NodeEvent, RaftKV } from "@raftkv/raftkv";
import type { MemberOptions } from "./config.ts";

/** A message to the app. An end without an error is one that the app has asked for. */
export type Report =
  | { readonly kind: "started"; readonly url: string; readonly nodeId: string }
  | { readonly kind: "ended"; readonly error?: string };

const scope = self as unknown as Pick<Worker, "onmessage"> & { postMessage(report: Report): void };

// The first message has the options, and the second asks the member to stop.
scope.onmessage = async ({ data: options }: MessageEvent<MemberOptions>) => {
  try {
    const kv = await RaftKV.open({ ...options, onEvent: log });
    if (options.join !== undefined) await refuseOwnStore(kv, options);
    // `finished` reports a failure of the close.
    scope.onmessage = () => kv.close().catch(() => {});
    scope.postMessage({ kind: "started", url: kv.node.url, nodeId: kv.node.nodeId });
    await kv.node.finished;
    scope.postMessage({ kind: "ended" });
  } catch (error) {
    scope.postMessage({ kind: "ended", error: String(error) });
  }
};

/** A node that has data ignores `join`. A copy that once ran alone would serve a second store. */
async function refuseOwnStore(kv: EmbeddedKv, { directory }: MemberOptions): Promise<void> {
  const { members } = await kv.members({ consistency: "stale" });
  if (members.length !== 1 || members[0]?.id !== kv.node.nodeId) return;
  await kv.close();
  throw new Error(
    `RAFTKV_JOIN is set, but ${directory} has a store of its own. If that has your data, start ` +
      "this copy without RAFTKV_JOIN until the others have joined it. If not, delete the directory",
  );
}

/** Writes one line for each event. Alert on `memory_high`, `backup_failed` and the other troubles. */
function log({ kind, ...fields }: NodeEvent): void {
  const textOfErrors = (_: string, value: unknown) =>
    value instanceof Error ? String(value) : value;
  console.log(`store: ${kind} ${JSON.stringify(fields, textOfErrors)}`);
}
