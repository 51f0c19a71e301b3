// The Protocol Buffers and the JSON of etcd's messages.

import { splitConcatenatedJson } from "@raftkv/core/api/json-scanner";
import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import * as fc from "fast-check";
import { jsonChunks, parseMessageFromJsonText } from "../../../../server/etcd/protocol/json.ts";
import {
  type Field,
  type Message,
  type MessageType,
  messageTypeNamed,
  toNumberIfSafe,
} from "../../../../server/etcd/protocol/message_type.ts";
import { decode, encodeInChunks } from "../../../../server/etcd/protocol/protobuf.ts";
import { type MessageName, MESSAGES } from "../../../../server/etcd/protocol/schema.ts";
import { GrpcError } from "../../../../server/etcd/protocol/status.ts";
import { systemHost } from "../../../../server/host/system_host.ts";
import { framed } from "../../../support/harness/protocols/grpc_client.ts";

const parsed = (type: MessageType, text: string) =>
  parseMessageFromJsonText(type, text, systemHost.scheduler);

const hex = Uint8Array.fromHex;
const TXN = messageTypeNamed("TxnRequest");

/** Messages in the form that decoding gives. */
function anyMessage(type: MessageType, depth = 0): fc.Arbitrary<Message> {
  const entry = (field: Field) => {
    if (field.kind === "message" && depth > 3) return fc.constant({});
    const value = anyValue(field, depth);
    return (field.isList ? fc.array(value, { maxLength: 3 }) : value).map((each) => ({
      [field.name]: each,
    }));
  };
  const members = type.fields.filter(({ isInOneof }) => isInOneof).map(entry);
  const others = type.fields.filter(({ isInOneof }) => !isInOneof).map(entry);
  return fc.tuple(fc.oneof(fc.constant({}), ...members), ...others)
    .map((parts) => Object.assign({ ...type.defaults }, ...parts));
}

function anyValue({ kind, type }: Field, depth: number): fc.Arbitrary<unknown> {
  const nearPower = fc.tuple(fc.bigInt(0n, 64n), fc.bigInt(-1n, 1n)).map(([bits, more]) =>
    2n ** bits + more
  );
  switch (kind) {
    case "message":
      return anyMessage(type!, depth + 1);
    case "bytes":
      return fc.uint8Array({ maxLength: 150, size: "max" });
    case "string":
      return fc.string({ unit: "binary" });
    case "bool":
      return fc.boolean();
    case "enum":
      return fc.integer({ min: -1, max: 6 });
    case "int64":
      return nearPower.chain((n) => fc.constantFrom(n, -n)).map((n) =>
        toNumberIfSafe(BigInt.asIntN(64, n))
      );
    case "uint64":
      return nearPower.map((n) => toNumberIfSafe(BigInt.asUintN(64, n)));
  }
}

async function assertSurvives(name: MessageName, message: Message): Promise<void> {
  const type = messageTypeNamed(name);
  const bytes = new Uint8Array(framed(name, message));
  assertEquals(new DataView(bytes.buffer).getUint32(1), bytes.length - 5);
  assertEquals(decode(type, bytes.subarray(5)), message);
  assertEquals(await parsed(type, [...jsonChunks(type, message)].join("")), message);
}

Deno.test("every etcd message round-trips through protobuf and JSON, with exact 64-bit integers", async () => {
  for (const name of Object.keys(MESSAGES) as MessageName[]) {
    const survives = (message: Message) => assertSurvives(name, message);
    await fc.assert(fc.property(anyMessage(messageTypeNamed(name)), survives), { numRuns: 5 });
  }
});

Deno.test("protobuf encoding and decoding match known bytes, including packed, unknown and oneof fields", () => {
  const bytes = framed("WatchResponse", {
    header: { clusterId: 2n ** 64n - 1n },
    watchId: -1,
    created: false,
    events: [{ type: 1, kv: { key: "\xffa", modRevision: 300 } }],
  });
  const fields = [
    "0a0b08ffffffffffffffffff01",
    "10ffffffffffffffffff01",
    "5a0b080112070a02ff6118ac02",
  ];
  assertEquals(bytes.toHex(), `0000000025${fields.join("")}`);
  // Filters packed and not, and an unknown field of each wire type.
  const create = hex("2a0200012801" + "7801" + "790000000000000000" + "7a0100" + "7d00000000");
  assertEquals(decode(messageTypeNamed("WatchCreateRequest"), create).filters, [0, 1, 1]);
  // The last member of a oneof counts, also if it is zero.
  const { version, lease } = decode(messageTypeNamed("Compare"), hex("20054000"));
  assertEquals([version, lease], [undefined, 0]);
});

