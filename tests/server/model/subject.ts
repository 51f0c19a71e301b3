// The interface and its model side by side: each request goes to both, and both have to say the same.

import { assert, assertEquals } from "@std/assert";
import { FAILURES } from "@raftkv/core/api";
import type { KvRecord } from "@raftkv/core/kv";
import { appUnderTest } from "../app_under_test.ts";
import { isFailureCode } from "../http/failure_codes.ts";
import { eventsJson, type Expected, Failure, itemJson, ModelApi, type Single } from "./api.ts";
import type { Action, Call } from "./actions.ts";
import type { Fault } from "./faults.ts";
import { callOf, targetOf } from "./http.ts";
import { jsonValue } from "./values.ts";

export class Subject {
  readonly model = new ModelApi();
  readonly app = appUnderTest();

  /** Reports each failure, if anyone wants to know. */
  constructor(readonly onFailure: (call: Call, code: string) => void = () => {}) {}

  /** Does something on both sides. */
  async perform(action: Action): Promise<void> {
    switch (action.do) {
      case "wait":
        this.app.service.advance(action.ms);
        return this.model.advance(action.ms);
      case "list":
        return action.route === "lines" ? await this.#lines(action) : await this.#pages(action);
      case "watch":
        return await this.#watch(action);
      default:
        return await this.#single(action);
    }
  }

  /** Demands that a request fails for a reason of its own, and that nobody was asked for anything. */
  async refuse(call: Call, { code, name }: Pick<Fault, "code" | "name">): Promise<void> {
    const before = this.#asked();
    const answer = await this.send(call);
    try {
      await this.#isFailure(answer, new Failure(code));
      assertEquals(this.#asked(), before);
    } catch (thrown) {
      throw new Error(`${call.method} ${call.path.slice(0, 80)}, ${name}`, { cause: thrown });
    }
  }

  /** The number of calls of each kind, and the latest revision. */
  #asked(): readonly number[] {
    const { proposals, reads, orders } = this.app.service;
    return [proposals.length, reads.length, orders.length, this.app.service.status().revision];
  }

  /** Demands that both hold the same, now and at each revision that can be read. */
  async compare(): Promise<void> {
    const { store } = this.model;
    const range = { prefix: "" };
    const whole = { do: "list", route: "lines", range, order: "asc", limit: null } as const;
    for (let back = 0; store.revision - back >= Math.max(1, store.compactRevision); back++) {
      await this.perform({ ...whole, back, keysOnly: false, between: null });
    }
    await this.perform({ do: "leases", after: 0, limit: 100 });
    for (const id of store.leases.keys()) await this.perform({ do: "timeToLive", lease: id });
    assertEquals(this.app.internalErrors, []);
  }

  /** Sends a request. */
  async send(call: Call): Promise<Response> {
    const { method, headers, body } = call;
    const content = body instanceof Uint8Array ? body.slice() : body;
    const answer = await this.app.request(targetOf(call), { method, headers, body: content });
    if (answer.status >= 400 && method !== "HEAD") {
      this.onFailure(call, (await answer.clone().json()).error.code);
    }
    return answer;
  }

