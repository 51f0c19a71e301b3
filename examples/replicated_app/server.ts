// An HTTP server that lets its requests finish before it stops.

import { setTimeout as delay } from "node:timers/promises";

/** The time that requests in flight get to finish. A stream would otherwise hold the stop forever. */
const DRAIN_MS = 5_000;

/** Serves until the result is disposed of. From then on, new requests get a 503 or no connection. */
export function serve(
  options: Deno.ServeTcpOptions,
  handler: (request: Request, info: Deno.ServeHandlerInfo) => Response | Promise<Response>,
): AsyncDisposable {
  const pending = new Set<Promise<Response>>();
  let isStopping = false;
  const server = Deno.serve(options, (request, info) => {
    if (isStopping) return new Response("The app is stopping. Try again.\n", { status: 503 });
    const response = Promise.resolve(handler(request, info));
    pending.add(response);
    return response.finally(() => pending.delete(response));
  });
  return {
    async [Symbol.asyncDispose]() {
      isStopping = true;
      // In Deno 2.9, `shutdown` breaks a request whose body is still arriving, so the handlers end first.
      const drained = Promise.allSettled(pending).then(() => server.shutdown());
      await Promise.race([drained, delay(DRAIN_MS)]);
    },
  };
}
