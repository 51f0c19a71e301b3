// The connections of a client whose CA comes from a function. No attempt waits for that function: it
// fails as not sent, and the retry loop repeats it.

import { classifyNetworkError, NotSentError } from "../wire/network_failure.ts";
import type { FetchPool, Network } from "./network.ts";
import { failingSocket } from "./tcp_web_socket.ts";
import { type CaSource, checkPem, type TlsOptions } from "./tls_options.ts";

/** The time before the next call of the function: after a call has ended, and while it has not. */
const PAUSE_MS = { ended: 250, pending: 15_000 };

/**
 * Returns what `open` returns for a client's certificates, and opens it again for each new CA. A
 * WebSocket does not tell why it has failed, but the client then tries HTTP.
 */
export function withCaRenewal<T extends FetchPool & Partial<Pick<Network, "webSocket">>>(
  tls: TlsOptions<CaSource> | undefined,
  { open, nowMs }: { readonly open: (tls?: TlsOptions) => T; readonly nowMs: () => number },
): T {
  if (typeof tls?.ca !== "function") return open(tls as TlsOptions | undefined);
  const { ca: source, ...own } = tls;
  let ca: string | undefined;
  let current!: T;
  let [isClosed, failure, nextReadMs] = [false, "", -Infinity];
  const read = async () => {
    nextReadMs = nowMs() + PAUSE_MS.pending;
    try {
      const result = source();
      const text = checkPem("ca", typeof result === "string" ? result : await result);
      const former: T | undefined = current;
      if (text !== ca && !isClosed) [current, ca] = [open({ ...own, ca: text }), text];
      if (current !== former) former?.close();
      failure = "";
    } catch (error) {
      failure = ` (the CA function failed: ${Object(error).message})`;
    }
    nextReadMs = nowMs() + PAUSE_MS.ended;
  };
  void read();
  // Without a CA it stays unused, since it would trust the public ones.
  current ??= open(own);
  return {
    ...current,
    async fetch(url, init) {
      try {
        if (ca === undefined) throw new NotSentError("The client has no CA certificate yet");
        return await current.fetch(url, init);
      } catch (error) {
        const { kind, message } = classifyNetworkError(error);
        if (!message.includes("certificate")) throw error;
        if (nowMs() >= nextReadMs) void read();
        throw kind === "refused" && failure !== "" ? new NotSentError(message + failure) : error;
      }
    },
    webSocket: current.webSocket &&
      ((url, protocol) => (ca && current.webSocket || failingSocket)(url, protocol)),
    close() {
      isClosed = true;
      current.close();
    },
  };
}
