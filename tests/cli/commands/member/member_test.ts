// `raftkv member` and `raftkv move-leader`, against a cluster that does as it is told.

import { assertEquals, assertMatch } from "@std/assert";
import { type FailureCode, FAILURES, type MemberJson, type MembersBody } from "@raftkv/core/api";
import { type Given, raftkv, type Ran } from "../../fake_surroundings.ts";

/** The doors of a cluster's membership, and nothing behind them. */
class FakeMembership implements AsyncDisposable {
  members: MemberJson[] = ["n1", "n2", "n3"].map((id) => ({
    id,
    url: `http://${id}.test:8001`,
    role: "voter",
    incarnation: "5eed",
  }));
  /** Every order that came. */
  readonly orders: unknown[] = [];
  /** Failures of the next orders, in turn. */
  failures: FailureCode[] = [];
  /** Called with each question for the status. */
  onStatus: () => void = () => {};
  appliedIndex = 0;
  joint = false;
  readonly #server = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    (request) => this.#answer(request),
  );

  async run(args: readonly string[], given: Given = {}): Promise<Ran> {
    return await raftkv([...args, "--node", `http://127.0.0.1:${this.#server.addr.port}`], given);
  }

  async #answer(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url);
    const body = request.method === "POST" ? await request.json() : null;
    if (pathname === "/cluster/status") return this.#status();
    if (pathname !== "/cluster/members" && pathname !== "/cluster/leader") {
      return new Response(null, { status: 404 });
    }
    if (body !== null) {
      this.orders.push(body);
      const code = this.failures.shift();
      if (code !== undefined) return failed(code);
      if (pathname === "/cluster/members") this.#change(body);
    }
    return pathname === "/cluster/leader"
      ? Response.json({ id: body?.member ?? "n3", url: "http://n3.test:8001", term: 8 })
      : Response.json(this.#answerOf(), { headers: { "RaftKV-Members-Index": "12" } });
  }

  #answerOf() {
    const state = { index: 12, joint: this.joint, committed: true };
    return { clusterId: "c1", leaderId: "n1", ...state, members: this.members };
  }

  #change({ add = [], replace = [], remove = [], promote = [] }: MembersBody): void {
    for (const { url, voter = true } of add) {
      this.members.push({ id: "n-4", url, role: voter ? "candidate" : "learner" });
    }
    for (const { id, url } of replace) {
      this.members.push({ id: "n-5", url, role: "candidate", replaces: id });
    }
    this.members = this.members.filter(({ id }) => !remove.includes(id))
      .map((member) => promote.includes(member.id) ? { ...member, role: "voter" } : member);
  }

  #status(): Response {
    this.onStatus();
    const nodes = this.members.map(({ id, url }) => ({
      id,
      url,
      reachable: true,
      commitIndex: 200,
      appliedIndex: id.startsWith("n-") ? this.appliedIndex : 200,
    }));
    return Response.json({ clusterId: "c1", nodeId: "n1", leaderId: "n1", term: 7, nodes });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
  }
}

function failed(code: FailureCode): Response {
  const { status, retryable, outcome, meaning } = FAILURES[code];
  return Response.json({ error: { code, message: meaning, retryable, outcome } }, { status });
}

Deno.test("member list shows each member's URL, role and pending state", async () => {
  await using cluster = new FakeMembership();
  await cluster.run(["member", "replace", "n2", "http://n5.test:8001"]);
  const { code, stdout } = await cluster.run(["member", "list"]);
  assertEquals([code, stdout], [
    0,
    "cluster c1, leader n1, members as of entry 12\n" +
    "MEMBER  URL                  ROLE\n" +
    "n1      http://n1.test:8001  voter\n" +
    "n2      http://n2.test:8001  voter\n" +
    "n3      http://n3.test:8001  voter\n" +
    "n-5     http://n5.test:8001  learner, votes once caught up, to replace n2, not started yet\n",
  ]);
  const json = await cluster.run(["member", "list", "--json"]);
  assertEquals(JSON.parse(json.stdout).members.length, 4);
});

