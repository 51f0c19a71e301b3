// Many clients update one key, in virtual time.

import { assertEquals } from "@std/assert";
import { connect, type Fetch } from "@raftkv/client";
import { pcg32 } from "../../core/random.ts";
import { failure } from "../support/client/fake_cluster.ts";
import { VirtualTime } from "../support/client/virtual_time.ts";
import { slow } from "../support/needs.ts";

/** Returns a store of one key, which serves one request at a time and takes 2 ms for each. */
function busyStore(time: VirtualTime) {
  const entry = { key: "k", value: 0, revision: 1, createRevision: 1, modRevision: 1, version: 1 };
  let freeMs = 0;
  const fetch: Fetch = async (url, { method, headers, body }) => {
    freeMs = Math.max(freeMs, time.nowMs()) + 2;
    await new Promise<void>((resolve) => time.after(freeMs - time.nowMs(), resolve));
    if (url.includes("/sessions")) return Response.json({ session: "1", revision: 1 });
    if (method === "PUT") {
      if (new Headers(headers).get("if-match") !== `"${entry.modRevision}"`) {
        return failure("precondition_failed");
      }
      entry.value = JSON.parse(body as string).value;
      entry.modRevision++;
    }
    return Response.json(entry);
  };
  return { entry, fetch };
}

Deno.test(
  "[system] 300 clients that update one key at the same time all succeed",
  slow,
  async () => {
    const time = new VirtualTime();
    const { entry, fetch } = busyStore(time);
    const options = {
      endpoints: ["http://n1.test"],
      discover: false,
      timers: time,
      random: pcg32(1),
    };
    const clients = Array.from(
      { length: 300 },
      () => connect({ ...options, fetch, fetchOnce: fetch }),
    );
    await time.run(
      Promise.all(clients.map((kv) => kv.update("k", (found) => Number(found?.value) + 1))),
    );
    assertEquals(entry.value, 300);
  },
);
