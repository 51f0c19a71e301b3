// Assembles the parts with which every kind of client reaches a cluster.

import { AccessToken, type TokenSource } from "./connection/access_token.ts";
import { Connections, type ConnectionsContext } from "./connection/connections.ts";
import type { DirectChannel } from "./connection/direct.ts";
import type { Fetch } from "./connection/http.ts";
import { Discovery } from "./nodes/discovery.ts";
import { EndpointPicker } from "./nodes/endpoint_picker.ts";
import type { ConnectOptions } from "./options.ts";
import { createRetryErrorReporter } from "./request/reporter.ts";
import { Requester, type RequesterContext } from "./request/requester.ts";
import { TIMEOUT_MS_DEFAULT, timeoutMsOf } from "./request_options.ts";
import { createClientTransport } from "./runtime/transport.ts";
import { systemTimers } from "./time/timers.ts";
import { keepsTls, refuseClearText } from "./wire/endpoint_url.ts";
import type { Leases } from "./lease/leases.ts";
import type { LeasesToRevokeOnClose } from "./lease/leases_to_revoke.ts";
import type { Limiter } from "./time/limiter.ts";
import type { LifecycleContext } from "./watch/lifecycle.ts";

/** The parts of a client that its namespaces, locks and derived methods share. */
export interface ClientParts {
  readonly requester: Requester;
  readonly leases: Leases;
  readonly places: LeasesToRevokeOnClose;
  readonly updateLimiters: Map<string, Limiter>;
  readonly watching: LifecycleContext;
  /** Whether the client uses WebSockets. */
  readonly hasSockets: boolean;
}

/** The components that every kind of client needs to reach a cluster, from {@linkcode createRequestStack}. */
interface ClientRequestStack {
  readonly context: RequesterContext & ReturnType<typeof createRetryErrorReporter>;
  readonly connections: Connections;
  readonly requester: Requester;
  /** The client's `fetch`, which applies its token and certificates. */
  readonly fetch: Fetch;
  readonly hasSockets: boolean;
  /** Closes the client's connections. Abort the `closed` signal before calling this. */
  readonly release: () => Promise<void>;
}

/**
 * Creates the parts of a client. They connect at the first request.
 *
 * @param options `direct` is internal: only an embedded node passes it.
 *   The command line passes `hasCa`, since its own `fetch` has the certificates.
 * @throws {TypeError} if an endpoint, the token or a certificate cannot be used
 */
export function createRequestStack(
  options: ConnectOptions<TokenSource> & {
    readonly direct?: DirectChannel;
    readonly hasCa?: boolean;
  },
  { needsFetch, ...own }:
    & Pick<RequesterContext, "closed" | "attemptStepMs">
    & Pick<ConnectionsContext, "needsFetch">,
): ClientRequestStack {
  const random = options.random ?? Math.random;
  const timers = options.timers ?? systemTimers;
  const endpoints = new EndpointPicker(options.endpoints, random);
  const given = endpoints.urls;
  const { hasCa = options.tls?.ca !== undefined } = options;
  if (hasCa) refuseClearText(given);
  const timeoutMs = timeoutMsOf(options, TIMEOUT_MS_DEFAULT);
  const token = new AccessToken(options.token, timers);
  const reporter = createRetryErrorReporter(timers, options.onError);
  const transport = createClientTransport({ ...options, token });
  const connections = new Connections(transport, {
    timers,
    random,
    needsFetch,
    ownLinkOf: options.direct?.(token),
    // A client with `attemptStepMs` hedges early. It cannot wait until a silently dropped socket is
    // marked as suspect, so it dials again after the same delay.
    redialAfterMs: own.attemptStepMs,
    store: () => endpoints.stores.current,
    mayBeProxy: (endpoint) => endpoints.proxyUrls.includes(endpoint),
    onAnnounced: (endpoint, from) => void discovery.onResponse(endpoint, from),
  });
  const shared = { ...own, send: connections.send, links: connections, timers, endpoints };
  const isLearning = options.discover !== false;
  const discovery: Discovery = new Discovery({
    ...shared,
    isLearning,
    mayReach: (url) => keepsTls(given, url, { hasCa }) && transport.mayReach(url),
  });
  const isEmbedded = options.direct !== undefined;
  const context = { ...shared, ...reporter, random, discovery, timeoutMs, token, isEmbedded };
  return {
    context,
    connections,
    requester: new Requester(context),
    fetch: transport.fetch,
    hasSockets: transport.webSocket !== false,
    async release() {
      await Promise.all([discovery.settled(), connections.close()]);
      token.close();
      transport.close();
      await options.onClose?.();
    },
  };
}
