// The methods of etcd's API leave the records of a long range in the store until they are encoded.

import { assert, assertEquals } from "@std/assert";
import { ANONYMOUS, KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import { kvMethods } from "../../../server/etcd/kv.ts";
import { messageTypeNamed } from "../../../server/etcd/protocol/message_type.ts";
import type { RangeRequest } from "../../../server/etcd/protocol/messages.ts";
import { PagedList } from "../../../server/etcd/protocol/paged_list.ts";
import { EtcdStore } from "../../../server/etcd/store.ts";
import { Semaphore } from "../../../server/flow/semaphore.ts";
import { Log } from "../../core/kv/apply.ts";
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
    const values = [...kvs.read()].flat().map(({ value }) =>
      new TextDecoder().decode(value as Uint8Array)
    );
    assertEquals([values.length, new Set(values)], [2_000, new Set(["old"])]);
  }
});
