/**
 * A closed loop of gRPC clients: `h2load` from Debian's package `nghttp2-client`. It sends one body, so all
 * calls are of one key.
 *
 * @module
 */

import type { GrpcCall } from "./grpc.ts";
import { type Load, type LoadResult, runGenerator } from "./load.ts";
import { quantile } from "./statistics.ts";

/**
 * Loads one node.
 *
 * @throws if calls fail. h2load ignores `grpc-status`, but it counts the bytes of responses.
 */
export async function grpcLoop(
  url: string,
  { call, clients, inFlight, seconds }: Omit<Load, "operation"> & { readonly call: GrpcCall },
): Promise<LoadResult> {
  const directory = await Deno.makeTempDir();
  try {
    const [body, log] = [`${directory}/body`, `${directory}/log`];
    await Deno.writeFile(body, call.body);
    const args = [
      ...["-D", `${seconds}`, "-c", `${clients}`, "-m", `${inFlight}`, "-t", "1", "-d", body],
      ...["-H", "content-type: application/grpc", "-H", "te: trailers"],
      ...[`--log-file=${log}`, url + call.path],
    ];
    const { said, generatorCores } = await runGenerator("h2load", { args, seconds });
    const [, calls] = /(\d+) succeeded/.exec(said) ?? [];
    const [, sizeBytes] = /\((\d+)\) data/.exec(said) ?? [];
    if (Number(sizeBytes) < Number(calls) * call.responseBytesMin) {
      throw new Error(`Cannot use a load: Calls have failed: ${said}`);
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
