// The routes and the job of the guestbook in examples/replicated_app.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { KvError } from "@raftkv/client";
import type { DenoKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import type { RunningMember } from "@raftkv/embed/member";
import { createApp, runJobs } from "../../examples/replicated_app/app.ts";
import { until } from "../support/harness/until.ts";

const MEMBER = { nodeId: "n1" } as RunningMember;
const NEVER = new AbortController().signal;

/** Posts a note while the store fails with `error`, and returns the status and the text. */
async function postNote(error: KvError): Promise<string> {
  const db = { set: () => Promise.reject(error), commitVersionstamp: Symbol };
  const response = await createApp(MEMBER, { db: db as unknown as DenoKv, stopping: NEVER })
    .request("/notes", {
      method: "POST",
      headers: { origin: "http://localhost" },
      body: new URLSearchParams({ text: "hello" }),
    });
  return `${response.status} ${await response.text()}`;
}

Deno.test("the guestbook advises trying again only if that may help and cannot repeat a note", async () => {
  const errors = [
    new KvError("Full", { code: "quota_exceeded", retryable: false, outcome: "not_applied" }),
    new KvError("No leader", { code: "timeout", retryable: true, outcome: "not_applied" }),
    new KvError("No response", { code: "timeout", retryable: true, outcome: "unknown" }),
  ];
  const { error: logError } = console;
  console.error = () => {};
  try {
    assertEquals(await Promise.all(errors.map(postNote)), [
      "500 The store has refused the request.\n",
      "503 The store is not available. Try again.\n",
      "503 The store is not available. Your note may have been saved.\n",
    ]);
  } finally {
    console.error = logError;
  }
});

Deno.test("the guestbook streams its notes at first and after each new one, until it stops", async () => {
  await using db = await RaftKV.openKv({ directory: ":memory:" });
  const stop = new AbortController();
  await db.set(["notes", 1], "one");
  const live = await createApp(MEMBER, { db, stopping: stop.signal }).request("/live");
  const events = live.body!.pipeThrough(new TextDecoderStream()).getReader();
  assertEquals((await events.read()).value, 'data: ["one"]\n\n');
  await db.set(["notes", 2], "two\nlines");
  assertEquals((await events.read()).value, 'data: ["two\\nlines","one"]\n\n');
  stop.abort();
  assertEquals((await events.read()).done, true);
});

Deno.test("the guestbook's job makes up for a missed count", async () => {
  await using db = await RaftKV.openKv({ directory: ":memory:" });
  await db.set(["notes", 1], "one");
  await db.set(["raftkv:queue", "named", "cron:count", "schedule"], {
    schedule: "0 * * * * UTC",
    throughMs: 0,
  });
  const stop = new AbortController();
  const jobs = runJobs({ db, stopping: stop.signal });
  await until("the count", async () => (await db.get(["total"])).value !== null);
  stop.abort();
  await jobs;
  assertStringIncludes(
    await (await createApp(MEMBER, { db, stopping: NEVER }).request("/")).text(),
    "found 1 notes",
  );
});
