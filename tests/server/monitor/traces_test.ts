import { assertEquals, assertNotMatch, assertObjectMatch } from "@std/assert";
import { constants } from "node:http2";
import { SpanStatusCode } from "@opentelemetry/api";
import { nodeCommandLine } from "../../../cli/program.ts";
import { Program } from "../../support/harness/program.ts";
import { MAIN } from "../../support/harness/processes/served_node.ts";
import { GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { until } from "../../support/harness/until.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { put } from "./scrape.ts";
import { heavy } from "../../support/heavy.ts";

type Span = {
  readonly name: string;
  readonly status: { readonly code?: number };
  readonly attributes: readonly { readonly key: string; readonly value: object }[];
};

Deno.test(
  "a request's OpenTelemetry span is exported as a child of the client's traceparent",
  heavy,
  async () => {
    await using traced = await startTracedNode();
    const { url, spans } = traced;

    const [traceId, parentSpanId] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"];
    // The client does not record this trace, so the node exports no span of it.
    await put({ url }, { traceparent: `00-${"1".repeat(32)}-${parentSpanId}-00` });
    const revision = await put({ url }, {
      "traceparent": `00-${traceId}-${parentSpanId}-01`,
      "tracestate": "shop=7",
      "x-request-id": "order-7",
      "authorization": "Bearer private-token",
    });
    await put({ url }, { traceparent: "malformed" });
    await until("two spans", () => spans.length === 2);

    assertObjectMatch(spans[0]!, { name: "PUT /v1/kv/{key}", traceId, parentSpanId });
    assertEquals(attributesOf(spans[0]!), {
      "http.request.method": "PUT",
      "http.route": "/v1/kv/{key}",
      "http.response.status_code": 200,
      "url.scheme": "http",
      "w3c.tracestate": "shop=7",
      "client.address": "127.0.0.1",
      "raftkv.request_id": "order-7",
      "raftkv.revision": revision,
    });
    assertObjectMatch(spans[1]!, { parentSpanId: "" });
    assertNotMatch(JSON.stringify(spans), /private/);
  },
);

Deno.test(
  "the span of a gRPC call follows the conventions for RPC, and lasts until the call ends",
  heavy,
  async () => {
    await using traced = await startTracedNode();
    const { url, spans } = traced;
    await using grpc = new GrpcClient(url);
    const outcomeOf = async (name: string) => {
      const span = await until(`the span ${name}`, () => spans.find((span) => span.name === name));
      const { "rpc.response.status_code": code, "error.type": type } = attributesOf(span);
      return [code, type, span.status.code === SpanStatusCode.ERROR];
    };

    const watch = grpc.open("watch").send({ createRequest: { key: "other" } });
    await watch.next();
    const { header } = await grpc.call("put", { key: "private", value: "private" }, {
      "x-request-id": "order-7",
      ":authority": "localhost:80",
    });
    await until("the span of the put", () => spans.some(({ name }) => name.endsWith("/Put")));
    assertEquals(spans.map(({ name }) => name), ["etcdserverpb.KV/Put"]);
    assertEquals(attributesOf(spans[0]!), {
      "rpc.system.name": "grpc",
      "rpc.method": "etcdserverpb.KV/Put",
      "rpc.response.status_code": "OK",
      "server.address": "localhost",
      "server.port": 80,
      "http.request.method": "POST",
      "http.route": "/etcdserverpb.KV/Put",
      "http.response.status_code": 200,
      "url.scheme": "http",
      "client.address": "127.0.0.1",
      "raftkv.request_id": "order-7",
      "raftkv.revision": header?.revision,
    });
    watch.stream.close(constants.NGHTTP2_CANCEL);
    assertEquals(await outcomeOf("etcdserverpb.Watch/Watch"), ["CANCELLED", undefined, false]);

    // A fault of the client is no error of the server.
    await grpc.open("range").send({}).end().status();
    assertEquals(await outcomeOf("etcdserverpb.KV/Range"), ["INVALID_ARGUMENT", undefined, false]);
    await grpc.open("lock").send({ name: "job", lease: 7 }).end().status();
    assertEquals(await outcomeOf("v3lockpb.Lock/Lock"), ["UNKNOWN", "UNKNOWN", true]);
    await grpc.open("leaseKeepAlive").end().status();
    assertEquals(await outcomeOf("etcdserverpb.Lease/LeaseKeepAlive"), ["OK", undefined, false]);
    assertNotMatch(JSON.stringify(spans), /private/);
  },
);

function attributesOf({ attributes }: Span): Record<string, unknown> {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, Object.values(value)[0]]));
}

/** Starts a node, and a collector of the spans that it exports. */
async function startTracedNode() {
  await using stack = new AsyncDisposableStack();
  const spans: Span[] = [];
  const address = { hostname: "127.0.0.1", port: 0, onListen() {} };
  const collector = Deno.serve(address, async (request) => {
    for (const { scopeSpans } of (await request.json()).resourceSpans ?? []) {
      for (const scope of scopeSpans) {
        if (scope.scope.name === "raftkv") spans.push(...scope.spans);
      }
    }
    return Response.json({});
  });
  stack.use(collector);
  const directory = stack.use(new TemporaryDirectory());
  const { executable, args } = nodeCommandLine(MAIN, {
    dataDir: directory.path,
    args: ["serve", "--supervised", "--listen", "127.0.0.1:0", "--data", directory.path],
  });
  const node = new Program(executable, args, {
    env: {
      OTEL_DENO: "true",
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${collector.addr.port}`,
      OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
      OTEL_BSP_SCHEDULE_DELAY: "20",
    },
  });
  stack.use(node);
  const url = await until("the node to start", () => /started on (\S+)/.exec(node.stdout)?.[1]);

  return Object.assign(stack.move(), { url, spans });
}
