// Starts the member in a Worker, and connects the app to it. The app's thread imports only the client,
// since a second copy of the node's code would cost memory.

import { connect, type Kv } from "@raftkv/client";
import type { MemberOptions } from "./config.ts";
import type { Report } from "./member.ts";

/** A running member and its client. Disposal closes both, and rejects if the member has failed. */
export interface Store extends AsyncDisposable {
  readonly kv: Kv;
  readonly nodeId: string;
  /** Resolves if the member ends by itself, for example after a failed disk write. */
  readonly failed: Promise<unknown>;
}

/** Resolves when the member accepts requests, and rejects if it cannot start. */
export async function startStore(options: MemberOptions): Promise<Store> {
  const tls = options.tlsCa === undefined
    ? {}
    : { tls: { ca: await Deno.readTextFile(options.tlsCa) } };
  const started = Promise.withResolvers<Report & { kind: "started" }>();
  const ended = Promise.withResolvers<void>();
  const fail = (reason: string) => ended.reject(new Error(`The store has failed: ${reason}`));

  const worker = new Worker(new URL("./member.ts", import.meta.url), { type: "module" });
  worker.onmessage = ({ data: report }: MessageEvent<Report>) => {
    if (report.kind === "started") started.resolve(report);
    else if (report.error === undefined) ended.resolve();
    else fail(report.error);
  };
  worker.onerror = (event) => {
    event.preventDefault();
    fail(event.message);
  };
  const finished = ended.promise.finally(() => worker.terminate());
  finished.catch(started.reject);
  worker.postMessage(options);

  const { url, nodeId } = await started.promise;
  // Each copy uses only its own member, which forwards writes to the leader.
  const kv = connect({ endpoints: [url], discover: false, token: options.rootToken, ...tls });
  return {
    kv,
    nodeId,
    failed: new Promise((resolve) => finished.catch(resolve)),
    async [Symbol.asyncDispose]() {
      await kv.close();
      // A leader first hands its leadership to another member.
      worker.postMessage("stop");
      await finished;
    },
  };
}