Deno.test("member add, promote, remove, replace and move send the right request and print the result", async () => {
  await using cluster = new FakeMembership();
  const said = async (...args: string[]) => (await cluster.run(["member", ...args])).stdout;
  assertMatch(
    await said("add", "http://n4.test:8001"),
    /^added n-4 at http:\/\/n4\.test:8001; it becomes a voter when it has caught up\nstart it with: raftkv serve --join http:\/\/127\.0\.0\.1:\d+ --listen n4\.test:8001\n$/,
  );
  assertEquals(await said("promote", "n-4"), "n-4 votes; 4 voters in all\n");
  assertEquals(
    await said("remove", "n3", "--expected-index", "12"),
    "removed n3; 3 voters are left\n",
  );
  assertMatch(await said("replace", "n2", "http://n5.test:8001"), /^added n-5 at /);
  assertMatch(await said("add", "http://n6.test:8001", "--learner"), / as a learner\n/);
  assertEquals(
    await said("move", "n1", "http://n7.test:8001"),
    "n1 is now at http://n7.test:8001\n",
  );
  assertEquals(cluster.orders, [
    { add: [{ url: "http://n4.test:8001", voter: true }] },
    { promote: ["n-4"] },
    { remove: ["n3"], expectedIndex: 12 },
    { replace: [{ id: "n2", url: "http://n5.test:8001" }] },
    { add: [{ url: "http://n6.test:8001", voter: false }] },
    { move: [{ id: "n1", url: "http://n7.test:8001" }] },
  ]);
});

Deno.test("member add, replace and move succeed if the joining node has already made the same change", async () => {
  await using cluster = new FakeMembership();
  const run = async (code: FailureCode, ...args: string[]) => {
    cluster.failures = [code];
    const ran = await cluster.run(["member", ...args]);
    return [ran.code, ran.stdout || ran.stderr];
  };
  const [url, other] = ["http://n4.test:8001", "http://n5.test:8001"];
  const joined = { id: "n-4", url, incarnation: "5eed" };
  cluster.members.push({ ...joined, role: "candidate" });
  assertEquals(await run("already_member", "add", url), [
    0,
    `n-4 at ${url} is already a member; it becomes a voter when it has caught up\n`,
  ]);
  const refused = (
    line: string,
  ) => [
    1,
    `error: member ${line} ${url}: A member already has this URL. ` +
    "(raftkv member list shows the members)\n",
  ];
  assertEquals(await run("already_member", "add", url, "--learner"), refused("add"));
  assertEquals(await run("already_member", "add", url, "--expected-index", "12"), refused("add"));
  assertEquals(await run("already_member", "replace", "n2", url), refused("replace n2"));
  cluster.members = [{ ...joined, role: "voter" }, { id: "n1", url: other, role: "voter" }];
  const votes = `n-4 at ${url} is already a member and a voter\n`;
  assertEquals(await run("already_member", "add", url), [0, votes]);
  assertEquals(await run("member_not_found", "replace", "n2", url), [0, votes]);
  assertEquals(await run("nothing_to_change", "move", "n1", other), [
    0,
    `n1 is now at ${other}\n`,
  ]);
  assertMatch((await cluster.run(["member", "remove", "n1"])).stdout, /; 1 voter is left\n$/);
});

Deno.test("repeating member replace for a learner succeeds and changes nothing", async () => {
  await using cluster = new FakeMembership();
  const url = "http://n5.test:8001";
  cluster.members.push({ id: "n-5", url, role: "learner", incarnation: "5eed" });
  const replace = (id: string, code: FailureCode) => {
    cluster.failures = [code];
    return cluster.run(["member", "replace", id, url]);
  };
  const { code, stdout, stderr } = await replace("n-4", "member_not_found");
  assertEquals([code, stdout], [0, `n-5 at ${url} is already a member as a learner\n`]);
  assertMatch(stderr, /there is no member n-4, so this command has changed nothing/);
  assertEquals((await replace("n2", "already_member")).code, 1);
});

Deno.test("member add --wait shows catch-up progress and exits once the new member is a voter", async () => {
  await using cluster = new FakeMembership();
  cluster.onStatus = () => {
    cluster.appliedIndex += 100;
    if (cluster.appliedIndex < 300) return;
    cluster.members = cluster.members.map((member) => ({ ...member, role: "voter" }));
  };
  const args = ["member", "add", "http://n4.test:8001", "--wait"];
  const { code, stdout, stderr } = await cluster.run(args, { isTerminal: true });
  assertEquals([code, stdout], [0, "n-4 votes; 4 voters in all\n"]);
  assertMatch(
    stderr,
    /n-4: catching up, 50% of 200 entries.*n-4: catching up, 100% of 200 entries/s,
  );
});

Deno.test("member add --wait keeps waiting during joint consensus", async () => {
  await using cluster = new FakeMembership();
  cluster.onStatus = () => {
    cluster.members = cluster.members.map((member) => ({ ...member, role: "voter" }));
    cluster.joint = !cluster.joint;
  };
  const args = ["member", "add", "http://n4.test:8001", "--wait", "--json"];
  const { code, stdout } = await cluster.run(args);
  assertEquals([code, JSON.parse(stdout).joint], [0, false]);
});

