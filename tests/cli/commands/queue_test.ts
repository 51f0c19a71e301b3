// `raftkv queue` at a real node, with real listeners. Each step has a database of its own.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { type Client, connect } from "@raftkv/client";
import { type DenoKv, openKv } from "@raftkv/denokv";
import type { QueueState } from "@raftkv/core/queues";
import {
  changeMessages,
  type QueueMessage,
  type QueueStore,
  readDelayedMessagePage,
} from "@raftkv/denokv/queues";
import { queueStoreOf } from "../../../cli/commands/queue/store.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { drain, failAll, listen } from "../../support/client/failed_messages.ts";
import { type Given, raftkv, type Ran } from "../fake_surroundings.ts";
import { heavy } from "../../support/heavy.ts";

/** A database, and the command for its queue. */
interface Scene {
  readonly kv: DenoKv;
  readonly client: Client;
  readonly database: string;
  /** Runs `raftkv queue`; `DB` stands for the database. */
  readonly queue: (line: string, given?: Given) => Promise<Ran>;
  /** Returns the failed messages, the newest first. */
  readonly failed: () => Promise<QueueMessage[]>;
}

const HOUR_MS = 3_600_000;
const numbers = (length: number) => Array.from({ length }, (_, at) => at);
const sorted = (values: unknown[]) => (values as number[]).toSorted((a, b) => a - b);

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "list and show print the backlog, the oldest message and the escaped errors"(
    { kv, queue },
  ) {
    await failAll(kv, [{ to: "\x1b[2J", at: new Date(0) }], { error: "No \u202eroute" });
    await kv.enqueue("first", { delay: 1 });
    await until("the delay to end", async () => (await kv.queueStats()).ready === 1);
    await kv.enqueue("second");
    await kv.enqueue("later", { delay: 3_600_000 });
    assertMatch(
      (await queue("list")).stdout,
      /^QUEUE +READY +OLDEST +RUNNING +DELAYED +FAILED\ndb0 +2 +\d+ s +0 +1 +1\n$/,
    );
    const { stdout } = await queue("show DB");
    assertMatch(stdout, /oldest ready message has waited for \d+ s\n {2}value: "first"\n/);
    assertEquals(stdout.split("after 1 attempt\n")[1]?.split("\n"), [
      '  error: "Error: No \\u202eroute"',
      '  value: { to: "\\u001b[2J", at: 1970-01-01T00:00:00.000Z }',
      "",
    ]);
  },

  async "retry delivers a failed message to an idle listener with its original value and a reset attempt count"(
    scene,
  ) {
    const { kv, queue, failed } = scene;
    const shared = new Set([1n]);
    const values = [{ a: shared, b: shared, error: "own" }, Uint8Array.of(1), "ü€", { n: [1.5] }];
    await failAll(kv, values);
    assertEquals((await failed()).at(-1)?.value, '{ a: <ref *1> Set { 1n }, b: *1, error: "own" }');
    const [got, attempts] = [[] as unknown[], new Set<number>()];
    await using _ = listen(kv, (value, { attempt }) => {
      got.push(value);
      attempts.add(attempt);
    });
    await kv.enqueue("awake");
    await until("the listener to be idle", async () => {
      return got.length === 1 && (await kv.queueStats()).running === 0;
    });
    const ids = (await failed()).map(({ id }) => id);
    assertEquals((await queue(`retry DB ${ids.join(" ")}`)).stdout, "retried 4 messages\n");
    await until("the messages", () => got.length === 5);
    assertEquals([got.slice(1), [...attempts], await failed()], [values, [1], []]);
    const { a, b } = got[1] as Record<string, unknown>;
    assert(a === b);
  },

  async "concurrent retry and discard commands neither duplicate nor lose messages while a listener runs"(
    { kv, queue },
  ) {
    await failAll(kv, numbers(500));
    const got: unknown[] = [];
    let ran: Ran[];
    {
      await using _ = listen(kv, (value) => void got.push(value));
      const lines = ["retry DB --all", "retry DB --all", "discard DB --all --yes"];
      ran = await Promise.all(lines.map((line) => queue(`${line} --json`)));
    }
    got.push(...await drain(kv));
    const [one, other, { discarded }] = ran.map(({ stdout }) => JSON.parse(stdout));
    assertEquals([got.length, new Set(got).size], Array(2).fill(500 - discarded));
    assertEquals(one.retried + other.retried, got.length);
    assertEquals((await kv.queueStats()).failed, 0);
  },

  async "a retry changes nothing if a concurrent retry has already requeued the messages"(
    { kv, client, database, queue },
  ) {
    await failAll(kv, numbers(3));
    const store = queueStoreOf(client);
    const overtaken: QueueStore = {
      ...store,
      async commitEach(txns) {
        await queue("retry DB --all");
        return await store.commitEach(txns);
      },
    };
    const handled = await changeMessages(overtaken, {
      path: database,
      state: "failed",
      revision: Infinity,
    }, {
      action: "run",
      dateMs: 0,
    });
    assertEquals(handled, { changed: 0, gone: 3, unreadable: 0 });
    assertEquals(sorted(await drain(kv)), numbers(3));
  },

  async "retry --all requeues each message only once, even if it fails again"({ kv, queue }) {
    await failAll(kv, numbers(450));
    const got: unknown[] = [];
    await using _ = listen(kv, (value) => {
      got.push(value);
      throw new Error("Again");
    });
    assertEquals((await queue("retry DB --all")).stdout, "retried 450 messages\n");
    await until("all to fail again", async () => (await kv.queueStats()).failed === 450);
    assertEquals(sorted(got), numbers(450));
  },

  async "discard --all asks for confirmation, and keeps messages that fail while the prompt is open"(
    { kv, queue, failed },
  ) {
    await failAll(kv, ["a", "b"]);
    assertEquals((await queue("discard DB --all")).code, 2);
    const refused = await queue("discard DB --all", { isTerminal: true, stdin: "no\n" });
    assertMatch(refused.stderr, /deletes 2 failed messages[^]*Nothing was deleted/);
    const stdinStream = new ReadableStream<Uint8Array>({
      async pull(controller) {
        await failAll(kv, ["unseen"]);
        controller.enqueue(new TextEncoder().encode("yes\n"));
        controller.close();
      },
    }, { highWaterMark: 0 });
    const { stdout } = await queue("discard DB --all", { isTerminal: true, stdinStream });
    assertEquals(stdout, "discarded 2 messages\n");
    assertEquals((await failed()).map(({ value }) => value), ['"unseen"']);
  },

  async "invalid arguments or unknown message ids change nothing"({ kv, queue, failed }) {
    await failAll(kv, ["a"]);
    const before = await failed();
    const { id } = before[0]!;
    const codes = {
      "retry DB": 2,
      [`retry DB ${id} --all`]: 2,
      "retry a/b/c --all": 2,
      "retry DB/other --all": 4,
      "show DB --limit x": 2,
      "retry nowhere --all": 4,
      [`retry DB ${id} 1-1-1`]: 4,
      [`discard DB ${id} ${id.slice(0, -1)} --yes`]: 4,
      "discard DB / --yes": 4,
    };
    for (const [line, code] of Object.entries(codes)) {
      assertEquals((await queue(line)).code, code, line);
    }
    assertEquals(await failed(), before);
  },

  async "malformed queue entries can be listed and discarded, but are not retried"(scene) {
    const { kv, queue, failed } = scene;
    await kv.set(["raftkv:queue", "ready", new Date(0).toISOString(), "a", "b"], "no message");
    await drain(kv);
    await kv.set(["raftkv:queue", "failed", "by hand"], { value: 1 });
    const { code, stdout } = await queue("retry DB --all --json");
    assertEquals([code, JSON.parse(stdout)], [1, { retried: 0, gone: 0, unreadable: 2 }]);
    const ids = (await failed()).map(({ id }) => id);
    assertEquals((await queue(`discard DB --yes ${ids.join(" ")}`)).code, 0);
    assertEquals((await kv.queueStats()).failed, 0);
  },

  async "retry --all handles messages of the maximum size"({ kv, queue }) {
    const values = numbers(14).map((at) => new Uint8Array(130_000).fill(at));
    for (const value of values) await failAll(kv, [value]);
    assertEquals((await queue("retry DB --all")).code, 0);
    assertEquals((await drain(kv)).length, values.length);
  },

  async "show prints the attempts, the last error and the next time of delayed messages, in order"(
    { kv, queue },
  ) {
    await kv.enqueue("retried", { backoffSchedule: [2 * HOUR_MS] });
    {
      await using _ = listen(kv, () => Promise.reject(new Error("Down\x1b")));
      await until("the retry", async () => (await kv.queueStats()).delayed === 1);
    }
    await kv.enqueue("named", { messageId: "a/b c", delay: HOUR_MS, repeatMs: 300_000 });
    await kv.enqueue("last", { messageId: "z", delay: 3 * HOUR_MS });
    const [, named, retried, last] = (await queue("show DB")).stdout.split("\n\n");
    assertMatch(
      named!,
      /^id:a\/b c {2}due \S+Z \(in 59 min\), repeats every 5 min\n {2}value: "named"$/,
    );
    assertMatch(
      retried!,
      /\(in 119 min\), after 1 failed attempt\n {2}last error: "Error: Down\\u001b"\n/,
    );
    assertMatch(last!, /^id:z /);
  },

  async "pages of delayed messages have each once, in the order of their times"(
    { kv, client, database },
  ) {
    const write = kv.atomic();
    for (const at of numbers(20)) {
      write.enqueue(at, { delay: HOUR_MS + 1_000 * at, ...at % 3 === 0 && { messageId: `${at}` } });
    }
    await write.commit();
    const values: number[] = [];
    let after: string | undefined;
    do {
      const options = { limit: 3, after, dateMs: Date.now() };
      const { messages, next } = await readDelayedMessagePage(
        queueStoreOf(client),
        database,
        options,
      );
      values.push(...messages.map(({ value }) => Number(value)));
      after = next ?? undefined;
    } while (after !== undefined);
    assertEquals(values, numbers(20));
  },

  async "run and discard --delayed change one or all delayed messages, with or without an id"(
    { kv, queue },
  ) {
    const write = kv.atomic();
    for (const at of numbers(80)) {
      write.enqueue(at, {
        delay: HOUR_MS + 1_000 * at,
        ...at % 2 === 1 && { messageId: `m/${at}` },
      });
    }
    await write.commit();
    const { delayedMessages: [first, , third] } = JSON.parse(
      (await queue("show DB --json")).stdout,
    );
    assertEquals((await queue(`run DB ${first.id} id:none`)).code, 4);
    assertEquals((await queue(`run DB ${first.id} id:m/1`)).stdout, "released 2 messages\n");
    assertEquals(sorted(await drain(kv)), [0, 1]);
    assertEquals((await queue(`discard DB ${third.id} --yes`)).code, 4);
    assertEquals((await queue(`discard DB ${third.id} id:m/3 --delayed --yes`)).code, 0);
    assertEquals((await queue("run DB --all")).stdout, "released 76 messages\n");
    await kv.cancelMessage("m/5");
    assertEquals(sorted(await drain(kv)), numbers(80).filter((at) => at === 4 || at > 5));
    await kv.atomic().enqueue(1, { delay: HOUR_MS }).enqueue(2, { delay: HOUR_MS, messageId: "m" })
      .commit();
    assertEquals(
      (await queue("discard DB --all --delayed --yes")).stdout,
      "discarded 2 messages\n",
    );
    assertEquals(await kv.count({ prefix: ["raftkv:queue"] }), 1);
  },

  async "pause shows in the list, and resume wakes a listener"({ kv, queue, database }) {
    await kv.enqueue("a");
    assertEquals((await queue("pause DB")).stdout, `paused ${database}\n`);
    const got: unknown[] = [];
    await using _ = listen(kv, (value) => void got.push(value));
    assertMatch((await queue("list")).stdout, new RegExp(`\n${database} is paused\n`));
    assertEquals([got, (await queue("pause DB/typo")).code], [[], 4]);
    await queue("resume DB");
    await until("the message", () => got.length === 1);
  },

  async "a schedule shows its expression and last run, runs on request, and is retired"(
    { kv, queue },
  ) {
    const stop = new AbortController();
    const options = {
      timeZone: "Asia/Tokyo",
      signal: stop.signal,
      backoffSchedule: [],
      onError() {},
    };
    const running = kv.cron(
      "leap",
      "0 0 29 2 *",
      () => (stop.abort(), Promise.reject("No")),
      options,
    );
    await until(
      "the record",
      async () => "schedule" in await kv.queueStats({ queue: "cron:leap" }),
    );
    assertMatch((await queue("run DB/cron:leap")).stdout, /^asked for a run/);
    await running;
    assertMatch(
      (await queue("show DB/cron:leap")).stdout,
      /"0 0 29 2 \*" in Asia\/Tokyo\n {2}last run: .* ago\), failed: 'No'\n {2}next time: \d+-02-28T15:00:00Z/,
    );
    const codes = [
      "retire DB --yes",
      "retire DB/cron:leap",
      "retire DB/cron:leap --yes",
      "show DB/cron:leap",
    ];
    for (const [at, line] of codes.entries()) {
      assertEquals((await queue(line)).code, [2, 2, 0, 4][at], line);
    }
  },
};

