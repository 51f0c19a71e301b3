// Large responses and bursts of etcd's API: they take bounded memory, and wait instead of failing.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { jsonChunks } from "../../../../server/etcd/protocol/json.ts";
import { CHUNK_BYTES, messageTypeNamed } from "../../../../server/etcd/protocol/message_type.ts";
import type { KeyValue } from "../../../../server/etcd/protocol/messages.ts";
import { PagedList } from "../../../../server/etcd/protocol/paged_list.ts";
import { encodeInChunks } from "../../../../server/etcd/protocol/protobuf.ts";
import type { Call, EtcdService } from "../../../../server/etcd/protocol/service.ts";
import { SLOW_CLIENT_GRACE_SECONDS } from "../../../../server/flow/response_windows.ts";
import { framed, GrpcClient } from "../../../support/harness/protocols/grpc_client.ts";
import { until } from "../../../support/harness/until.ts";
import { ManualClock } from "../../../support/host.ts";
import { onEachSlice, spendBudget } from "../../../support/probes/spent_budget.ts";
import { hasNoWindows } from "../../flow/take_windows.ts";
import { ScriptedNode } from "./scripted_node.ts";
import { heavy } from "../../../support/heavy.ts";

const MIB = 2 ** 20;
const times = <Item>(length: number, itemAt: (at: number) => Item) =>
  Array.from({ length }, (_, at) => itemAt(at));

Deno.test(
  "a PagedList encodes to the same protobuf and JSON as a plain array, in pieces of bounded size",
  heavy,
  () => {
    const large = { key: "large", value: new Uint8Array(500_001).map((_, at) => at % 251) };
    const small = times(9_000, (version) => ({ key: "small", version }));
    for (const pages of [[[], small, [], [large, small[0]!], []], [[]]] as KeyValue[][][]) {
      const responseOf = (kvs: KeyValue[] | PagedList<KeyValue>) => ({
        succeeded: true,
        responses: times(2, () => ({ responseRange: { kvs, count: 1 } })),
      });
      const [paged, whole] = [responseOf(new PagedList(() => pages, 0)), responseOf(pages.flat())];
      const type = messageTypeNamed("TxnResponse");
      const pieces = [...encodeInChunks(type, paged).filter((piece) => piece !== null)];
      const texts = [...jsonChunks(type, paged)];
      assert(Buffer.concat(pieces).equals(framed("TxnResponse", whole)));
      assert(texts.join("") === [...jsonChunks(type, whole)].join(""));
      const { kvs = [] } = JSON.parse(texts.join("")).responses[1].response_range;
      assert(kvs.length === 0 || kvs.at(-2).value === large.value.toBase64());
      assert([...pieces, ...texts].every(({ length }) => length <= 2 * CHUNK_BYTES));
    }
  },
);

/** A node whose ranges have 40 pages and each take the largest window. Its budget has a clock of its own. */
function nodeWithRanges() {
  const read = { pages: 0 };
  const page = [{ key: "k", value: new Uint8Array(50_000) }];
  const kvs = new PagedList(
    () => times(40, () => page).values().map((each) => (read.pages++, each)),
    1e9,
  );
  const clock = new ManualClock();
  const range: EtcdService["range"] = () => Promise.resolve({ kvs });
  const node = new ScriptedNode({ range }, { budgetBytes: 6 * MIB, budgetClock: clock });
  return { node, clock, read };
}

/** Each begins a range and does not read it. Its result reads the rest, and fails if that is cut off. */
const STALLS = {
  gRPC: async (client: GrpcClient) => {
    const call = client.open("range").send({}).end();
    await once(call.stream, "response");
    return async () => assertMatch(await call.status(), /^0$/);
  },
  gateway: async ({ session }: GrpcClient) => {
    const stream = session.request({ ":method": "POST", ":path": "/v3/kv/range" }).end();
    await once(stream.on("error", () => {}), "response");
    return async () => assertEquals(JSON.parse(`${await buffer(stream)}`).kvs.length, 40);
  },
};

for (const [name, stall] of Object.entries(STALLS)) {
  Deno.test(`${name}: a large response holds its memory budget until sent, or until evicted for blocking other clients`, async () => {
    const { node, clock, read } = nodeWithRanges();
    await using _ = node;
    await using first = new GrpcClient(node.url);
    await using second = new GrpcClient(node.url);
    const { budget } = node.service;

    const finishFirst = await stall(first);
    assert(read.pages < 50, `${read.pages} pages were read`);
    assertEquals((await node.grpc.call("range", {})).kvs.length, 40);
    const finishSecond = await stall(second);
    const waiting = node.grpc.call("range", {});
    await until("a response to wait", () => budget.responses.isCrowded);
    await finishFirst();
    await waiting;

    const finishThird = await stall(first);
    const last = node.grpc.call("range", {});
    await until("a response to wait", () => budget.responses.isCrowded);
    clock.advance(1_000 * (SLOW_CLIENT_GRACE_SECONDS + 1));
    assertEquals((await last).kvs.length, 40);
    await assertRejects(finishSecond);
    await finishThird().catch(() => {});
    await until("all windows to be free", () => hasNoWindows(budget));
  });
}

Deno.test(
  "a burst of puts above a connection's memory budget all succeeds over gRPC and the JSON gateway",
  heavy,
  async () => {
    const put: EtcdService["put"] = ({ value }) =>
      Promise.resolve({ header: { revision: value.length } });
    // The connection may hold 6 MiB.
    await using node = new ScriptedNode({ put }, { budgetBytes: 4 * MIB });
    await node.grpc.call("put", {});
    const value = new Uint8Array(100_000);
    const calls = times(200, () => node.grpc.call("put", { value }));
    for (const { header } of await Promise.all(calls)) assertEquals(header?.revision, value.length);
    const body = JSON.stringify({ value: value.toBase64() });
    const posts = times(200, async () => {
      const stream = node.grpc.session.request({ ":method": "POST", ":path": "/v3/kv/put" });
      return JSON.parse(`${await buffer(stream.end(body))}`).header?.revision;
    });
    assertEquals(new Set(await Promise.all(posts)), new Set([`${value.length}`]));
  },
);

Deno.test("the gRPC calls of a closed connection are aborted in batches across several scheduler slices", async () => {
  const calls: Call[] = [];
  await using node = new ScriptedNode({ lock: (_, call) => new Promise(() => calls.push(call)) });
  const socket = connect(node.listener.port, "127.0.0.1");
  await using client = new GrpcClient(node.url, { createConnection: () => socket });
  times(300, () => client.open("lock").send({}).end());
  await until("all calls", () => calls.length === 300);
  const endedCount = () => calls.filter(({ signal }) => signal.aborted).length;
  const counts = new Set<number>();
  using _spent = spendBudget();
  using _slices = onEachSlice(() => counts.add(endedCount()));
  socket.destroy();
  await until("all calls to end", () => endedCount() === 300);
  assert(counts.size > 5, `${[...counts]}`);
});
