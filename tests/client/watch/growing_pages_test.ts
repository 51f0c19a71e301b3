// The pages of a list grow only where that is safe, at real nodes in virtual time.

import { assertEquals, assertRejects } from "@std/assert";
import { type Kv, KvError, type ListOptions, put, type SocketLike } from "@raftkv/client";
import { VirtualWebSocket } from "../../../sim/nodes/world/web_socket.ts";
import { TRANSPORTS } from "../../support/client/fake_network.ts";
import {
  type VirtualProgram,
  type VirtualStore,
  withStore,
} from "../../support/client/virtual_store.ts";
import { heavy } from "../../support/heavy.ts";

/** At this speed, 100 large values take a fifth of the timeout, and 1,000 take twice the timeout. */
const SLOW_BITS_PER_SECOND = 400_000;
const SMALL_THEN_LARGE = [200, ...Array(10).fill(1_000)];

/** Writes 100 values of each length, and returns their keys in order. */
async function fill(store: VirtualStore, lengths: readonly number[]): Promise<string[]> {
  const { kv } = store.program();
  const all: string[] = [];
  for (const length of lengths) {
    const keys = Array.from({ length: 100 }, (_, at) => `app/${1_000 + all.length + at}`);
    await kv.txn().then(...keys.map((key) => put(key, "x".repeat(length)))).commit();
    all.push(...keys);
  }
  return all;
}

function keysOf(kv: Pick<Kv, "list">, options: ListOptions = {}): Promise<string[]> {
  return Array.fromAsync(kv.list(options), ({ key }) => key);
}

/** Records how many entries a program asks for in each page. Undefined leaves that to the node. */
function recordLimits({ kv }: VirtualProgram): (number | undefined)[] {
  const limits: (number | undefined)[] = [];
  const listPage = kv.listPage.bind(kv);
  kv.listPage = (options) => {
    limits.push(options?.limit);
    return listPage(options);
  };
  return limits;
}

Deno.test("list grows its page size after the first page, unless the caller set a size", () =>
  withStore(async (store) => {
    const keys = await fill(store, [100, 100, 100]);
    const program = store.program();
    const limits = recordLimits(program);
    assertEquals(await keysOf(program.kv), keys);
    assertEquals(limits.splice(0), [undefined, 200]);
    assertEquals(await keysOf(program.kv, { reverse: true }), keys.toReversed());
    assertEquals(limits.splice(0), [undefined, 200]);
    assertEquals((await keysOf(program.kv.namespace("app"))).length, keys.length);
    assertEquals(limits.splice(0), [undefined, 200]);
    assertEquals(await keysOf(program.kv, { pageSize: 120 }), keys);
    assertEquals(limits.splice(0), [120, 120, 120]);
  }));

Deno.test("list grows its pages only if the link is fast relative to the client's or the call's timeout", () =>
  withStore(async (store) => {
    await fill(store, [100, 100]);
    const program = store.program({ timeoutMs: 1_000 });
    const limits = recordLimits(program);
    store.site.network.throttle(program.process.address, 20_000_000);
    await keysOf(program.kv);
    assertEquals(limits.splice(0), [undefined, undefined]);
    await keysOf(program.kv, { timeoutMs: 10_000 });
    assertEquals(limits.splice(0), [undefined, 200]);
    store.site.network.throttle(program.process.address, SLOW_BITS_PER_SECOND);
    await keysOf(program.kv, { timeoutMs: Infinity });
    assertEquals(limits.splice(0), [undefined, undefined]);
  }));

Deno.test("in an outage, list times out after trying one large page and one small page", () =>
  withStore(async (store) => {
    await fill(store, [100, 100]);
    const program = store.program();
    const limits = recordLimits(program);
    const entries = program.kv.list();
    await entries.next();
    store.stop();
    const { code } = await assertRejects(() => Array.fromAsync(entries), KvError);
    assertEquals([code, limits], ["timeout", [undefined, 200, undefined]]);
  }));

