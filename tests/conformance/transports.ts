// All the ways in which a request reaches the store.

import {
  DENO_KV_HTTP,
  DENO_KV_IN_PROCESS,
  DENO_KV_MEMBER,
  DENO_KV_WEBSOCKET,
} from "./adapters/deno_kv.ts";
import { ETCD_GATEWAY, ETCD_GRPC } from "./adapters/etcd.ts";
import {
  NATIVE_HTTP,
  NATIVE_IN_PROCESS,
  NATIVE_MEMBER,
  NATIVE_WEBSOCKET,
} from "./adapters/native.ts";
import type { Transport } from "./transport.ts";

export const TRANSPORTS: readonly Transport[] = [
  NATIVE_HTTP,
  NATIVE_WEBSOCKET,
  NATIVE_IN_PROCESS,
  NATIVE_MEMBER,
  DENO_KV_HTTP,
  DENO_KV_WEBSOCKET,
  DENO_KV_IN_PROCESS,
  DENO_KV_MEMBER,
  ETCD_GRPC,
  ETCD_GATEWAY,
];
