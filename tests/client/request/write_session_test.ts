import { assertEquals, assertRejects } from "@std/assert";
import { RequestScope } from "../../../client/time/request_scope.ts";
import {
  IN_FLIGHT_WRITE_LENGTH_MAX,
  SESSION_WINDOW,
  type SessionSequence,
  WriteSession,
} from "../../../client/request/write_session.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

const open = () => Promise.resolve("s1");

async function take(session: WriteSession, scope: RequestScope): Promise<SessionSequence> {
  const ticket = await session.take(scope, open);
  if (ticket === null) throw new Error("The time ended before there was a ticket");
  return ticket;
}

function fill(session: WriteSession, scope: RequestScope): Promise<SessionSequence[]> {
  return Promise.all(Array.from({ length: SESSION_WINDOW }, () => take(session, scope)));
}

Deno.test("concurrent writes share one session and get sequence numbers from 1", async () => {
  const time = new VirtualTime();
  const scope = new RequestScope(time, 1_000, []);
  const session = new WriteSession();
  let opened = 0;
  const slow = async () => {
    opened += 1;
    await new Promise<void>((resolve) => void time.after(100, resolve));
    return `s${opened}`;
  };
  const tickets = await time.run(
    Promise.all([1, 2, 3].map(() => session.take(scope, slow))),
  );
  assertEquals(tickets.map((ticket) => ticket?.idempotencyKey), ["s1/1", "s1/2", "s1/3"]);
  assertEquals(opened, 1);
});

Deno.test("if one write fails to open the session, the next write opens it", async () => {
  const time = new VirtualTime();
  const session = new WriteSession();
  const scope = new RequestScope(time, 1_000, []);
  const failing = async () => {
    await new Promise<void>((resolve) => void time.after(100, resolve));
    throw new Error("No luck");
  };
  const first = session.take(scope, failing);
  const second = session.take(scope, open);
  await time.run(assertRejects(() => first, Error, "No luck"));
  assertEquals((await second)?.idempotencyKey, "s1/1");
});

Deno.test("a write waits while its sequence number would be 64 or more ahead of an unanswered one", async () => {
  const time = new VirtualTime();
  const scope = new RequestScope(time, 1_000, []);
  const session = new WriteSession();
  const tickets = await fill(session, scope);
  const waiting = [take(session, scope), take(session, scope)];
  const keys: string[] = [];
  for (const each of waiting) each.then((ticket) => void keys.push(ticket.idempotencyKey));

  for (const ticket of tickets.slice(1)) ticket.release();
  await time.settle();
  assertEquals(keys, [], "number 1 still waits for its answer");
  tickets[0]?.release();
  await time.settle();
  assertEquals(keys, ["s1/65", "s1/66"]);
});

Deno.test("a write aborted while waiting for a sequence number leaves it to the next write", async () => {
  const time = new VirtualTime();
  const patient = new RequestScope(time, 1_000, []);
  const session = new WriteSession();
  const [first] = await fill(session, patient);
  const giveUp = new AbortController();
  const impatient = new RequestScope(time, 1_000, [giveUp.signal]);
  const abandoned = session.take(impatient, open);
  const next = take(session, patient);
  giveUp.abort(new Error("Enough"));
  await assertRejects(() => abandoned, Error, "Enough");
  first?.release();
  assertEquals((await next).idempotencyKey, "s1/65");
});

Deno.test("a sequence number granted just as its write is aborted is released", async () => {
  const time = new VirtualTime();
  const patient = new RequestScope(time, 1_000, []);
  const session = new WriteSession();
  const tickets = await fill(session, patient);
  const giveUp = new AbortController();
  const impatient = new RequestScope(time, 1_000, [giveUp.signal]);
  const abandoned = session.take(impatient, open);
  tickets[0]?.release();
  giveUp.abort(new Error("Enough"));
  await assertRejects(() => abandoned, Error, "Enough");
  for (const ticket of tickets) ticket.release();
  const full = await time.run(fill(session, patient));
  assertEquals(full.at(-1)?.idempotencyKey, "s1/129", "65 was granted, and is given back");
});

Deno.test("take returns null if no sequence number becomes free before the timeout", async () => {
  const time = new VirtualTime();
  const session = new WriteSession();
  await fill(session, new RequestScope(time, 1_000, []));
  const late = session.take(new RequestScope(time, 500, []), open);
  assertEquals(await time.run(late), null);
  assertEquals(time.nowMs(), 500);
});

Deno.test("forgetting a session moves its waiting writes to a new session", async () => {
  const time = new VirtualTime();
  const scope = new RequestScope(time, 1_000, []);
  const session = new WriteSession();
  await fill(session, scope);
  const waiting = session.take(scope, () => Promise.resolve("s2"));
  session.forget("s1");
  assertEquals((await waiting)?.idempotencyKey, "s2/1");
  session.forget("s1");
  assertEquals((await take(session, scope)).idempotencyKey, "s2/2", "the newer one stays");
});

Deno.test("large writes wait in order for the session's size budget, and an oversized one runs alone", async () => {
  const time = new VirtualTime();
  const scope = new RequestScope(time, 1_000, []);
  const session = new WriteSession();
  const started: string[] = [];
  const write = async (name: string, share: number) => {
    const ticket = await session.take(scope, open, IN_FLIGHT_WRITE_LENGTH_MAX * share);
    started.push(name);
    return ticket;
  };
  const first = await write("half", 0.5);
  const second = await write("other half", 0.5);
  const [whole, small] = [write("more than all", 2), write("small", 0)];
  await time.settle();
  assertEquals(started, ["half", "other half"]);
  first?.release();
  await time.settle();
  assertEquals(started.length, 2, "nobody overtakes: a long one would wait for ever");
  second?.release();
  (await whole)?.release();
  await small;
  assertEquals(started.slice(2), ["more than all", "small"]);
});

Deno.test("aborting a waiting large write unblocks the write behind it", async () => {
  const time = new VirtualTime();
  const session = new WriteSession();
  const [patient, impatient] = [new AbortController(), new AbortController()];
  const take = (giveUp: AbortController, length: number) =>
    session.take(new RequestScope(time, 1_000, [giveUp.signal]), open, length);
  await take(patient, 1);
  const long = take(impatient, IN_FLIGHT_WRITE_LENGTH_MAX);
  const next = take(patient, 1);
  impatient.abort(new RangeError("Enough"));
  await assertRejects(() => long, RangeError);
  assertEquals((await next)?.idempotencyKey.endsWith("/2"), true);
});
