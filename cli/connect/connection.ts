// Connects a command to the nodes that its flags name.

import {
  connect,
  type ConnectedClient,
  type ConnectOptions,
  KvError,
  type TokenSource,
} from "@raftkv/client";
import { keepsTls, refuseClearText } from "@raftkv/client/runtime";
import { isLoopbackUrl } from "@raftkv/core/api/address";
import { clientTransport } from "./client_transport.ts";
import type { Invocation } from "../command.ts";
import { UsageError, withTypeErrorsAsUsage } from "../failures.ts";
import { proxyHint } from "./proxies.ts";
import { describeMsAsSeconds, parseDurationMsFlag } from "../parse/units.ts";
import {
  credentialsOf,
  hasCaFile,
  hasCertificates,
  hasToken,
  tokenOrFileRereader,
} from "./credentials.ts";
import { printable } from "../terminal/printable.ts";

/** The addresses of `raftkv cluster`. */
const ENDPOINTS_DEFAULT: readonly string[] = ["localhost:8001", "localhost:8002", "localhost:8003"];

/**
 * The usual default of `--timeout`. It is shorter than the client's default, because a person is
 * waiting.
 */
const TIMEOUT_MS_DEFAULT = 5_000;

/**
 * The default of `--timeout` with `isBulk`, as for a rollback or a sync, which an election or a
 * brief slowdown should not leave half done.
 */
const TIMEOUT_MS_BULK = 30_000;

/**
 * Returns the URLs of `--endpoints` and `--node`, else of `RAFTKV_ENDPOINTS`, else of a cluster on
 * this machine. An address without a scheme, such as `localhost:8001`, gets `http`. It gets `https` with
 * certificates, or if a token would cross the network.
 *
 * @param options `sendsToken` is for a command that passes on the tokens of others.
 * @throws {UsageError} if the command has a CA, and an `http` URL beyond loopback
 */
export function endpointsOf(
  invocation: Invocation,
  { sendsToken = hasToken(invocation) }: { readonly sendsToken?: boolean } = {},
): readonly string[] {
  const given = userGivenEndpoints(invocation);
  const urls = (given.length > 0 ? given : ENDPOINTS_DEFAULT).map((address) => {
    const isRemote = !isLoopbackUrl(URL.parse(`http://${address}`) ?? { hostname: "" });
    return withScheme(address, hasCertificates(invocation) || (isRemote && sendsToken));
  });
  if (hasCaFile(invocation)) withTypeErrorsAsUsage(() => refuseClearText(urls));
  return urls;
}

/** Whether a command may send its token to a URL that a node has named. */
export function mayFollow(invocation: Invocation, url: string): boolean {
  return keepsTls(endpointsOf(invocation), url, { hasCa: hasCaFile(invocation) });
}

/**
 * Returns the addresses that the user has named; none if the default applies.
 *
 * @throws {UsageError} if a list is empty, as from an unset variable of the shell
 */
export function userGivenEndpoints({ flags, context }: Invocation): readonly string[] {
  const given = [...flags.all("endpoints"), ...flags.all("node")];
  const lists = given.length > 0 ? given : [context.env("RAFTKV_ENDPOINTS") ?? []].flat();
  return lists.flatMap((list) => {
    const urls = list.split(",").map((url) => url.trim()).filter((url) => url !== "");
    if (urls.length > 0) return urls;
    throw new UsageError("Cannot use an empty list of endpoints: Give the URL of a node");
  });
}

/** Returns an address as a URL: if it has no scheme, with `https` or `http`. */
export function withScheme(address: string, isSecure: boolean): string {
  if (address.includes("://")) return address;
  // A URL would take the number for an IPv4 address.
  if (/^:?\d+$/.test(address)) {
    const example = `localhost:${address.replace(":", "")}`;
    throw new UsageError(`Cannot use "${address}" as a node: Name its host too, as in ${example}`);
  }
  return `${isSecure ? "https" : "http"}://${address}`;
}

/**
 * Returns the time limit of a request.
 *
 * @throws {UsageError} if `--timeout` is not a duration
 */
export function timeoutMsOf({ flags }: Invocation, { isBulk = false } = {}): number {
  return parseDurationMsFlag(flags, "timeout") ?? (isBulk ? TIMEOUT_MS_BULK : TIMEOUT_MS_DEFAULT);
}

/**
 * Opens a client for one command. A long command (`isLong`) also uses other members of the cluster,
 * in case the given nodes fail while it runs.
 *
 * @throws {UsageError} if an endpoint is not a URL
 */
export function openCommandClient(
  invocation: Invocation,
  options: ClientOptions = {},
): ConnectedClient {
  return withTypeErrorsAsUsage(() => connect(connectOptionsOf(invocation, options)));
}

