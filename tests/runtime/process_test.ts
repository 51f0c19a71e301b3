// Faults of Deno's permissions, files, workers, values and telemetry.

import { serialize } from "node:v8";
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { LINUX, needs } from "../support/needs.ts";
import { assertFault, LOOPBACK, resultOfScript } from "./fault.ts";

Deno.test("--allow-read cannot grant a path that contains a comma", async () => {
  const script =
    `console.log(JSON.stringify(Deno.permissions.querySync({ name: "read", path: "a,b" }).state));`;
  const state = await resultOfScript(script, { flags: ["--allow-read=a,b"] });
  assertFault(state !== "granted", { "cli/program.ts": "nearestPathWithoutComma can go" });
});

Deno.test("Deno.permissions.revokeSync cannot revoke one kind of --allow-sys and keep the others", async () => {
  const states = await resultOfScript(
    `Deno.permissions.revokeSync({ name: "sys", kind: "hostname" });
    const stateOf = (kind) => Deno.permissions.querySync({ name: "sys", kind }).state;
    console.log(JSON.stringify(["hostname", "statfs"].map(stateOf)));`,
    { flags: ["--allow-sys"] },
  ) as string[];
  assertFault(states[0] === states[1], {
    "cli/system.ts": "giveUpPermissions can keep statfs and the node's own files alone",
  });
});

Deno.test(
  "[system] --allow-read is not enough to read /proc/self/limits",
  needs(LINUX),
  async () => {
    const script = `try {
    Deno.readTextFileSync("/proc/self/limits");
    console.log('"read"');
  } catch (error) {
    console.log(JSON.stringify(error.name));
  }`;
    assertEquals(await resultOfScript(script, { flags: ["--allow-all"] }), "read");
    assertFault(await resultOfScript(script, { flags: ["--allow-read"] }) !== "read", {
      "server/host/system_resources.ts":
        "freeDescriptors can read the limit instead of opening files",
    });
  },
);

Deno.test(
  "[system] the 'file too large' error of Deno.writeFile lacks the code EFBIG",
  needs(LINUX),
  async () => {
    const { code, message } = await resultOfScript(
      `await Deno.writeFile("large", new Uint8Array(2 ** 21)).catch(({ code, message }) =>
      console.log(JSON.stringify({ code, message }))
    );`,
      { flags: ["--allow-write=."], limits: "trap '' XFSZ; ulimit -f 1024" },
    ) as { code?: string; message: string };
    assertMatch(message, /too large/);
    assertFault(code !== "EFBIG", {
      "storage/vfs/deno_vfs.ts":
        "NO_SPACE_ERRNOS_BY_OS can go, if a full quota has the code EDQUOT too",
    });
  },
);

Deno.test(
  "[system] adding a SIGTERM listener stops child processes from inheriting an ignored SIGHUP",
  needs(LINUX),
  async () => {
    const signal = await resultOfScript(
      `Deno.addSignalListener("SIGTERM", () => {});
    const { signal } = await new Deno.Command("sh", { args: ["-c", "kill -HUP $$"] }).output();
    console.log(JSON.stringify(signal));`,
      { flags: ["--allow-run"], limits: "trap '' HUP" },
    );
    assertFault(signal === "SIGHUP", { "cli/system.ts": "an ignored SIGHUP needs no listener" });
  },
);

Deno.test("a worker does not run the modules of --preload", async () => {
  using files = new TemporaryDirectory();
  const preloaded = await resultOfScript(
    `const worker = new Worker("data:text/javascript,postMessage(!!self.isPreloaded)", { type: "module" });
    worker.onmessage = ({ data }) => {
      console.log(JSON.stringify({ main: self.isPreloaded, worker: data }));
      worker.terminate();
    };`,
    { flags: ["--preload", files.write("preload.js", "self.isPreloaded = true;")] },
  ) as { main: boolean; worker: boolean };
  assertEquals(preloaded.main, true);
  assertFault(!preloaded.worker, {
    "client/denokv/preload.ts":
      "a worker need not import the module, and the manual need not say so",
  });
});

Deno.test("node:v8 serializes a Blob and a CryptoKey as an empty object", async () => {
  const key = await crypto.subtle.generateKey({ name: "HMAC", hash: "SHA-256" }, true, ["sign"]);
  const isLost = (value: object) => serialize(value).equals(serialize({}));
  assertFault(isLost(new Blob(["text"])) && isLost(key), {
    "client/denokv/serializer.ts": "node:v8 may take the place of Deno's internal serializer",
  });
});

Deno.test("the error of JSON.parse quotes the input, and has no position", () => {
  const { message } = assertThrows(() => JSON.parse('{"a":secret}'), SyntaxError);
  assertFault(message.includes("secret") && !/\d/.test(message), {
    "cli/parse/json_check.ts": "one reason less for the package jsonc-parser",
  });
});

Deno.test("an exported span lacks the trace state of its parent", async () => {
  let exported = "";
  await using collector = Deno.serve({ ...LOOPBACK, onListen() {} }, async (request) => {
    exported += await request.text();
    return Response.json({});
  });
  await resultOfScript(
    `const { trace } = globalThis[Symbol.for("opentelemetry.js.api.1")];
    const traceState = { serialize: () => "vendor=state" };
    const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1, traceState };
    const context = { getValue: () => ({ spanContext: () => parent }) };
    trace.getTracer("test").startSpan("child", {}, context).end();
    console.log("null");`,
    {
      env: {
        OTEL_DENO: "true",
        OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${collector.addr.port}`,
        NO_PROXY: "127.0.0.1",
      },
    },
  );
  assertMatch(exported, /"parentSpanId": ?"2{16}"/);
  assertFault(!exported.includes("vendor=state"), {
    "server/monitor/route_monitor.ts": "the span needs no attribute w3c.tracestate of ours",
  });
});
