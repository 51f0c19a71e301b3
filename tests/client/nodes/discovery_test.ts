// Clients that make one kind of call, and were given a member that is replaced.

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";

Deno.test(
  "[system] reads, watches, locks and queue listeners survive the removal of the only configured member",
  slow,
  async () => {
    using root = new TemporaryDirectory();
    using ports = new Ports();
    const settingsOf = (n: number) => ({
      directory: `${root.path}/${n}`,
      listen: `127.0.0.1:${ports.numbers[n]}`,
      timeoutMs: 60_000,
    });
    await using first = await RaftKV.open(settingsOf(0));
    const options = { endpoints: [first.node.url], timeoutMs: 60_000 };
    await using overSocket = connect(options);
    await using overHttp = connect({ ...options, webSocket: false });
    await using reader = connect(options);
    await using holder = connect(options);
    await using limited = connect({ ...options, discover: false });
    const consumerOrigins = new Set<string>();
    using consumer = await openKv({
      ...options,
      fetch: (url, init) => {
        consumerOrigins.add(new URL(url).origin);
        return fetch(url, init);
      },
    });
    const delivery = Promise.withResolvers();
    void consumer.listenQueue(delivery.resolve);
    const lock = await holder.lock("job", { ttl: 600 });
    const { revision } = await first.put("x", 1);
    const watches = [overSocket, overHttp].map((kv) => kv.watch({ key: "x", revision }));
    for (const watch of watches) await watch.next();
    const events = Promise.all(watches.map((watch) => watch.next()));
    await reader.get("x");

    await using second = await RaftKV.open({ ...settingsOf(1), join: [first.node.url] });
    const { url } = second.node;
    await until("two voters", async () => {
      const { members, joint } = await limited.members();
      return !joint && members.every(({ role }) => role === "voter");
    });
    await reader.get("x");
    await until("all know the new member", () =>
      consumerOrigins.has(url) &&
      [overSocket, overHttp, reader, holder].every(({ endpoints }) => endpoints.includes(url)));
    assertEquals(limited.endpoints, options.endpoints);
    await second.moveLeader(second.node.nodeId);
    await second.changeMembers({ remove: [first.node.nodeId] });
    await first.close();

    await second.put("x", 2);
    assertEquals((await events).map(({ value }) => value?.type), ["put", "put"]);
    assertEquals((await reader.get("x"))?.value, 2);
    using producer = await openKv({ ...options, endpoints: [url] });
    await producer.enqueue("work");
    assertEquals(await delivery.promise, "work");
    assertEquals(lock.signal.aborted, false);
    await lock.release();
  },
);
