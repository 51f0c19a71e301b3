// A backup whose response ends normally before the end of the file, as behind some proxies, or stalls.

import { assertEquals, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { VirtualTime } from "../support/client/virtual_time.ts";

/** Downloads `file` from a node that sends it in pieces of a given size. */
async function download(file: Uint8Array, pieceBytes: number): Promise<Uint8Array> {
  const pieces = Array.from(
    { length: Math.ceil(file.length / pieceBytes) },
    (_, at) => file.subarray(at * pieceBytes, (at + 1) * pieceBytes),
  );
  const headers = { "content-type": "application/octet-stream" };
  const fetch = () => Promise.resolve(new Response(ReadableStream.from(pieces), { headers }));
  await using kv = connect({ endpoints: ["http://localhost"], fetch, discover: false });
  return await new Response(await kv.backup()).bytes();
}

async function smallBackup(): Promise<Uint8Array> {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  await kv.put("zeros", new Uint8Array(60));
  return await new Response(await kv.backup()).bytes();
}

Deno.test("a whole backup arrives unchanged, however its bytes are divided", async () => {
  const file = await smallBackup();
  for (const pieceBytes of [1, 2, 3, 5, 13, file.length]) {
    assertEquals(await download(file, pieceBytes), file);
  }
});

Deno.test("the stream of a backup fails if the response ends at any earlier byte", async () => {
  const file = await smallBackup();
  for (let sizeBytes = 0; sizeBytes < file.length; sizeBytes++) {
    const cut = file.subarray(0, sizeBytes);
    await assertRejects(() => download(cut, 50), KvError, `ends early, after ${sizeBytes} bytes`);
  }
});

Deno.test("a download fails once its node is silent for 30 s, however slow the node or its reader was before", async () => {
  const time = new VirtualTime();
  for (const [download, type] of [["backup", "octet-stream"], ["auditLog", "x-ndjson"]] as const) {
    const headers = { "content-type": `application/${type}` };
    let sentPieces = 0;
    let isCancelled = false;
    const body = new ReadableStream({
      pull: (controller) =>
        new Promise<void>((resolve) => {
          if (++sentPieces > 3) return;
          time.after(29_000, () => resolve(controller.enqueue(new Uint8Array(1))));
        }),
      cancel: () => void (isCancelled = true),
    }, { highWaterMark: 0 });
    const fetch = () => Promise.resolve(new Response(body, { headers }));
    const endpoints = ["http://localhost"];
    await using kv = connect({ endpoints, fetch, discover: false, timers: time });
    const reader = (await time.run(kv[download]())).getReader();
    for (let piece = 0; piece < 3; piece += 1) {
      await time.pass(60_000);
      assertEquals((await time.run(reader.read())).value, new Uint8Array(1));
    }
    const error = await assertRejects(() => time.run(reader.read()), KvError, "nothing for 30000");
    assertEquals([error.code, error.retryable, isCancelled], ["timeout", true, true]);
    assertEquals(time.pending, 0);
  }
});
