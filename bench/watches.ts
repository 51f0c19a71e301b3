// The cost of watches of etcd's API on the leaders of RaftKV and of etcd, in one run: `deno task bench watches`.
// It needs Linux and etcd.

import { Buffer } from "node:buffer";
import { connect } from "node:http2";
import { typeOf } from "../server/etcd/protocol/message_type.ts";
import { METHODS } from "../server/etcd/protocol/methods.ts";
import { decode } from "../server/etcd/protocol/protobuf.ts";
import { PREFIX_BYTES } from "../server/listener/grpc.ts";
import { InProcessCluster } from "../tests/support/harness/in_process_cluster.ts";
import { startEtcd } from "./compare/etcd_system.ts";
import { callOf } from "./compare/grpc.ts";
import { startRaftKv } from "./compare/raftkv_system.ts";
import { PLAIN } from "./compare/setup.ts";
import type { SystemNode } from "./compare/system.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const WATCHES = 100_000;
const PUTS = 10_000;
/** The requests that a client sends before it reads their responses. */
const BATCH = 50;

/** A stream of watches on a connection of its own. */
class WatchStream implements Disposable {
  readonly #session;
  readonly #stream;
  readonly #chunks: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);

  constructor(url: string) {
    this.#session = connect(url).on("error", () => {});
    this.#stream = this.#session.request({
      ":method": "POST",
      ":path": METHODS.watch.grpcPath,
      "content-type": "application/grpc",
    }).on("error", () => {});
    this.#chunks = this.#stream[Symbol.asyncIterator]();
  }

  /** Creates a watch of each key. */
  async create(keys: readonly string[]): Promise<void> {
    for (const key of keys) this.#stream.write(callOf("watch", { createRequest: { key } }).body);
    for (const _ of keys) await this.#next();
  }

  /** Reads a number of events. */
  async read(count: number): Promise<void> {
    while (count > 0) {
      count -= (decode(typeOf("WatchResponse"), await this.#next()).events as unknown[]).length;
    }
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }

  async #next(): Promise<Uint8Array> {
    const end = () => PREFIX_BYTES + this.#unread.readUInt32BE(1);
    while (this.#unread.length < PREFIX_BYTES || this.#unread.length < end()) {
      this.#unread = Buffer.concat([this.#unread, (await this.#chunks.next()).value]);
    }
    const message = this.#unread.subarray(PREFIX_BYTES, end());
    this.#unread = this.#unread.subarray(end());
    return message;
  }
}

const figures: Record<string, Record<string, number>> = {};
for (const start of [startRaftKv, startEtcd]) {
  await using site = new InProcessCluster();
  await using system = await start({ ...PLAIN, site });
  for (const [row, figure] of Object.entries(await measure(await system.leader()))) {
    (figures[row] ??= {})[system.name] = Math.round(figure);
  }
}
console.table(figures);

async function measure(node: SystemNode): Promise<Record<string, number>> {
  const { url, pid } = node;
  const cpuMsOf = async (work: () => Promise<void>) => {
    const startMs = cpuMs(pid!);
    await work();
    return cpuMs(pid!) - startMs;
  };
  /** Returns the microseconds of a put, until a stream has had the events of some watches. */
  const putWith = async (watches: number) => {
    using stream = new WatchStream(url);
    await stream.create(Array(watches).fill("k"));
    const puts = PUTS / Math.max(1, watches / 10);
    const ms = await cpuMsOf(async () => {
      for (let done = 0; done < puts; done += BATCH) {
        await Promise.all(Array.from({ length: BATCH }, () => node.put("k", "")));
        await stream.read(BATCH * watches);
      }
    });
    return 1_000 * ms / puts;
  };
  const startMib = residentMib(pid!);
  const stream = new WatchStream(url);
  const createMs = await cpuMsOf(async () => {
    for (let first = 0; first < WATCHES; first += 20 * BATCH) {
      await stream.create(Array.from({ length: 20 * BATCH }, (_, at) => `w/${first + at}`));
    }
  });
  const createMib = residentMib(pid!) - startMib;
  stream[Symbol.dispose]();
  // The first round warms up.
  await putWith(1);
  return {
    "Create 100,000 watches, ms of CPU": createMs,
    "Create 100,000 watches, MiB more": createMib,
    "Create 100,000 watches, MiB in all": startMib + createMib,
    "Put without a watch, µs of CPU": await putWith(0),
    "Put with 1 watch, µs of CPU": await putWith(1),
    "Put with 100 watches, µs of CPU": await putWith(100),
  };
}

/** Returns the CPU time of all threads of a process. The kernel counts it in ticks of 10 ms. */
function cpuMs(pid: number): number {
  const fields = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ");
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

function residentMib(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) / 1_024;
}
