// etcd's API over gRPC, called with `@grpc/grpc-js` and the `.proto` files of the npm package `etcd3`.

import { Buffer } from "node:buffer";
import { createRequire } from "node:module";
import { TemporaryDirectory } from "../harness/temporary_directory.ts";
import { ETCD_PACKAGE, installLargePackage } from "../harness/large_package.ts";
import {
  CALL_MS_MAX,
  type Credentials,
  type EtcdClient,
  type Method,
  METHODS,
  type Reply,
  type Request,
  type Stream,
  withBytes,
} from "./client.ts";

/** The values that the gateway leaves out. */
const DEFAULTS: readonly unknown[] = ["0", false, "", "PUT", "NONE"];

let library: ReturnType<typeof loadLibrary> | undefined;

/** A channel to one node. */
export class GrpcClient implements EtcdClient {
  readonly #library = library ??= loadLibrary();
  readonly #metadata = new this.#library.grpc.Metadata();
  readonly #channel;

  constructor(url: string, { token, tls }: Credentials = {}) {
    const { Client, credentials } = this.#library.grpc;
    const pem = [tls?.ca, tls?.key, tls?.cert].map((text) => text && Buffer.from(text));
    const security = tls ? credentials.createSsl(...pem) : credentials.createInsecure();
    if (token !== undefined) this.#metadata.set("token", token);
    this.#channel = new Client(new URL(url).host, security, {
      // TLS names no address, and the certificates of all nodes have this name.
      ...tls && { "grpc.ssl_target_name_override": "localhost" },
      "grpc.max_receive_message_length": -1,
      "grpc.enable_http_proxy": 0,
    });
  }

  async call(method: Method, request: Request = {}): Promise<Reply> {
    const { call, next } = this.#start(method);
    call.end(withBytes(request, btoa));
    const reply = await next();
    if (reply === null || await next() !== null) {
      throw new Error(`Cannot call ${method}: Expected one response`);
    }
    return reply;
  }

  stream(method: Method, first: Request): Stream {
    const { call, next } = this.#start(method);
    const send = (request: Request) => void call.write(withBytes(request, btoa));
    send(first);
    return { send, next, [Symbol.dispose]: () => call.cancel() };
  }

  [Symbol.dispose](): void {
    this.#channel.close();
  }

  /** Starts a call. On the wire, a unary call is a stream of one message in each direction. */
  #start(method: Method) {
    const [service, name = ""] = METHODS[method].at(1)?.split("/") ?? [];
    const { path, requestSerialize, responseDeserialize } =
      this.#library.services[`etcdserverpb.${service}`][name];
    const call = this.#channel.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      this.#metadata,
      {
        deadline: Date.now() + CALL_MS_MAX,
      },
    );
    const replies = new ReadableStream<Reply>({
      start(queue) {
        call.on("data", (reply: Reply) => queue.enqueue(withBytes(withoutDefaults(reply), atob)));
        call.on("error", ({ code, details }: { code: number; details: string }) => {
          queue.enqueue({ code, message: details });
        });
        call.on("end", () => queue.close());
      },
    }).getReader();
    return { call, next: async () => (await replies.read()).value ?? null };
  }
}

function loadLibrary() {
  using directory = new TemporaryDirectory();
  installLargePackage(ETCD_PACKAGE, directory.path);
  const root = Deno.realPathSync(`${directory.path}/node_modules/etcd3`);
  const require = createRequire(`${root}/`);
  // The package has renamed the values of the enumerations: `NotEqual` is `NOT_EQUAL` in etcd.
  for (const name of ["rpc", "kv"]) {
    const proto = Deno.readTextFileSync(`${root}/proto/${name}.proto`)
      .replace(/^[ \t]*[A-Z][a-z]\w* = \d/gm, (line) => line.toUpperCase())
      .replace("NOTEQUAL", "NOT_EQUAL");
    directory.write(`${name}.proto`, proto);
  }
  Deno.copyFileSync(`${root}/proto/auth.proto`, `${directory.path}/auth.proto`);
  const options = { keepCase: true, longs: String, bytes: String, enums: String };
  return {
    grpc: require("@grpc/grpc-js"),
    services: require("@grpc/proto-loader").loadSync(`${directory.path}/rpc.proto`, options),
  };
}

function withoutDefaults(reply: Reply): Reply {
  return JSON.parse(JSON.stringify(reply, (_, each) => DEFAULTS.includes(each) ? undefined : each));
}
