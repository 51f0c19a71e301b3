// The health check of `raftkv register`.

import { get } from "node:http";
import { reasonOf, UsageError } from "../../failures.ts";
import { pause } from "../../pause.ts";
import type { RegisteredKey } from "./registered_key.ts";

const CHECK_INTERVAL_MS = 1_000;
const TIMEOUT_MS = 2_000;
const FAILURES_TO_DEREGISTER = 3;

/** The URL of a health check, and where its results go. */
interface HealthCheckOptions {
  readonly url: URL;
  readonly registeredKey: Pick<RegisteredKey, "setServing">;
  /** Writes a note, unless it is the same as the last one. */
  readonly tell: (note: string) => void;
  readonly wait?: typeof pause;
}

/**
 * Returns the URL of `--check`; null without that flag.
 *
 * @throws {UsageError} if it cannot be checked
 */
export function parseCheckUrl(text: string | undefined): URL | null {
  if (text === undefined) return null;
  const url = URL.parse(text);
  if (url?.protocol === "http:" || url?.protocol === "https:") return url;
  if (url?.protocol === "tcp:" && url.port !== "") return url;
  throw new UsageError(
    "Cannot use the URL of --check: Write http://…, https://… or tcp://HOST:PORT",
  );
}

/**
 * Probes the URL until `end` is aborted, and pauses for a second after each probe. It marks the
 * program as serving after each success, and as not serving after three failures in a row.
 */
export async function runHealthCheckLoop(
  end: AbortSignal,
  { url, registeredKey, tell, wait = pause }: HealthCheckOptions,
): Promise<void> {
  for (let failures = 0; !end.aborted; await wait(CHECK_INTERVAL_MS, end)) {
    try {
      await probe(url, AbortSignal.any([end, AbortSignal.timeout(TIMEOUT_MS)]));
      if (failures >= FAILURES_TO_DEREGISTER) tell("the check passes");
      failures = 0;
      registeredKey.setServing(true);
    } catch (error) {
      if (end.aborted || ++failures < FAILURES_TO_DEREGISTER) continue;
      tell(`the key is not registered while the check fails: ${describeProbeFailure(error)}`);
      registeredKey.setServing(false);
    }
  }
}

/**
 * Returns the cause of a failed probe without the URL and local port that `fetch` adds, so that a
 * lasting failure always has the same text.
 */
function describeProbeFailure(error: unknown): string {
  const cause = error instanceof Error ? error.cause ?? error : error;
  return reasonOf(cause).split("): ").at(-1)!;
}

/**
 * Checks the URL once, and throws if that fails. It opens a new connection each time, because a
 * server that has stopped listening may still serve its old ones.
 */
async function probe(url: URL, signal: AbortSignal): Promise<void> {
  if (url.protocol === "tcp:") {
    const hostname = url.hostname.replace(/^\[(.*)\]$/, "$1");
    return (await Deno.connect({ hostname, port: Number(url.port), signal })).close();
  }
  const status = await (url.protocol === "http:" ? fetchHttpStatus : fetchHttpsStatus)(url, signal);
  if (status < 200 || status > 299) throw new Error(`The status is ${status}`);
}

/**
 * Returns the status of a GET request, using `node:http`. `fetch` would go through `HTTP_PROXY`,
 * and with `directWay` it would put the whole URL in the request line, which Python's server takes
 * for a path.
 */
function fetchHttpStatus(url: URL, signal: AbortSignal): Promise<number> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false, signal }, (response) => {
      resolve(response.statusCode ?? 0);
      response.destroy();
    }).on("error", reject);
  });
}

/**
 * Returns the status of a GET request, using `fetch`, because `node:https` never frees the socket
 * of a refused connection.
 */
async function fetchHttpsStatus(url: URL, signal: AbortSignal): Promise<number> {
  using client = Deno.createHttpClient({});
  const response = await fetch(url, { client, redirect: "manual", signal });
  await response.body?.cancel();
  return response.status;
}
