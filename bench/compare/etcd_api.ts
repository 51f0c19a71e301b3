// The same calls of etcd's API to each system.

import { bytesOf } from "@raftkv/core/codec";
import { messageTypeNamed } from "../../server/etcd/protocol/message_type.ts";
import { CompareTarget, type Decoded } from "../../server/etcd/protocol/messages.ts";
import { decode } from "../../server/etcd/protocol/protobuf.ts";
import { GrpcClient } from "../../tests/support/harness/protocols/grpc_client.ts";
import { anyOf, callLoop, type Calls } from "./call_loop.ts";
import {
  callOf,
  type ClientTls,
  type GrpcCall,
  putAllCall,
  putCall,
  rangeCall,
  send,
} from "./grpc.ts";
import { GrpcCaller } from "./grpc_caller.ts";
import { closedLoop, requestOf } from "./h2load.ts";
import { keyOf, type LoadResult, VALUE } from "./load.ts";
import { inTurn, Samples } from "./samples.ts";
import type { Field } from "./suite.ts";
import type { System } from "./system.ts";
import type { Row } from "./table.ts";

/** A line of the table, and the load that it comes from. */
export interface Work {
  readonly work: string;
  readonly figure: "rate" | "p50Ms";
  readonly prepare?: (url: string) => Promise<void>;
  readonly run: (url: string, seconds: number) => Promise<LoadResult>;
}

const [CALLERS, LISTED_KEYS, PAGE_KEYS] = [64, 100_000, 500];
const [PUT, RANGE] = [putCall(keyOf(1), VALUE), rangeCall(keyOf(1))];
const PAGE = {
  ...callOf("range", { key: "/list/", rangeEnd: "/list0", limit: PAGE_KEYS }),
  responseBytesMin: PAGE_KEYS * VALUE.length,
};
const APART = { clients: CALLERS, inFlight: 1 };

/** The loads of clients that each have a connection. */
export const CLIENT_WORKS: readonly Work[] = [{
  work: `Put, ${CALLERS} clients`,
  figure: "rate",
  run: (url, seconds) => closedLoop(url, { ...APART, seconds, request: requestOf(PUT) }),
}, {
  work: `Range of one key, ${CALLERS} clients`,
  figure: "rate",
  run: (url, seconds) => closedLoop(url, { ...APART, seconds, request: requestOf(RANGE) }),
}, {
  work: `Compare and put, ${CALLERS} clients`,
  figure: "rate",
  run: (url, seconds) =>
    callLoop({ ...APART, seconds, connect: connectTo(url, {}), calls: updates }),
}, {
  work: "Page of 500 among 100,000 keys with count, p50",
  figure: "p50Ms",
  prepare: fillList,
  run: (url, seconds) =>
    closedLoop(url, { clients: 1, inFlight: 1, seconds, request: requestOf(PAGE) }),
}];

/** Returns the loads of Kubernetes, whose calls share a connection with a client certificate. */
export function kubernetesWorks(tls: ClientTls): readonly Work[] {
  const workOf = (name: string, calls: () => Calls<GrpcCall>): Work => ({
    work: `${name}, ${CALLERS} calls on one connection`,
    figure: "rate",
    run: (url, seconds) =>
      callLoop({ clients: 1, inFlight: CALLERS, seconds, connect: connectTo(url, tls), calls }),
  });
  return [
    workOf("Put", () => anyOf([PUT])),
    workOf("Range of one key", () => anyOf([RANGE])),
    workOf("Compare and put", updates),
  ];
}

/** Measures clusters that run side by side, each load after a round that does not count. */
export async function* etcdApiRows(field: Field, works: readonly Work[]): AsyncGenerator<Row> {
  const { starts, scale: { rounds, seconds }, onStep } = field;
  await using clusters = new AsyncDisposableStack();
  const systems: System[] = [];
  for (const start of starts) systems.push(clusters.use(await start()));
  for (const { work, figure, prepare, run } of works) {
    const [figures, cores] = [new Samples(), new Samples()];
    for (let round = 0; round <= rounds; round++) {
      onStep(`${work}, round ${round} of ${rounds}`);
      for (const system of inTurn(systems, round)) {
        const { url } = await system.leader();
        if (round === 0) await prepare?.(url);
        const result = await run(url, seconds);
        if (round === 0) continue;
        figures.add(system.name, result[figure]);
        cores.add(system.name, result.generatorCores);
      }
    }
    yield figures.row({ work, unit: figure === "rate" ? "1/s" : "ms" }, cores);
  }
}

function connectTo(url: string, tls: ClientTls): () => Promise<GrpcCaller> {
  return () => GrpcCaller.connect({ url, tls });
}

/** Yields Kubernetes' update of a new key: put it if it still has the revision that the caller last saw. */
function* updates(): Calls<GrpcCall> {
  const [key, value] = [`/registry/pods/${crypto.randomUUID()}`, bytesOf(VALUE)];
  const [success, failure] = [[{ requestPut: { key, value } }], [{ requestRange: { key } }]];
  for (let modRevision = 0;;) {
    const compare = [{ target: CompareTarget.MOD, key, modRevision }];
    const bytes = yield callOf("txn", { compare, success, failure });
    const { succeeded, header } = decode(messageTypeNamed("TxnResponse"), bytes) as Decoded<
      "TxnResponse"
    >;
    if (!succeeded) throw new Error(`Cannot use a load: The update of ${key} has failed`);
    modRevision = Number(header!.revision);
  }
}

async function fillList(url: string): Promise<void> {
  await using client = new GrpcClient(url);
  for (let first = 0; first < LISTED_KEYS; first += 125) {
    const keys = Array.from({ length: 125 }, (_, at) => `/list/${keyOf(first + at)}`);
    await send(client, putAllCall(keys.map((key) => [key, VALUE])));
  }
}
