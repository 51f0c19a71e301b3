// The program runs in a process of its own, where Deno KV would take the WebSocket without a tracer.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { Program } from "../../support/harness/program.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "with OTEL_DENO, reads and writes appear in the trace of their handler",
  heavy,
  async () => {
    const spans: { readonly traceId: string }[] = [];
    const address = { hostname: "127.0.0.1", port: 0, onListen() {} };
    await using collector = Deno.serve(address, async (request) => {
      for (const { scopeSpans } of (await request.json()).resourceSpans ?? []) {
        for (const scope of scopeSpans) spans.push(...scope.spans);
      }
      return Response.json({});
    });
    await using store = await RaftKV.open({
      directory: ":memory:",
      listen: "127.0.0.1:0",
      timeoutMs: 600_000,
    });
    const script = `import "@raftkv/denokv/preload";
    const tracer = Deno.telemetry.tracerProvider.getTracer("app");
    await Promise.all([1, 2].map((key) => tracer.startActiveSpan("handler", async (span) => {
      const kv = await Deno.openKv();
      await kv.set([key], 1);
      await kv.get([key]);
      span.end();
      console.log(span.spanContext().traceId);
    })));`;
    const args = ["eval", "--quiet", "--config", `${CHECKOUT}deno.json`, script];
    await using program = new Program(Deno.execPath(), args, {
      env: {
        RAFTKV_ENDPOINTS: store.node.url,
        OTEL_DENO: "true",
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${collector.addr.port}`,
        OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
        NO_PROXY: "127.0.0.1",
      },
    });
    assertEquals((await program.ended).code, 0, program.stderr);
    const calls = program.stdout.trim().split("\n").map((id) => {
      const trace = JSON.stringify(spans.filter(({ traceId }) => traceId === id));
      return new Set(trace.match(/atomic_write|snapshot_read/g));
    });
    const both = new Set(["atomic_write", "snapshot_read"]);
    assertEquals(calls, [both, both]);
  },
);
