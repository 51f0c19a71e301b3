// Loads a cluster through a client library, in Deno or in Node, and prints the rate of each load.
//
//   deno run -A bench/clients/caller.ts raftkv|etcd3 URL,URL,URL CA_FILE [LOAD ...]
//
// A load is OPERATION,BYTES,CALLERS,SECONDS, such as put,4096,1,10 or get,100,64,10. If the arguments
// have none, each line of standard input is one. Node runs the output of `deno bundle`. `etcd3` must
// be installed in the working directory.

import { connect } from "@raftkv/client";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import process from "node:process";
import { createInterface } from "node:readline";

/** The calls that both libraries have. */
interface Client {
  put(key: string, value: string): Promise<unknown>;
  /** Reads linearizably, and returns the value. */
  get(key: string): Promise<unknown>;
  close(): unknown;
}

/** The uncounted time before a load, as a share of its length. An idle client must connect again. */
const LEAD_IN_SHARE = 0.2;

const [library, urls = "", caFile = "", ...loads] = process.argv.slice(2);
const client = open(urls.split(","));
for await (const load of loads.length > 0 ? loads : createInterface({ input: process.stdin })) {
  console.log(String(await measure(load)));
}
await client.close();

function open(endpoints: string[]): Client {
  if (library === "raftkv") {
    const kv = connect({ endpoints, tls: { ca: readFileSync(caFile, "utf8") } });
    return {
      put: (key, value) => kv.put(key, value),
      get: async (key) => (await kv.get(key))?.value,
      close: () => kv.close(),
    };
  }
  if (library !== "etcd3") throw new RangeError(`Cannot find the library "${library}"`);
  const { Etcd3 } = createRequire(`${process.cwd()}/`)("etcd3");
  const credentials = { rootCertificate: readFileSync(caFile) };
  // gRPC gives TLS the host as the server's name, and Deno refuses an IP address there.
  const hosts = endpoints.map((url) => url.replace("//127.0.0.1:", "//localhost:"));
  const etcd = new Etcd3({ hosts, credentials });
  return {
    put: (key, value) => etcd.put(key).value(value).exec(),
    get: (key) => etcd.get(key).string(),
    close: () => etcd.close(),
  };
}

/** Returns the calls in a second of a load. Each caller has a key of its own. */
async function measure(load: string): Promise<number> {
  const [, operation, bytes, callers, seconds] =
    /^(put|get),(\d+),([1-9]\d*),(\d+(?:\.\d+)?)$/.exec(load) ?? [];
  if (operation === undefined) throw new RangeError(`Cannot parse the load "${load}"`);
  const keys = Array.from({ length: Number(callers) }, (_, caller) => `caller-${caller}`);
  const value = "v".repeat(Number(bytes));
  const put = (key: string) => client.put(key, value);
  const get = async (key: string) => {
    if (await client.get(key) !== value) throw new Error(`Cannot get "${key}": Wrong value`);
  };
  const loop = { keys, call: operation === "put" ? put : get };
  await Promise.all(keys.map(put));
  await rateOf(loop, LEAD_IN_SHARE * Number(seconds));
  return await rateOf(loop, Number(seconds));
}

/** Lets one caller for each key call until the time is over. Rejects if a call fails. */
async function rateOf(
  { keys, call }: { keys: readonly string[]; call: (key: string) => Promise<unknown> },
  seconds: number,
): Promise<number> {
  const startMs = performance.now();
  const elapsedSeconds = () => (performance.now() - startMs) / 1_000;
  let count = 0;
  await Promise.all(keys.map(async (key) => {
    do {
      await call(key);
      count += 1;
    } while (elapsedSeconds() < seconds);
  }));
  return count / elapsedSeconds();
}
