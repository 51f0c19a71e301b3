// Embedded nodes that are given a list of members: with a machine of their own, or after running alone.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { JoinRefusedError, type NodeEvent } from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";

const counter = defineStateMachine({
  initial: () => 0,
  apply: (sum, amount: number) => ({ state: sum + amount, result: sum + amount }),
  query: (sum, _: null) => sum,
});

/** The directories and ports of three members. */
class Places extends AsyncDisposableStack {
  readonly events: NodeEvent[] = [];
  readonly root = this.use(new TemporaryDirectory()).path;
  readonly #ports = this.use(new Ports());

  urlOf(at: number): string {
    return `http://127.0.0.1:${this.#ports.numbers[at]}`;
  }

  optionsOf(at: number, ids = ["n1", "n2", "n3"]) {
    return {
      id: ids[at]!,
      directory: `${this.root}/${at}`,
      listen: new URL(this.urlOf(at)).host,
      members: Object.fromEntries(ids.map((id, each) => [id, this.urlOf(each)])),
      timeoutMs: 60_000,
      onEvent: (event: NodeEvent) => void this.events.push(event),
    };
  }

  async runAlone(): Promise<void> {
    await using alone = await RaftKV.open({ directory: `${this.root}/0` });
    await alone.put("name", "kept");
  }

  /** Waits for events of a kind, and checks that each names joining. */
  async advised(kind: NodeEvent["kind"], count: number): Promise<void> {
    const events = () => this.events.filter((event) => event.kind === kind);
    await until(`${count} times ${kind}`, () => events().length >= count);
    for (const event of events()) {
      assertStringIncludes(
        "error" in event ? String(event.error) : JSON.stringify(event),
        "`join`",
      );
    }
  }
}

/** No election can come before the answer of the member with the data. */
const PATIENT = { "election-timeout-ms-min": 20_000, "election-timeout-ms-max": 25_000 };

Deno.test(
  "[system] with heal on, a wiped member of a custom state machine rejoins as a voter after a full cluster restart",
  slow,
  async () => {
    await using places = new Places();
    const open = async (at: number) =>
      places.use(
        await RaftKV.openMachine(counter, { ...places.optionsOf(at), settings: { heal: "on" } }),
      );
    const groups = await Promise.all([0, 1, 2].map(open));
    for (const group of groups) await group.propose(1);
    for (const group of groups) await group.close();
    await Deno.remove(`${places.root}/2`, { recursive: true });
    const [first, , third] = await Promise.all([0, 1, 2].map(open));
    await until("a vote", () => places.events.some(({ kind }) => kind === "votes"));
    await first!.close();
    await until("a majority with the healed member", async () => await third!.query(null) === 3);
    const stranger = await third!.node.fetch(new Request("http://node.test/cluster/members"));
    assertEquals(stranger.status, 401);
    assertStringIncludes(await stranger.text(), "neither a root token nor a secret");
  },
);

Deno.test("empty nodes refuse to bootstrap a cluster with a formerly standalone node, which keeps serving its data", async () => {
  await using places = new Places();
  await places.runAlone();
  const first = places.use(await RaftKV.open(places.optionsOf(0)));
  for (const at of [1, 2]) {
    places.use(await RaftKV.open({ ...places.optionsOf(at), settings: PATIENT }));
  }
  await places.advised("failed", 2);
  await places.advised("list_ignored", 1);
  assertEquals((await first.get("name"))?.value, "kept");
});

Deno.test("node.finished rejects with advice that names embedding options, even without an onEvent listener", async () => {
  await using places = new Places();
  await places.runAlone();
  places.use(await RaftKV.open(places.optionsOf(0)));
  const { onEvent: _, ...options } = places.optionsOf(1);
  const empty = places.use(await RaftKV.open({ ...options, settings: PATIENT }));
  await assertRejects(() => empty.node.finished, Error, "`join` in place of `id` and `members`");
});

Deno.test("empty nodes with heal on get JoinRefusedError from a formerly standalone node, which keeps its data", async () => {
  await using places = new Places();
  await places.runAlone();
  const first = places.use(await RaftKV.open(places.optionsOf(0)));
  for (const at of [1, 2]) {
    const options = { ...places.optionsOf(at), settings: { heal: "on" } };
    await assertRejects(() => RaftKV.open(options), JoinRefusedError, "`join`");
  }
  assertEquals((await first.get("name"))?.value, "kept");
});

Deno.test(
  "[system] empty nodes refuse to bootstrap a cluster while the member that has data fails to start under a new id",
  slow,
  async () => {
    await using places = new Places();
    await places.runAlone();
    const ids = ["a", "b", "c"];
    const settings = { "election-timeout-ms-min": 4_000, "election-timeout-ms-max": 8_000 };
    const open = () => RaftKV.open({ ...places.optionsOf(0, ids), settings });
    const refused = assertRejects(open, Error, "n1");
    await places.advised("list_ignored", 1);
    for (const at of [1, 2]) {
      places.use(await RaftKV.open({ ...places.optionsOf(at, ids), settings: PATIENT }));
    }
    await places.advised("failed", 2).finally(() => refused);
  },
);