/** Prints why a long-running command is waiting during an outage. */
interface OutageNotes {
  /** The callback to pass as `onError` to {@linkcode openCommandClient}. */
  readonly onError: (error: Error) => void;
  /** Turns the notes on. Until then, a failure ends the command, which names the cause. */
  start(): void;
}

/** Prints a note with the error that the client is retrying. */
export function noteRetriedError({ output }: Invocation, { message }: Error): void {
  void output.note(`still trying: ${printable(message)}`);
}

/** Creates the outage notes of a command. They are off until `start` is called. */
export function createOutageNotes(invocation: Invocation): OutageNotes {
  let hasStarted = false;
  return {
    onError(error) {
      if (hasStarted) noteRetriedError(invocation, error);
    },
    start: () => hasStarted = true,
  };
}

/** The response of one node, or the reason why there is none. */
export type NodeResult<T> = { readonly endpoint: string } & (T | { readonly error: string });

/**
 * Sends a request to each of `urls` separately, by default the command's endpoints, and returns
 * each response or error.
 */
export function requestEach<T>(
  invocation: Invocation,
  request: (client: ConnectedClient) => Promise<T>,
  { urls = endpointsOf(invocation) }: { readonly urls?: readonly string[] } = {},
): Promise<NodeResult<T>[]> {
  const endpoints = endpointsOf(invocation);
  const refusing = new Set<string>();
  const onRefused = (endpoint: string) => {
    refusing.add(endpoint);
    if (!endpoints.every((each) => refusing.has(each))) return;
    void noteNoNodeRunning(invocation, { endpoints, timeoutMs: timeoutMsOf(invocation) });
  };
  return Promise.all(
    urls.map(async (endpoint): Promise<NodeResult<T>> => {
      const onAllRefused = () => onRefused(endpoint);
      await using client = openCommandClient(invocation, { endpoints: [endpoint], onAllRefused });
      try {
        return { endpoint, ...await request(client) };
      } catch (error) {
        if (!(error instanceof KvError)) throw error;
        const hint = proxyHint(endpoint, (name) => invocation.context.env(name));
        return { endpoint, error: error.message + (hint === "" ? "" : ` (${hint})`) };
      }
    }),
  );
}

/** The options with which a command adjusts its client. */
interface ClientOptions {
  readonly token?: string | undefined;
  readonly isLong?: boolean;
  /** Whether the command changes many keys, and so has a longer default timeout for each request. */
  readonly isBulk?: boolean;
  /** Whether the client begins with the first endpoint instead of a random one. */
  readonly isInOrder?: boolean;
  readonly endpoints?: readonly string[];
  /** Called in place of the note that no node is running. */
  readonly onAllRefused?: () => void;
  /** Called with the reason why a call waits, as `onError` of `connect` is. */
  readonly onError?: (error: Error) => void;
}

/** Returns the options of a command's client. */
export function connectOptionsOf(
  invocation: Invocation,
  options: ClientOptions,
): ConnectOptions<TokenSource> {
  const { isLong = false, isBulk = false, isInOrder, onError } = options;
  const { endpoints = endpointsOf(invocation) } = options;
  const timeoutMs = timeoutMsOf(invocation, { isBulk });
  const credentials = credentialsOf(invocation, endpoints);
  return {
    endpoints,
    timeoutMs,
    discover: isLong,
    ...isInOrder ? { random: () => Math.random() / endpoints.length } : {},
    ...clientTransport({
      ...credentials,
      env: (name) => invocation.context.env(name),
      onHint: (hint) => invocation.output.explain(hint),
      endpoints,
      onAllRefused: options.onAllRefused ??
        (() => void noteNoNodeRunning(invocation, { endpoints, timeoutMs })),
    }),
    token: options.token ??
      (credentials.token && tokenOrFileRereader(invocation, credentials.token)),
    ...onError === undefined ? {} : { onError },
  };
}

/** Tells a person early that no node is running, while the client still tries to connect. */
async function noteNoNodeRunning(
  invocation: Invocation,
  { endpoints, timeoutMs }: { readonly endpoints: readonly string[]; readonly timeoutMs: number },
): Promise<void> {
  if (invocation.context.env("ETCDCTL_ENDPOINTS") !== undefined) {
    // A user of etcdctl may expect this variable to select the cluster.
    await invocation.output.note("ETCDCTL_ENDPOINTS is ignored: set RAFTKV_ENDPOINTS instead");
  }
  await invocation.output.note(
    `no node is running at ${endpoints.join(", ")}: start a cluster with raftkv cluster; ` +
      `retrying for ${describeMsAsSeconds(timeoutMs)}`,
  );
}
