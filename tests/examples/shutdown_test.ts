// An app that mounts the API drains its requests on SIGTERM, and an open watch does not hold it.

import { assertEquals } from "@std/assert";
import { CHECKOUT, read } from "../support/harness/checkout.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { LINUX, needs } from "../support/needs.ts";
import { guideBlock, printed } from "./guestbook_hosts.ts";
import { beginRequest, isRefusing } from "./slow_request.ts";

const TOKEN = "the-root-token-of-the-test";
const PROGRAMS = {
  "examples/hono_app.ts": () => read("examples/hono_app.ts"),
  "the guide's mounted API": () => guideBlock("app.route("),
};

for (const [name, textOf] of Object.entries(PROGRAMS)) {
  Deno.test(
    `[system] ${name} finishes a write on SIGTERM, and exits despite a watch and a stalled upload`,
    needs(LINUX),
    async () => {
      using ports = new Ports();
      using directory = new TemporaryDirectory();
      const file = directory.write("app.ts", textOf().replaceAll("8080", `${ports.numbers[0]}`));
      const args = ["run", "-qA", "--config", `${CHECKOUT}deno.json`, file];
      await using program = new Program(Deno.execPath(), args, {
        env: { PASSWORD: TOKEN, RAFTKV_ROOT_TOKEN: TOKEN },
      });
      await printed(program, "/store/");
      const url = `http://127.0.0.1:${ports.numbers[0]}/store/v1`;
      const authorization = `Bearer ${TOKEN}`;
      const headers = { authorization };

      const watch = await fetch(`${url}/watch?prefix=a`, { headers });
      assertEquals(watch.status, 200);
      const watched = watch.text().catch(String);
      const socket = new WebSocket(`${url}/ws`, { headers });
      await until("the WebSocket", () => socket.readyState === WebSocket.OPEN);
      const beginPut = (key: string) =>
        beginRequest(`${url}/kv/${key}`, {
          method: "PUT",
          headers: [`Authorization: ${authorization}`],
          body: '{"value":1}',
        });
      using request = await beginPut("a");
      using _stalled = await beginPut("never-sent");
      program.signal("SIGTERM");
      await until("the stop to begin", () => isRefusing(url));
      assertEquals(await request.finish(), "HTTP/1.1 200 OK");
      await until("the exit", () => program.hasEnded);
      assertEquals((await program.ended).code, 0, program.stderr);
      await watched;
      await until("the WebSocket to close", () => socket.readyState === WebSocket.CLOSED);
    },
  );
}
