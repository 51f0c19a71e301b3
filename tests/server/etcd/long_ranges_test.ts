// The methods of etcd's API leave the records of a long range in the store until they are encoded.

import { assert, assertEquals } from "@std/assert";
import { ANONYMOUS, KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import { kvMethods } from "../../../server/etcd/kv.ts";
import { messageTypeNamed } from "../../../server/etcd/protocol/message_type.ts";
import type { RangeRequest, RangeResponse } from "../../../server/etcd/protocol/messages.ts";
import { PagedList } from "../../../server/etcd/protocol/paged_list.ts";
import { decode, encodeInChunks } from "../../../server/etcd/protocol/protobuf.ts";
import { EtcdStore } from "../../../server/etcd/store.ts";
import { Semaphore } from "../../../server/flow/semaphore.ts";
import { joined, Log } from "../../core/kv/apply.ts";
import { put, txn } from "../../core/kv/etcd_commands.ts";
import { FakeService } from "../fake_service.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);
const CALL = {
  caller: ANONYMOUS,
  timeoutMs: null,
  requiresLeader: false,
  signal: new AbortController().signal,
};

Deno.test("a large Range result, alone or in a Txn, is a lazy PagedList unaffected by later writes and compaction", async () => {
  const [machine, log] = [new KvStateMachine(), new Log()];
  log.apply(machine, { kind: "set_version", version: STATE_VERSIONS.etcd });
  const putAll = (value: string) => {
    for (let batch = 0; batch < 20; batch++) {
      const puts = Array.from({ length: 100 }, (_, at) => put(`k/${batch}/${at}`, value));
      log.apply(machine, txn(...puts));
    }
  };
  putAll("old");
  const store = new EtcdStore({
    service: new FakeService(),
    machine,
    largeReads: new Semaphore(1),
  });
  const methods = kvMethods(store, { txnOpsMax: 128 });
  const defaults = messageTypeNamed("RangeRequest").defaults as RangeRequest;
  const requestRange = { ...defaults, key: bytesOf("k/"), rangeEnd: bytesOf("k0") };
  const alone = await methods.range(requestRange, CALL);
  const request = { compare: [], success: [{ requestRange }], failure: [] };
  const { responses } = await methods.txn(request, CALL);
  putAll("new");
  log.apply(machine, { kind: "etcd_compact", revision: machine.revision });
  for (const kvs of [alone.kvs, responses![0]!.responseRange!.kvs]) {
    assert(kvs instanceof PagedList);
    const values = Array.from(
      kvs.read("transient"),
      (page) => page.map(({ value }) => new TextDecoder().decode(value as Uint8Array)),
    ).flat();
    assertEquals([values.length, new Set(values)], [2_000, new Set(["old"])]);
  }
});

Deno.test("the chunks of a long range stay valid after its pages are freed, whatever the size of a value", async () => {
  const [machine, log] = [new KvStateMachine(), new Log()];
  log.apply(machine, { kind: "set_version", version: STATE_VERSIONS.etcd });
  const values = [0, 2_500, 70_000, 131_000, 200_000, 70_000, 1].map((size, at) =>
    `${at}`.repeat(size)
  );
  for (const [at, value] of values.entries()) log.apply(machine, txn(put(`k/${at}`, value)));
  const store = new EtcdStore({
    service: new FakeService(),
    machine,
    largeReads: new Semaphore(1),
  });
  const defaults = messageTypeNamed("RangeRequest").defaults as RangeRequest;
  const request = { ...defaults, key: bytesOf("k/"), rangeEnd: bytesOf("k0") };
  const response = await kvMethods(store, { txnOpsMax: 128 }).range(request, CALL);
  assert(response.kvs instanceof PagedList);
  const type = messageTypeNamed("RangeResponse");
  const bytes = joined([...encodeInChunks(type, response)].filter((chunk) => chunk !== null));
  assertEquals(new DataView(bytes.buffer, bytes.byteOffset).getUint32(1), bytes.length - 5);
  const { kvs } = decode(type, bytes.subarray(5)) as Required<RangeResponse>;
  assertEquals(
    (kvs as { value: Uint8Array }[]).map(({ value }) => new TextDecoder().decode(value)),
    values,
  );
});