  async #single(action: Single): Promise<void> {
    const call = callOf(action, this.model);
    const expected = this.model.answer(action);
    const answer = await this.send(call);
    if (expected instanceof Failure) {
      if (call.method !== "HEAD") return await this.#isFailure(answer, expected);
      assert(isFailureCode(expected.code));
      return assertEquals(answer.status, FAILURES[expected.code].status);
    }
    await this.#isAnswer(answer, expected, action);
  }

  async #isAnswer(answer: Response, expected: Expected, action: Single): Promise<void> {
    const bytes = await answer.bytes();
    const text = new TextDecoder().decode(bytes);
    const { body, status, etag, revision, isReplayed = false } = expected;
    assertEquals(answer.status, status, text);
    if (body instanceof Uint8Array) assertEquals(bytes, body);
    else if (action.do === "openSession") this.#noteSession(text, revision);
    else assertEquals(text, body === null ? "" : `${body}\n`);
    assertEquals(answer.headers.get("etag"), etag === undefined ? null : `"${etag}"`);
    assertEquals(answer.headers.get("raftkv-revision"), `${revision}`);
    assertEquals(answer.headers.get("idempotent-replayed"), isReplayed ? "true" : null);
  }

  #noteSession(text: string, revision: number): void {
    const { session, ...rest } = JSON.parse(text);
    assert(/^[1-9]\d*$/.test(session) && !this.model.sessions.includes(session), session);
    assertEquals(rest, { revision });
    this.model.sessions.push(session);
  }

  async #isFailure(
    answer: Response,
    { code, compactRevision, isReplayed }: Failure,
  ): Promise<void> {
    const text = await answer.text();
    assert(isFailureCode(code) && text !== "", `${answer.status} in the place of ${code}`);
    const { error } = JSON.parse(text);
    assertEquals(error?.code, code, text);
    const { status, retryable, outcome } = FAILURES[code];
    const detail = compactRevision === undefined ? {} : { compactRevision };
    const { message, ...rest } = error;
    assertEquals(rest, { code, retryable, outcome, ...detail });
    assert(message.length > 10 && message.length < 300, message);
    assertEquals(answer.status, status);
    assertEquals(answer.headers.get("idempotent-replayed"), isReplayed ? "true" : null);
    assertEquals(answer.headers.get("raftkv-revision"), `${this.model.store.revision}`);
  }

  /** Follows the cursors from the first page to the last. */
  async #pages(action: Action & { do: "list" }): Promise<void> {
    const { store } = this.model;
    const call = callOf(action, this.model);
    const revision = this.model.revisionOf(action.back) ?? store.revision;
    let remaining: KvRecord[] = [];
    for (let cursor: string | null | undefined = undefined; cursor !== null;) {
      const query = cursor === undefined
        ? call.query
        : [...call.query, ["cursor", cursor] as const];
      try {
        const listed = this.#listed(action, revision);
        if (cursor === undefined) remaining = listed;
      } catch (thrown) {
        assert(thrown instanceof Failure);
        return await this.#isFailure(await this.send({ ...call, query }), thrown);
      }
      const answer = await this.send({ ...call, query });
      const text = await answer.text();
      assertEquals(answer.status, 200, text);
      const page = JSON.parse(text);
      const { length } = page.items;
      const shown = remaining.slice(0, length).map((item) => itemJson(item, action)).join(",");
      const onward = JSON.stringify(page.cursor);
      assertEquals(text, `{"items":[${shown}],"cursor":${onward},"revision":${revision}}\n`);
      assert(length <= (action.limit ?? 100));
      remaining = remaining.slice(length);
      cursor = page.cursor;
      assert(cursor !== null || remaining.length === 0, "a list ends with its last item");
      if (action.between !== null && cursor !== null) await this.#put(action.between);
    }
  }

  #listed(action: Action & { do: "list" }, revision: number): KvRecord[] {
    const found = this.model.list(action.range, revision);
    return action.order === "desc" ? found.reverse() : found;
  }

  #put(key: string): Promise<void> {
    const rest = {
      raw: false,
      prevKv: false,
      end: {},
      ifMatch: null,
      ifNoneMatch: null,
      once: null,
    };
    return this.#single({ do: "put", route: "byQuery", key, value: jsonValue("0"), ...rest });
  }

  async #lines(action: Action & { do: "list" }): Promise<void> {
    const { store } = this.model;
    const call = callOf(action, this.model);
    const revision = this.model.revisionOf(action.back) ?? store.revision;
    const answer = await this.send(call);
    let items: KvRecord[];
    try {
      items = this.#listed(action, revision);
    } catch (thrown) {
      assert(thrown instanceof Failure);
      return await this.#isFailure(answer, thrown);
    }
    const shown = items.slice(0, action.limit ?? items.length);
    const text = await answer.text();
    const last = JSON.parse(text.split("\n").at(-2) ?? "");
    // Whether more follows is only known of what was looked at: it may say so in vain.
    if (shown.length < items.length) assertEquals(last.more, true);
    const lines = [
      ...shown.map((item) => itemJson(item, action)),
      `{"count":${shown.length},"more":${last.more},"revision":${revision}}`,
    ];
    assertEquals(text, lines.map((line) => `${line}\n`).join(""));
  }

  /** Reads a watch as far as the store has come. */
  async #watch(action: Action & { do: "watch" }): Promise<void> {
    const { store } = this.model;
    const from = this.model.revisionOf(action.back) ?? store.revision + 1;
    const answer = await this.send(callOf(action, this.model));
    if (from <= store.compactRevision) {
      return await this.#isFailure(answer, new Failure("compacted", store.compactRevision));
    }
    const told: string[] = from - 1 <= store.revision
      ? [`{"type":"bookmark","revision":${from - 1}}`]
      : [];
    for (let revision = from; revision <= store.revision; revision++) {
      const events = eventsJson(store, action, revision);
      if (events !== null) told.push(events);
    }
    const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader();
    let text = "";
    while (text.split("\n").length <= told.length) text += (await reader.read()).value ?? "";
    await reader.cancel();
    assertEquals(text, told.map((line) => `${line}\n`).join(""));
  }
}
