// Loads a cluster through a client library, in Deno or in Node, and prints the rate of each load.
//
//   deno run -A bench/clients/caller.ts raftkv|etcd3 URL,URL,URL CA_FILE [LOAD ...]
//
// A load is OPERATION,BYTES,CALLERS,SECONDS, such as put,4096,1,10 or get,100,64,10. Or it is
// JOB,SECONDS with a name from jobs.ts, such as list,10. If the arguments have none, each line of
// standard input is one. Node runs the output of `deno bundle`. `etcd3` must be installed in the
// working directory.

import { readFileSync } from "node:fs";
import process from "node:process";
import { prepareCalls } from "./calls.ts";
import { JOBS } from "./jobs.ts";
import { type Client, openEtcd3, openRaftKv } from "./libraries.ts";
import { type Callers, printRates } from "./rate.ts";

const [library, urls = "", caFile = "", ...loads] = process.argv.slice(2);
const ca = readFileSync(caFile, "utf8");
const client = open();
const others: Client[] = [];
const prepared = new Map<string, Callers>();
await printRates(loads, prepare);
await Promise.all([client, ...others].map((each) => each.close()));

function open(): Client {
  if (library === "raftkv") return openRaftKv(urls.split(","), ca);
  if (library === "etcd3") return openEtcd3(urls.split(","), ca);
  throw new RangeError(`Cannot find the library "${library}"`);
}

async function crowd(): Promise<readonly Client[]> {
  while (others.length < 16) {
    const other = open();
    // `etcd3` connects to a node when chance first sends a call there.
    await prepareCalls(other, "put,100,16");
    others.push(other);
  }
  return others;
}

async function prepare(work: string): Promise<Callers> {
  const job = JOBS.find(({ name }) => name === work);
  if (job === undefined) return await prepareCalls(client, work);
  if (!prepared.has(work)) prepared.set(work, await job.prepare({ client, crowd, open }));
  return prepared.get(work)!;
}
