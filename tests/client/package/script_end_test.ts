// A script that has done its work ends without `close()`.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { slow } from "../../support/needs.ts";

/** Waits without keeping the process alive, for longer than a socket may be idle. */
const LATER = "new Promise((end) => Deno.unrefTimer(setTimeout(end, 1_500)))";

Deno.test(
  "[system] a script exits without close(), but not while it watches or holds a lock",
  slow,
  async () => {
    using directory = new TemporaryDirectory();
    await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
    const remote = `{ endpoints: ["${store.node.url}"], timeoutMs: 60_000 }`;
    const embedded = JSON.stringify({ directory: directory.path, timeoutMs: 60_000 });
    const script = `
    import { connect, openKv, RaftKV } from "${import.meta.resolve("../../../mod.ts")}";
    for (const db of [await openKv(${remote}), await RaftKV.openKv(${embedded})]) {
      await db.set(["a"], 1, { expireIn: 3.6e6 });
    }
    const stores = [connect(${remote}), await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 })];
    const locks = await Promise.all(stores.map((kv) => kv.lock("a")));
    await ${LATER};
    await Promise.all(locks.map((lock) => lock.release()));
    for (const kv of stores) {
      const events = kv.watch({ key: "b" });
      ${LATER}.then(() => kv.put("b", "done", { ttl: 3_600 }));
      for await (const { entry } of events) { console.log(entry.value); break; }
    }`;
    await using program = new Program(Deno.execPath(), ["eval", script]);
    assertEquals([(await program.ended).code, program.stdout], [0, "done\ndone\n"], program.stderr);
  },
);
