import { assertEquals, assertInstanceOf } from "@std/assert";
import { APPLIED_VERSION, VERSIONS } from "@raftkv/core";
import {
  type ComparisonMessage,
  configurationOf,
  ContentsOutvotedError,
  type LogIndex,
  type NodeId,
  type Role,
  type Term,
} from "@raftkv/core/raft";
import type { Reply } from "@raftkv/core/replica";
import { ContentChecker } from "../../../core/replica/checks/content_checker.ts";
import { ReplicaOutput } from "../../../core/replica/output.ts";

/** A little more than the shortest pause between two rounds. */
const ROUND_MS = 5_600;

const votersOf = (...ids: string[]) =>
  configurationOf(ids.map((id) => ({ id: id as NodeId, url: id })));

/** A member with its checker. `n1` leads. */
class Member {
  readonly output = new ReplicaOutput<unknown>();
  readonly machine = { revision: 3, [APPLIED_VERSION]: VERSIONS.contentHashes.state };
  readonly replies: Reply<unknown>[] = [];
  readonly checker: ContentChecker;
  readonly id: NodeId;
  contents = "";
  term = 1 as Term;
  leaderId: NodeId | null = "n1" as NodeId;
  lastIndex = 9 as LogIndex;
  appliedIndex = this.lastIndex;
  configuration = votersOf("n1");
  workMs = 1;
  views = 0;
  isDown = false;
  isOutvoted = false;

  constructor(id: string) {
    this.id = id as NodeId;
    const hashContents = () => {
      const value = this.contents;
      this.views++;
      return { next: () => ({ done: true as const, value }) };
    };
    const { machine, output } = this;
    this.checker = new ContentChecker({ node: this, machine, output, hashContents, nowMs: 0 });
  }

  get role(): Role {
    return this.leaderId === this.id ? "leader" : "follower";
  }
}

/** Members whose contents are the letters of a text. One with `-` is down. */
class Group {
  readonly members: readonly Member[];
  nowMs = 0;

  constructor(contents: string) {
    this.members = [...contents].map((_, at) => new Member(`n${at + 1}`));
    this.change({ configuration: votersOf(...this.members.map(({ id }) => id)) });
    this.set(contents);
  }

  get outvoted(): readonly string[] {
    return this.members.filter(({ isOutvoted }) => isOutvoted).map(({ id }) => id);
  }

  /** The sides of the difference that the leader knows of. */
  get sides(): string | undefined {
    return this.get("n1").checker.difference?.sides.join(" ");
  }

  get(id: string): Member {
    return this.members.find((member) => member.id === id)!;
  }

  set(contents: string): this {
    for (const [at, member] of this.members.entries()) {
      member.contents = contents[at]!;
      member.isDown = member.contents === "-";
    }
    return this;
  }

  change(fields: Partial<Member>): this {
    for (const member of this.members) Object.assign(member, fields);
    return this;
  }

  run(durationMs = ROUND_MS): this {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += 100) {
      for (const member of this.members) if (!member.isDown) this.#turn(member);
    }
    return this;
  }

  #turn(member: Member): void {
    const { checker, output, workMs } = member;
    try {
      checker.flush(this.#momentOf(member));
    } catch (error) {
      assertInstanceOf(error, ContentsOutvotedError);
      member.isOutvoted = member.isDown = true;
      return;
    }
    const { messages, replies, tasks } = output.take();
    member.replies.push(...replies);
    for (const { to, message } of messages) {
      const peer = this.get(to);
      peer.checker.onMessage(member.id, message as ComparisonMessage, this.#momentOf(peer));
    }
    for (const { round, steps } of tasks.filter((task) => task.kind === "hash_contents")) {
      checker.onHashed({ round, hash: `${steps.next().value}`, workMs }, this.#momentOf(member));
    }
  }

  #momentOf({ id, appliedIndex }: Member) {
    const isUp = (peer: NodeId) => peer !== id && !this.get(peer).isDown;
    return { nowMs: this.nowMs, appliedIndex, isUp };
  }
}

