// A closed loop of clients: `h2load` from Debian's package `nghttp2-client`. It repeats one request, so
// all are of one key.

import type { GrpcCall } from "./grpc.ts";
import { type Load, type LoadResult, runGenerator } from "./load.ts";
import { quantile } from "./statistics.ts";

/** The request that a load repeats. */
export interface RepeatedRequest extends Omit<GrpcCall, "name"> {
  /** Lines of the form `name: value`. */
  readonly headers: readonly string[];
  readonly isHttp1: boolean;
}

type Clients = Pick<Load, "clients" | "inFlight" | "seconds">;

/** Returns a call of gRPC as a request. */
export function requestOf(call: GrpcCall): RepeatedRequest {
  return { ...call, headers: ["content-type: application/grpc", "te: trailers"], isHttp1: false };
}

/** The rate at which a slow host admits clients while it serves the earlier ones. */
const HANDSHAKES_PER_SECOND_MIN = 64;

/**
 * Loads one node, for at least as long as its clients may need to connect.
 *
 * @throws if requests fail
 */
export async function closedLoop(
  url: string,
  { request, clients, inFlight, ...load }: Clients & { readonly request: RepeatedRequest },
): Promise<LoadResult> {
  // h2load never stops a client that is still in its handshake when the time is over.
  const seconds = Math.max(load.seconds, Math.ceil(clients / HANDSHAKES_PER_SECOND_MIN));
  const flags = ["-D", `${seconds}`, "-c", `${clients}`, "-m", `${inFlight}`];
  return await run(url, { request, flags, seconds });
}

/** Returns how many new connections a node serves in a second, with one request on each. */
export async function connectionRate(url: string, request: RepeatedRequest): Promise<number> {
  const flags = ["-n", `${CONNECTIONS}`, "-c", `${CONNECTIONS}`];
  return (await run(url, { request, flags, seconds: 1 })).rate;
}

const CONNECTIONS = 250;

/**
 * Sends a request a number of times, one after the other. The node may take a second for each.
 *
 * @throws if one fails
 */
export async function repeat(
  url: string,
  { request, count }: { readonly request: RepeatedRequest; readonly count: number },
): Promise<void> {
  await run(url, { request, flags: ["-n", `${count}`, "-c", "1"], seconds: count });
}

/** Returns the flags with which one thread of h2load sends a request whose body is in a file. */
export function flagsOf(request: RepeatedRequest, bodyPath: string): string[] {
  return [
    ...["-t", "1", request.isHttp1 ? "--h1" : "--npn-list=h2"],
    ...request.body.length === 0 ? [] : ["-d", bodyPath],
    ...request.headers.flatMap((header) => ["-H", header]),
  ];
}

async function run(
  url: string,
  { request, flags, seconds }: {
    readonly request: RepeatedRequest;
    readonly flags: readonly string[];
    readonly seconds: number;
  },
): Promise<LoadResult> {
  const directory = await Deno.makeTempDir();
  try {
    const [body, log] = [`${directory}/body`, `${directory}/log`];
    await Deno.writeFile(body, request.body);
    const args = [...flags, ...flagsOf(request, body), `--log-file=${log}`, url + request.path];
    const { said, generatorCores } = await runGenerator("h2load", { args, seconds });
    // h2load ignores `grpc-status`, but it counts the bytes of responses.
    const [, count] = /(\d+) succeeded/.exec(said) ?? [];
    const [, sizeBytes] = /\((\d+)\) data/.exec(said) ?? [];
    if (Number(sizeBytes) < Number(count) * request.responseBytesMin) {
      throw new Error(`Cannot use a load: Requests have failed: ${said}`);
    }
    return { ...resultOf(said, await Deno.readTextFile(log)), generatorCores };
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

function resultOf(said: string, log: string): Omit<LoadResult, "generatorCores"> {
  const [, rate] = /^finished in \S+, ([\d.]+) req\/s/m.exec(said) ?? [];
  const [, ...failures] = /(\d+) failed, (\d+) errored, (\d+) timeout/.exec(said) ?? [];
  if (rate === undefined) throw new Error(`Cannot read h2load: ${said}`);
  if (failures.some((count) => count !== "0")) throw new Error(`Cannot use a load: ${said}`);
  // Each line: when it began, the status, how long it took, all times in microseconds.
  const times = log.trimEnd().split("\n").map((line) => Number(line.split("\t")[2]) / 1_000);
  times.sort((a, b) => a - b);
  return { rate: Number(rate), p50Ms: quantile(times, 0.5), p99Ms: quantile(times, 0.99) };
}
