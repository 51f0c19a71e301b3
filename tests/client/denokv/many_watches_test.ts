// Thousands of watches on one handle, as an app has with one for each browser.

import { assertEquals, assertLessOrEqual } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { runOrThrow } from "../../../tools/run.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";

/** More than two WebSockets take. */
const WATCHES = 2_100;
const WATCH_KIB_MAX = 30;

/** Returns a program that prints the memory of a watch on its own thread, and how many saw their change. */
function programOf(opening: string): string {
  return `${opening}
    async function usedBytes() {
      gc();
      await db.get(["any"]);
      gc();
      const { heapUsed, external } = Deno.memoryUsage();
      return heapUsed + external;
    }
    await db.watch([["first"]]).values().next();
    const before = await usedBytes();
    const readers = Array.from({ length: ${WATCHES} }, (_, at) => db.watch([[at]]).getReader());
    await Promise.all(readers.map((reader) => reader.read()));
    const changes = readers.map((reader) => reader.read());
    const kib = (await usedBytes() - before) / readers.length / 1024;
    await Promise.all(readers.map((_, at) => db.set([at], at)));
    const seen = (await Promise.all(changes)).filter(({ value }, at) => value[0].value === at);
    console.log(JSON.stringify({ kib, seen: seen.length }));
    Deno.exit();`;
}

const OPENINGS = {
  "a WebSocket": `import { openKv } from "@raftkv/denokv";
    const db = await openKv({ endpoints: Deno.args, timeoutMs: 600_000 });`,
  "a member's channel": `import { startMember } from "@raftkv/embed/member";
    const options = { directory: "data", listen: "127.0.0.1:0", timeoutMs: 600_000, onEvent() {} };
    const db = await (await startMember(options)).openKv();`,
};

for (const [name, opening] of Object.entries(OPENINGS)) {
  Deno.test(
    `${WATCHES} watches over ${name} see their changes, and take at most ${WATCH_KIB_MAX} KiB each`,
    heavy,
    async () => {
      using directory = new TemporaryDirectory();
      await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
      const flags = ["-qA", "--v8-flags=--expose-gc", "--config", `${CHECKOUT}deno.json`];
      const args = ["run", ...flags, directory.write("app.js", programOf(opening)), store.node.url];
      const { kib, seen } = JSON.parse(
        await runOrThrow(Deno.execPath(), args, { cwd: directory.path }),
      );
      assertEquals(seen, WATCHES);
      assertLessOrEqual(kib, WATCH_KIB_MAX);
    },
  );
}