Deno.test("a large response is encoded in small pieces, also inside a transaction", async () => {
  const kvs = Array.from({ length: 90 }, (_, at) => ({
    ...messageTypeNamed("KeyValue").defaults,
    value: new Uint8Array(at === 50 ? 70_000 : 3_000).fill(at),
  }));
  const range = { responseRange: { kvs, more: true, count: 7 } };
  const message = {
    succeeded: true,
    responses: [{ responseTxn: { succeeded: false, responses: [range] } }, { responsePut: {} }],
  };
  await assertSurvives("TxnResponse", message);
  const type = messageTypeNamed("TxnResponse");
  for (const piece of [...encodeInChunks(type, message), ...jsonChunks(type, message)]) {
    assert((piece?.length ?? 0) < 170_000);
  }
});

Deno.test("decoding arbitrary bytes either succeeds or throws a GrpcError with code INTERNAL", async () => {
  const valid = framed("TxnRequest", {
    compare: [{ key: "a", modRevision: 7 }],
    success: [{ requestTxn: { failure: [{ requestPut: { key: "a", value: "b", lease: -1 } }] } }],
  }).subarray(5);
  const damaged = fc.tuple(fc.nat(valid.length - 1), fc.nat(255), fc.nat(valid.length)).map((
    [at, byte, end],
  ) => valid.with(at, byte).subarray(0, end));
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array(), damaged), (bytes) => {
      try {
        decode(TXN, bytes);
      } catch (error) {
        assert(error instanceof GrpcError && error.code === 13);
      }
    }),
    { numRuns: 1_000 },
  );
  for (const malformed of ["0a", "0a05", "0801", "00", "0f", "0a021a05" + "7a03000000"]) {
    assertThrows(() => decode(TXN, hex(malformed)), GrpcError, "error unmarshalling");
  }
});

Deno.test("decode rejects requests with too deep nesting or too many items", () => {
  const nested = (levels: number): Message =>
    levels === 0 ? {} : { success: [{ requestTxn: nested(levels - 1) }] };
  decode(TXN, framed("TxnRequest", nested(128)).subarray(5));
  const tooMany = [
    [TXN, framed("TxnRequest", nested(131)).subarray(5)],
    [TXN, hex("0a00".repeat(32_769))],
    [messageTypeNamed("WatchCreateRequest"), hex("2a818002" + "00".repeat(32_769))],
  ] as const;
  for (const [type, bytes] of tooMany) {
    assertThrows(() => decode(type, bytes), GrpcError, "too many operations");
  }
});

Deno.test("parseJson accepts both protobuf JSON forms of names, enums, integers and base64, and rejects invalid values", async () => {
  const range = messageTypeNamed("RangeRequest");
  assertEquals(
    await parsed(
      range,
      '{"range_end":"/w==","sort_order":"DESCEND","limit":"9007199254740993"}',
    ),
    await parsed(
      range,
      '{"rangeEnd":"_w","sortOrder":2,"limit":9007199254740993,"key":null,"x":1}',
    ),
  );
  assertEquals(await parsed(range, " "), range.defaults);
  const invalid = [
    ...["[]", "null", '{"key":1}', '{"key":"a"}', '{"key":"a*b="}', '{"keys_only":"true"}'],
    ...['{"limit":1.5}', '{"limit":[1]}', '{"limit":"9223372036854775808"}', '{"sort_order":"UP"}'],
  ];
  for (const text of invalid) await assertRejects(() => parsed(range, text), GrpcError);
  for (
    const text of ['{"compare":{}}', '{"compare":[null]}', '{"compare":[{"version":1,"lease":1}]}']
  ) {
    await assertRejects(() => parsed(TXN, text), GrpcError);
  }
  assertEquals([...splitConcatenatedJson('{"a":"}\\""} {"b":{}}\n{')], [
    { json: '{"a":"}\\""}', at: 0 },
    { json: '{"b":{}}', at: 12 },
    { json: "{", at: 21 },
  ]);
});