Deno.test("member add --wait fails with not_caught_up after --timeout, and the new member is not removed", async () => {
  await using cluster = new FakeMembership();
  const args = ["member", "add", "http://n4.test:8001", "--wait", "--timeout", "3s", "--json"];
  const { code, stderr } = await cluster.run(args);
  const { error } = JSON.parse(stderr);
  assertEquals([code, error.code, error.outcome], [1, "not_caught_up", "unknown"]);
  assertEquals(cluster.members.length, 4);
});

Deno.test("member add --wait reports that the new member is waiting for a large enough quota", async () => {
  await using cluster = new FakeMembership();
  const args = ["member", "add", "http://n4.test:8001", "--wait", "--timeout", "3s"];
  cluster.members.push({ id: "n-0", url: args[2]!, role: "candidate", waitsFor: "quota" });
  assertMatch((await cluster.run(args)).stderr, /not a voter yet: waiting for a quota that fits/);
});

Deno.test("member remove retries change_in_progress and no_leader, but not permanent errors or unknown outcomes", async () => {
  await using cluster = new FakeMembership();
  cluster.failures = ["change_in_progress", "no_leader"];
  assertEquals((await cluster.run(["member", "remove", "n3"])).code, 0);
  assertEquals(cluster.orders.length, 3);
  cluster.orders.length = 0;
  const codes: readonly (readonly [FailureCode, number])[] = [
    ["configuration_changed", 1],
    ["already_member", 1],
    ["no_voter_left", 1],
    ["member_not_found", 4],
    ["timeout", 3],
    ["leadership_lost", 3],
  ];
  for (const [failure, exitCode] of codes) {
    cluster.failures = [failure];
    const { code, stderr } = await cluster.run(["member", "remove", "n2", "--json"]);
    assertEquals([code, JSON.parse(stderr).error.code], [exitCode, failure]);
  }
  assertEquals(cluster.orders.length, codes.length);
});

Deno.test("invalid member and move-leader arguments exit 2 without sending a change", async () => {
  await using cluster = new FakeMembership();
  const wrong = [
    ["member"],
    ["member", "ad", "http://n4.test"],
    ["member", "add"],
    ["member", "add", "n4.test"],
    ["member", "add", "http://n4.test", "http://n5.test"],
    ["member", "list", "n1"],
    ["member", "remove"],
    ["member", "replace", "n2"],
    ["member", "remove", "n2", "--expected-index", "soon"],
    ["member", "remove", "n2", "--learner"],
    ["member", "remove", "n2", "--wait"],
    ["member", "move", "n2", "http://n5.test", "--learner"],
    ["member", "promote", "n2", "--learner"],
    ["member", "list", "--learner"],
    ["member", "add", "http://n4.test", "--learner", "--wait"],
    ["member", "list", "--wait"],
    ["member", "list", "--expected-index", "99"],
    ["member", "add", "http://n4.test:0"],
    ["member", "add", "http://0.0.0.0:8001"],
    ["member", "replace", "n2", "http://[::]:8001"],
    ["member", "move", "n2", "http://n5.test/path"],
    ["move-leader", "n1", "n2"],
  ];
  for (const args of wrong) assertEquals((await cluster.run(args)).code, 2, args.join(" "));
  assertEquals(cluster.orders, []);
});

Deno.test("member promote --wait still sends --expected-index", async () => {
  await using cluster = new FakeMembership();
  await cluster.run(["member", "promote", "n3", "--wait", "--expected-index", "12"]);
  assertEquals(cluster.orders, [{ promote: ["n3"], expectedIndex: 12 }]);
});

Deno.test("move-leader transfers leadership to the named member, or to any member if none is named", async () => {
  await using cluster = new FakeMembership();
  assertEquals((await cluster.run(["move-leader", "n2"])).stdout, "n2 leads in term 8\n");
  assertEquals((await cluster.run(["move-leader"])).stdout, "n3 leads in term 8\n");
  assertEquals(cluster.orders, [{ member: "n2" }, {}]);
  cluster.failures = ["not_a_voter"];
  const { code, stderr } = await cluster.run(["move-leader", "n2"]);
  const remedy = "raftkv member list shows the roles";
  assertEquals([code, stderr], [
    1,
    `error: move-leader n2: ${FAILURES.not_a_voter.meaning} (${remedy})\n`,
  ]);
});
