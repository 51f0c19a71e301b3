import { assertEquals } from "@std/assert";
import { messageTypeNamed } from "../../../../server/etcd/protocol/message_type.ts";
import { PagedList } from "../../../../server/etcd/protocol/paged_list.ts";
import {
  isQuickToEncode,
  responseMemoryRequest,
} from "../../../../server/etcd/protocol/response_window.ts";
import { FakeService } from "../../fake_service.ts";

const records = (length: number, valueBytes: number) =>
  Array.from({ length }, () => ({ key: "a", value: new Uint8Array(valueBytes) }));

Deno.test("isQuickToEncode is true only for a response with few records that fits one response window", () => {
  const service = new FakeService();
  const read = { service, call: {} } as unknown as Parameters<typeof responseMemoryRequest>[2];
  const isQuick = (kvs: unknown) =>
    isQuickToEncode(responseMemoryRequest(messageTypeNamed("RangeResponse"), { kvs }, read));
  assertEquals(isQuick(records(1, 100_000)), true);
  assertEquals(isQuick(records(2, 100_000)), false);
  assertEquals(isQuick(records(1_000, 100)), false);
  assertEquals(isQuick(new PagedList(() => [records(1, 1)], 1)), false);
});