Deno.test(
  "raftkv queue lists, shows, retries and discards the messages of Deno KV queues",
  heavy,
  async (test) => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.closed, data: ":memory:" });
    const options = { endpoints: [url], token: site.root, timeoutMs: 60_000 };
    await using client = connect(options);
    const run = (line: string, given: Given = {}, token = site.root) =>
      raftkv(["queue", ...line.split(" "), "--timeout", "60s"], {
        ...given,
        env: { RAFTKV_ENDPOINTS: url, RAFTKV_TOKEN: token },
      });
    for (const [at, [name, step]] of Object.entries(STEPS).entries()) {
      const database = `db${at}`;
      await using kv = await openKv({ ...options, database });
      const queue: Scene["queue"] = (line, given) => run(line.replace("DB", database), given);
      const failed = async () => JSON.parse((await queue("show DB --json")).stdout).failedMessages;
      await test.step(name, () => step({ kv, client, database, queue, failed }));
    }

    await test.step("each command affects only the queue that it names", async () => {
      await using kv = await openKv({ ...options, database: "app" });
      await failAll(kv, ["a", "b"], { queue: "hooks" });
      await kv.enqueue("waiting", { queue: "mail" });
      const paths = async (token = site.root) =>
        JSON.parse((await run("list --json", {}, token)).stdout).map(({ path }: QueueState) => path)
          .filter((path: string) => path.startsWith("app"));
      assertEquals([await paths(), (await run("retry app --all")).code], [
        ["app/hooks", "app/mail"],
        4,
      ]);
      await failAll(kv, ["plain"]);
      assertEquals((await run("discard app --all --yes")).stdout, "discarded 1 message\n");
      const shown = JSON.parse((await run("show app/hooks --json")).stdout);
      assertEquals([shown.database, shown.name, shown.failed], ["app", "hooks", 2]);
      assertEquals((await run(`retry app/hooks ${shown.failedMessages[0].id}`)).code, 0);
      assertEquals((await run("retry app/hooks --all")).stdout, "retried 1 message\n");
      assertEquals((await drain(kv, "hooks")).sort(), ["a", "b"]);
      assertMatch(
        (await run("show app/mail")).stdout,
        /has waited for \d+ s\n {2}value: "waiting"/,
      );

      await client.auth.putRole("hooks", { read: ["deno/app/'raftkv:queue'/'named'/'hooks'/"] });
      const { token } = await client.auth.createToken("hooks", { roles: ["hooks"] });
      assertEquals([await paths(), await paths(token)], [["app", "app/hooks", "app/mail"], [
        "app/hooks",
      ]]);
    });

    await test.step("a role can view only the queues that it may read, and change only those that it may write", async () => {
      const read = ["deno/db0/'raftkv:queue'/", "deno/db1/'users'/", "deno/db5", "other/"];
      await client.auth.putRole("some", { read, write: ["deno/db5/"] });
      const { token } = await client.auth.createToken("some", { roles: ["some"] });
      const listed = JSON.parse((await run("list --json", {}, token)).stdout);
      assertEquals(listed.map(({ database }: Scene) => database), ["db0", "db5"]);
      assertMatch((await run("show db0", {}, token)).stdout, /after 1 attempt/);
      for (const line of ["retry db0 --all", "discard db0 --all --yes", "show db1"]) {
        const { code, stdout } = await run(line, {}, token);
        assertEquals([code, stdout], [1, ""], line);
      }
      assertEquals((await run("retry db5 --all", {}, token)).stdout, "retried 1 message\n");
    });
  },
);

Deno.test("on a full store, a queue can be paused and resumed, and its messages retried and run", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ data: ":memory:", "quota-bytes": `${2 ** 20}` });
  await using kv = await openKv({ endpoints: [url], timeoutMs: 60_000 });
  const client = site.connect({ url });
  await failAll(kv, ["a"]);
  await kv.enqueue("b", { messageId: "b", delay: HOUR_MS });
  await client.put("large", "v".repeat(1_030_000));
  await assertRejects(() => client.put("more", 1), Error, "quota");
  const queue = (line: string) => raftkv(["queue", ...line.split(" "), "--node", url]);
  const printed = [];
  for (
    const line of ["pause default", "retry default --all", "run default --all", "resume default"]
  ) {
    printed.push((await queue(line)).stdout.trim());
  }
  assertEquals(printed, [
    "paused default",
    "retried 1 message",
    "released 1 message",
    "resumed default",
  ]);
  await assertRejects(() => client.put("large", "w".repeat(1_030_000)), Error, "quota");
  await assertRejects(() => kv.pauseQueue({ queue: "new" }), Error, "quota");
  assertEquals((await drain(kv)).sort(), ["a", "b"]);
});