for (const transport of TRANSPORTS) {
  Deno.test(
    `${transport}: list keeps its pages small on a slow link, even if the first values are small`,
    heavy,
    () =>
      withStore(async (store) => {
        const keys = await fill(store, SMALL_THEN_LARGE);
        const program = store.program({}, transport);
        const limits = recordLimits(program);
        store.site.network.throttle(program.process.address, SLOW_BITS_PER_SECOND);
        assertEquals(await keysOf(program.kv), keys);
        assertEquals(limits, SMALL_THEN_LARGE.map(() => undefined));
      }),
  );

  Deno.test(
    `${transport}: list completes if the link slows down just as the values get large`,
    heavy,
    () =>
      withStore(async (store) => {
        const keys = await fill(store, SMALL_THEN_LARGE);
        const program = store.program({}, transport);
        await program.kv.count();
        const limits = recordLimits(program);
        const entries = program.kv.list();
        await entries.next();
        store.site.network.throttle(program.process.address, SLOW_BITS_PER_SECOND);
        assertEquals(await Array.fromAsync(entries, ({ key }) => key), keys.slice(1));
        assertEquals(limits.filter(Boolean), [200]);
      }),
  );

  Deno.test(
    `${transport}: list completes if the link slows down after its pages have grown`,
    heavy,
    () =>
      withStore(async (store) => {
        const keys = await fill(store, [100, 100, 100, ...Array(11).fill(1_000)]);
        const program = store.program({}, transport);
        await program.kv.count();
        const listed: string[] = [];
        for await (const { key } of program.kv.list()) {
          if (listed.push(key) === 700) {
            store.site.network.throttle(program.process.address, SLOW_BITS_PER_SECOND);
          }
        }
        assertEquals(listed, keys);
      }),
  );
}

/** Adds the events without data by which the client's own socket reports the parts of a message. */
function reportingParts(socket: VirtualWebSocket): SocketLike {
  return {
    send: (text) => socket.send(text),
    close: (code) => socket.close(code),
    addEventListener(type: string, listener: (event: { readonly data: unknown }) => void) {
      socket.addEventListener(type, listener);
      if (type !== "message") return;
      let reads = 0;
      socket.addEventListener(type, () => reads = 0);
      socket.on("read", () => reads++ > 0 && listener({ data: undefined }));
    },
  };
}

Deno.test(
  "list completes when a small page queues behind the response to a timed-out large page",
  heavy,
  () =>
    withStore(async (store) => {
      const keys = await fill(store, [...Array(15).fill(10), ...Array(10).fill(1_000)]);
      const { network } = store.site;
      const program: VirtualProgram = store.program({
        webSocket: (url, protocol) =>
          reportingParts(new VirtualWebSocket(network, program.process, { url, protocol })),
      });
      await program.kv.count();
      const limits = recordLimits(program);
      const listed: string[] = [];
      for await (const { key } of program.kv.list()) {
        if (listed.push(key) === 1_500) {
          network.throttle(program.process.address, SLOW_BITS_PER_SECOND);
        }
      }
      assertEquals(listed, keys);
      assertEquals(limits.filter(Boolean), [200, 400, 800, 1_000]);
    }),
);

Deno.test(
  "list doubles its page size up to 1,000 entries",
  heavy,
  () =>
    withStore(async (store) => {
      const keys = await fill(store, Array(26).fill(100));
      const program = store.program();
      const limits = recordLimits(program);
      assertEquals(await keysOf(program.kv), keys);
      assertEquals(limits, [undefined, 200, 400, 800, 1_000, 1_000]);
    }),
);

Deno.test("after a large page times out, list continues with small pages at the same revision", () =>
  withStore(async (store) => {
    const keys = await fill(store, [100, 100, 100, 100]);
    const program = store.program();
    const limits = recordLimits(program);
    const entries = program.kv.list();
    await entries.next();
    await program.kv.delete(keys.at(-1)!);
    program.intercept = (_, send) =>
      limits.at(-1) === undefined ? send() : Promise.resolve(new Response(null, { status: 504 }));
    assertEquals(await Array.fromAsync(entries, ({ key }) => key), keys.slice(1));
    assertEquals(limits, [undefined, 200, undefined, undefined, undefined]);
  }));