// [H-3]
for (
  const [contents, outvoted, sides] of [
    ["aaa", [], undefined],
    ["aa-", [], undefined],
    ["a--", [], undefined],
    ["aab", ["n3"], "n1,n2 n3"],
    ["baa", ["n1"], "n2,n3 n1"],
    ["ab-", [], "n1 n2"],
    ["abc", [], "n1 n2 n3"],
    ["ab", [], "n1 n2"],
    ["aabb", [], "n1,n2 n3,n4"],
    ["aab--", [], "n1,n2 n3"],
    ["abaca", ["n2", "n4"], "n1,n3,n5 n2 n4"],
  ] as const
) {
  Deno.test(`comparing the members' content hashes ${contents} (a letter each, - is down) stops: ${outvoted.join() || "none"}`, () => {
    const group = new Group(contents).run(10 * ROUND_MS);
    assertEquals(group.outvoted, outvoted);
    assertEquals(group.sides, sides);
    assertEquals(group.get("n1").checker.agreement?.revision, contents === "aaa" ? 3 : undefined);
  });
}

Deno.test("learners whose content hash differs from the only voter's are stopped, even if they outnumber it", () => {
  const learners = ["n2", "n3"] as NodeId[];
  const configuration = { ...votersOf("n1", "n2", "n3"), voters: ["n1" as NodeId], learners };
  assertEquals(new Group("abb").change({ configuration }).run().outvoted, learners);
});

Deno.test("in a joint configuration, stopping a member for a hash mismatch needs a majority of both halves", () => {
  const configuration = { ...votersOf("n1", "n2", "n3"), votersOutgoing: ["n1" as NodeId] };
  assertEquals(new Group("abb").change({ configuration }).run().outvoted, []);
});

Deno.test("an idle cluster detects contents that diverge later, and keeps the record of the last agreement", () => {
  const group = new Group("aaa").run();
  const { agreement } = group.get("n1").checker;
  assertEquals(group.set("aab").run(3 * ROUND_MS).outvoted, ["n3"]);
  assertEquals(group.get("n1").checker.agreement, agreement);
});

Deno.test("a content mismatch stays reported until the members agree or one side leaves the cluster", () => {
  const group = new Group("ab-").run();
  assertEquals(group.set("a-a").run().sides, "n1 n2");
  assertEquals(group.set("aa-").run().sides, undefined);
  assertEquals(group.set("aab").run().sides, "n1,n2 n3");
  assertEquals(group.change({ configuration: votersOf("n1", "n2") }).sides, undefined);
});

Deno.test("a member hashes its contents at the requested log index, and skips the round if it is already past it", () => {
  const group = new Group("axy");
  const behind = Object.assign(group.get("n2"), { appliedIndex: 7 as LogIndex });
  const ahead = Object.assign(group.get("n3"), { appliedIndex: 10 as LogIndex });
  group.run();
  for (const [index, contents] of [[8, "x"], [9, "a"], [10, "y"]] as const) {
    behind.contents = contents;
    behind.checker.onApplied(index as LogIndex);
  }
  assertEquals(group.run(1_000).sides, undefined);
  assertEquals(behind.views, 1);
  assertEquals(ahead.views, 0);
});

Deno.test("content hashing takes under 1% of the slowest member's time, even with frequent leader changes", () => {
  const group = new Group("aaa");
  const slow = Object.assign(group.get("n3"), { workMs: 500 });
  for (let term = 1; term <= 100; term++) {
    group.change({ term: term as Term, leaderId: `n${1 + term % 2}` as NodeId }).run(4_000);
  }
  assertEquals(slow.views * slow.workMs / group.nowMs, 0.005);
});

Deno.test("contents are not hashed below the required cluster version, nor in a single-member cluster", () => {
  const group = new Group("aab");
  for (const { machine } of group.members) machine[APPLIED_VERSION]--;
  assertEquals(group.run().get("n1").views, 0);
  assertEquals(new Group("a").run().get("n1").views, 0);
});

Deno.test("concurrent compare requests at a follower share one new round, which does not wait for a stalled member", () => {
  const group = new Group("aaa").run().set("aba");
  group.get("n3").appliedIndex = 1 as LogIndex;
  const follower = group.get("n2");
  for (const requestId of [1, 2]) follower.checker.add(requestId, Infinity);
  group.run(2_000);
  const reply = { kind: "contents_compared", index: 9, sides: [["n1"], ["n2"]] };
  assertEquals<unknown>(follower.replies, [1, 2].map((requestId) => ({ ...reply, requestId })));
  assertEquals(follower.views, 2);
});

Deno.test("a content comparison request fails with no_leader without a leader, and with stopping on shutdown", () => {
  const group = new Group("aaa").change({ leaderId: null });
  const { checker, replies } = group.get("n2");
  checker.add(1, 1_000);
  checker.add(2, Infinity);
  group.run();
  checker.stop();
  group.run();
  assertEquals(replies.map((reply) => "reason" in reply && reply.reason), [
    "no_leader",
    "stopping",
  ]);
});
