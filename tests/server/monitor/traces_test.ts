import { assertEquals, assertNotMatch, assertObjectMatch } from "@std/assert";
import { nodeInvocation } from "../../../cli/program.ts";
import { Program } from "../../support/harness/program.ts";
import { MAIN } from "../../support/harness/processes/served_node.ts";
import { until } from "../../support/harness/until.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { put } from "./scrape.ts";
import { heavy } from "../../support/heavy.ts";

type Span = {
  readonly attributes: readonly { readonly key: string; readonly value: object }[];
};

Deno.test(
  "a request's OpenTelemetry span is exported as a child of the client's traceparent",
  heavy,
  async () => {
    const spans: Span[] = [];
    const address = { hostname: "127.0.0.1", port: 0, onListen() {} };
    await using collector = Deno.serve(address, async (request) => {
      for (const { scopeSpans } of (await request.json()).resourceSpans ?? []) {
        for (const scope of scopeSpans) {
          if (scope.scope.name === "raftkv") spans.push(...scope.spans);
        }
      }
      return Response.json({});
    });
    using directory = new TemporaryDirectory();
    const { executable, args } = nodeInvocation(MAIN, {
      dataDir: directory.path,
      args: ["serve", "--supervised", "--listen", "127.0.0.1:0", "--data", directory.path],
    });
    await using node = new Program(executable, args, {
      env: {
        OTEL_DENO: "true",
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${collector.addr.port}`,
        OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
        OTEL_BSP_SCHEDULE_DELAY: "20",
      },
    });
    const url = await until("the node to start", () => /started on (\S+)/.exec(node.stdout)?.[1]);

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
    const attributes = spans[0]!.attributes.map(({ key, value }) => [key, Object.values(value)[0]]);
    assertEquals(Object.fromEntries(attributes), {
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
