// Starts `raftkv proxy` from its flags, and runs it until it is stopped.

import { connect, type ConnectOptions, type TokenSource } from "@raftkv/client";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { LogThrottle } from "@raftkv/core/reminder";
import {
  ALLOW_UNAUTHENTICATED_SETTING,
  isLoopback,
  listenPlain,
  parseListenAddress,
  urlOfAddress,
} from "@raftkv/server/listener";
import { clientTransport } from "../../connect/client_transport.ts";
import type { Invocation } from "../../command.ts";
import { endpointsOf } from "../../connect/connection.ts";
import { credentialsOf } from "../../connect/credentials.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { UsageError, withTypeErrorsAsUsage } from "../../failures.ts";
import { listenForStop, waitForAnyAbort } from "../../stop_signal.ts";
import { parseDurationMsFlag } from "../../parse/units.ts";
import { ClientPool } from "./client_pool.ts";
import { Forwarder } from "./forwarder.ts";
import { isClusterOpen, OPEN_CLUSTER_REASON, TokenRequirement } from "./token_requirement.ts";

/**
 * The default timeout, long enough for a cluster to restart. After it, a write with an unknown
 * outcome becomes an error in the program.
 */
const TIMEOUT_MS_DEFAULT = 30_000;
/**
 * How long a stopping proxy waits for requests in flight. Container engines kill it after ten
 * seconds.
 */
const DRAIN_MS_MAX = 5_000;
/** How long a starting proxy waits to learn whether its cluster has authentication. */
const START_CHECK_TIMEOUT_MS = 1_000;

/**
 * Runs the proxy at the address `listen` until the process is asked to stop.
 *
 * @throws {UsageError} if a flag is wrong, or the proxy would expose a cluster without authentication
 */
export async function runProxy(
  invocation: Invocation<never, "allow-unauthenticated">,
  listen: string,
): Promise<ExitCode> {
  const { flags, context, output } = invocation;
  const address = parseListenAddress(listen, "127.0.0.1");
  if (address === null) {
    throw new UsageError(`Cannot read --listen: Expected HOST:PORT or a port: "${listen}"`);
  }
  if (flags.get("token-file") !== undefined) {
    throw new UsageError("Cannot use --token-file: Give the program DENO_KV_ACCESS_TOKEN");
  }
  const openHosts = parseOpenHosts(flags.get("allow-unauthenticated"));
  const note = createThrottledNotePrinter(invocation);
  const optionsFor = clientOptionsByToken(invocation, note);
  // On loopback too, so that an invalid endpoint fails the command rather than each request.
  await using anonymous = withTypeErrorsAsUsage(() =>
    connect({ ...optionsFor(undefined), discover: false })
  );
  const isExposed = !isLoopback(address.host);
  // If the cluster is down, the proxy starts, and its requirement finds out later.
  const exposesOpenCluster = isExposed && openHosts === undefined &&
    await isClusterOpen(anonymous.auth, { timeoutMs: START_CHECK_TIMEOUT_MS }).catch(() => false);
  if (exposesOpenCluster) throw new UsageError(`--listen: ${OPEN_CLUSTER_REASON}`);
  const forwarder = new Forwarder(
    new ClientPool((token) => new KvConnectClient(optionsFor(token))),
    note,
    isExposed ? new TokenRequirement(anonymous.auth, { openHosts }) : null,
  );
  using stop = listenForStop(context);
  const listener = listenPlain(address, (request) => forwarder.handle(request));
  try {
    context.giveUpPermissions?.();
    const url = urlOfAddress(listener);
    const endpoints = endpointsOf(invocation, { sendsToken: true });
    // Like a node, the proxy serves even if its output fails.
    await output.result({
      json: { url, endpoints },
      text: `forwarding ${url} to ${endpoints.join(", ")}`,
    }).catch(() => {});
    if (isExposed) {
      await output.note("other machines can reach the databases through this port, without TLS");
    }
    await waitForAnyAbort(stop.signal);
  } finally {
    await forwarder.close(DRAIN_MS_MAX);
    await listener.close();
  }
  return EXIT.ok;
}

function parseOpenHosts(text: string | undefined): readonly string[] | undefined {
  const { parse, expected } = ALLOW_UNAUTHENTICATED_SETTING;
  const hosts = text === undefined ? undefined : parse(text);
  if (hosts !== null) return hosts;
  throw new UsageError(`Cannot read --allow-unauthenticated: Expected ${expected}: "${text}"`);
}

function clientOptionsByToken(
  invocation: Invocation,
  note: (text: string) => void,
): (token: string | undefined) => ConnectOptions<TokenSource> {
  const endpoints = endpointsOf(invocation, { sendsToken: true });
  const timeoutMs = parseDurationMsFlag(invocation.flags, "timeout") ?? TIMEOUT_MS_DEFAULT;
  const credentials = credentialsOf(invocation, endpoints);
  return (token) => {
    const transport = clientTransport({
      ...credentials,
      endpoints,
      token,
      env: (name) => invocation.context.env(name),
      onAllRefused: () => note(`no node is running at ${endpoints.join(", ")}`),
      onHint: () => {},
    });
    return { endpoints, timeoutMs, ...transport, webSocket: false };
  };
}

function createThrottledNotePrinter({ output }: Invocation): (text: string) => void {
  const reminder = new LogThrottle();
  return (text) => {
    if (reminder.isDue(performance.now())) void output.note(text);
  };
}
