// The loads of etcd's API: each case of each method over gRPC and the gateway, and malformed requests.

import { Buffer } from "node:buffer";
import { jsonChunks } from "../../server/etcd/protocol/json.ts";
import { type Message, messageTypeNamed } from "../../server/etcd/protocol/message_type.ts";
import { type Method, METHODS } from "../../server/etcd/protocol/methods.ts";
import { encodeInChunks } from "../../server/etcd/protocol/protobuf.ts";
import { MESSAGE_PREFIX_BYTES } from "../../server/listener/grpc.ts";
import { ETCD_CASES, type EtcdCase } from "./etcd_cases.ts";
import { gatewaySender, grpcSender } from "./etcd_senders.ts";
import type { Load, Sender } from "./senders.ts";
import { type Store, times } from "./store.ts";

/**
 * Returns the loads of all methods in the node's table.
 *
 * @throws {RangeError} if a method has no case
 */
export function etcdLoads(
  cases: Readonly<Record<string, readonly EtcdCase[]>> = ETCD_CASES,
): Load[] {
  return Object.entries<Method>(METHODS).flatMap(([name, method]) => {
    const own = cases[name] ?? [];
    if (own.length === 0) {
      throw new RangeError(`Cannot measure etcd's method "${name}": It has no case`);
    }
    const legal = own.flatMap((each) => legalLoads(`etcd ${name}`, method, each));
    return [...legal, malformedLoad(`etcd ${name}, malformed`, method)];
  });
}

function legalLoads(methodName: string, method: Method, legal: EtcdCase): Load[] {
  const { name, onceBy, isAtomic, failure, copies, responses, meanwhile } = legal;
  const type = messageTypeNamed(method.request);
  const loadOf = (over: string, senderOf: (requests: Message[], store: Store) => Sender): Load => ({
    name: [methodName, name ?? [], over].flat().join(", "),
    expected: new RegExp(failure === undefined ? "^ok$" : `^ok$|${failure}`),
    isOnce: onceBy !== undefined,
    clients: onceBy,
    isAtomic,
    prepare: async (store) => [senderOf([await legal.request(store)].flat() as Message[], store)],
  });
  const grpc = loadOf("gRPC", (requests, store) => {
    const pieces = requests.flatMap((request) => [...encodeInChunks(type, request)]);
    const body = Buffer.concat(pieces.filter((piece) => piece !== null));
    let begun = 0;
    const onBegun = () => ++begun === onceBy && meanwhile?.(store);
    return grpcSender(method, body, { copies, responses, onBegun });
  });
  if (method.gatewayPaths.length === 0 || responses !== undefined) return [grpc];
  const gateway = loadOf("gateway", (requests) => {
    const pieces = requests.flatMap((request) => [...jsonChunks(type, request)]);
    return gatewaySender(method, Buffer.from(pieces.join("")));
  });
  return [grpc, gateway];
}

/** Sends as many unknown fields as a request holds, and then a broken one. */
function malformedLoad(name: string, method: Method): Load {
  const prepare = () => {
    // Field 15 is an integer that no request has. The last one lacks its value.
    const message = Buffer.alloc(MESSAGE_PREFIX_BYTES + 1_500_001, 15 << 3);
    message.writeUInt8(0, 0);
    message.writeUInt32BE(message.length - MESSAGE_PREFIX_BYTES, 1);
    const json = Buffer.from(`{"unknown":[${times(700_000, () => 1)}],x}`);
    // The clients of a stream also wait for the failure.
    const unary = { ...method, kind: "unary" } as const;
    const gateway = method.gatewayPaths.length === 0 ? [] : [gatewaySender(unary, json)];
    return [grpcSender(unary, message), ...gateway];
  };
  return { name, expected: /unmarshalling|JSON|too many operations/, isOnce: true, prepare };
}
