/**
 * The gRPC codecs, for the simulator's clients. `mod.ts` leaves them out, since loading them would
 * delay the start of every program.
 *
 * @module
 */

import { loadGrpc } from "./etcd/protocol/load_grpc.ts";

export {
  decode as decodeProtobuf,
  maybeEncodeSmallGrpcMessage as encodeProtobuf,
} from "./etcd/protocol/protobuf.ts";
export { messageTypeNamed as protobufTypeOf } from "./etcd/protocol/message_type.ts";
export { METHODS as ETCD_METHODS } from "./etcd/protocol/methods.ts";
export { HpackDecoder } from "./listener/http2/hpack.ts";

// Load gRPC now. Otherwise its first call in a simulation would wait for an import, in real time.
await loadGrpc();
