// Follows "Run a web app as a cluster" of the embedding guide, in a project outside the checkout.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { ask } from "../deploy/ask.ts";
import { Project } from "../support/harness/install/project.ts";
import { Ports } from "../support/harness/ports.ts";
import { killGroup } from "../support/harness/process_group.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { LINUX, needs } from "../support/needs.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import {
  GuestbookHosts,
  guideBlock,
  joining,
  printed,
  SECRETS,
  sign,
  Visitors,
} from "./guestbook_hosts.ts";
import { beginRequest, isRefusing } from "./slow_request.ts";

const ALONE = "RAFTKV_LISTEN=10.0.0.1:8091 deno run -A app/main.ts";
const BLOCKED_MS = 3_000;
const FORM_HEADERS = [
  "Content-Type: application/x-www-form-urlencoded",
  "Sec-Fetch-Site: same-origin",
];

Deno.test(
  "[system] examples/replicated_app works as the embedding guide says",
  needs(LINUX, "npm"),
  async (t) => {
    await using project = new Project();
    await project.link([]);
    const lines = guideBlock("three_copies.ts").split("\n");
    await project.run(...lines.slice(0, -1));
    await using hosts = new GuestbookHosts(project);
    await using visitors = new Visitors(hosts);
    const steps: Record<string, () => Promise<void>> = {
      "one command starts three app instances, and Ctrl-C stops them": () =>
        runThreeCopies(project, lines.at(-1)!),
      "a single app instance grows to three under load": () => grow(hosts, visitors),
      "a failed start is reported with exit code 1": () => failToStart(hosts),
      "a blocked app thread at the leader causes no election": () =>
        blockLeader(project, { hosts, visitors }),
      "the other app instances keep serving when the leader is killed": () =>
        killLeader(hosts, visitors),
      "a rolling restart finishes the requests in flight": () => restartAll(hosts, visitors),
      "every acknowledged note is stored once": () => checkNotes(hosts, visitors),
      "a copy that restarts at another address moves its member there": () => moveMember(hosts),
      "an app instance whose node is removed from the cluster exits with code 1": () =>
        removeMember(hosts),
      "a note that a stop cuts off gets a 503": () => cutOffNote(hosts),
      "an app instance serves its embedded node's port with certificate files": () =>
        useTls(project, hosts),
    };
    for (const [name, step] of Object.entries(steps)) if (!await t.step(name, step)) return;
  },
);

async function runThreeCopies({ path, env }: Project, line: string): Promise<void> {
  using ports = new Ports();
  const urls = ports.numbers.map((port) => `http://127.0.0.1:${port}`);
  const places = { PORT: `${ports.numbers[0]}`, RAFTKV_LISTEN: `127.0.0.1:${ports.numbers[3]}` };
  const options = { cwd: path, env: { ...env, ...places }, isGroupLeader: true };
  // A start that was interrupted before the second copy had joined leaves its directory behind.
  Deno.mkdirSync(`${path}/data/app-2`, { recursive: true });
  for (const hasLostDirectory of [false, true]) {
    if (hasLostDirectory) Deno.removeSync(`${path}/data/app-1`, { recursive: true });
    const program = new Program("sh", ["-c", `exec ${line}`], options);
    await using _ = { [Symbol.asyncDispose]: () => killGroup(program) };
    await printed(program, "Serving", 3);
    await printed(program, "became a voter", hasLostDirectory ? 1 : 2);
    if (!hasLostDirectory) assertEquals(await sign(urls[1]!, "<b>Ada</b>"), 303);
    assertEquals(await sign(urls[1]!, ""), 400);
    assertEquals(await sign(urls[1]!, "forged", "http://other.localhost"), 403);
    for (const url of urls.slice(0, 3)) {
      assertStringIncludes(await (await fetch(url)).text(), "<li>&lt;b&gt;Ada&lt;/b&gt;</li>");
    }
    Deno.kill(-program.pid, "SIGINT");
    assertEquals((await program.ended).code, 0, program.stderr);
    await printed(program, "Ended with code 0", 3);
  }
}

async function grow(hosts: GuestbookHosts, visitors: Visitors): Promise<void> {
  const starts = [["http", ALONE], [
    "https",
    `${SECRETS}\n${guideBlock("HOST=10.0.0.1")}`,
  ]] as const;
  for (const [scheme, lines] of starts) {
    await visitors.remove(1);
    if (hosts.copies.has(1)) await hosts.stop(1);
    await hosts.start(1, lines);
    hosts.scheme = scheme;
    assertEquals((await ask(`${hosts.memberUrl(1)}/v1/kv`, { ca: hosts.ca })).status, 401);
    visitors.add(1);
    await visitors.progress();
  }
  await Promise.all([2, 3].map(async (host) => {
    const copy = await hosts.start(host, joining(host));
    visitors.add(host);
    await printed(copy, "became a voter");
  }));
  await visitors.progress();
  assertEquals(visitors.failed, []);
}

async function failToStart(hosts: GuestbookHosts): Promise<void> {
  await hosts.start(4, `RAFTKV_DATA=alone HOST=10.0.0.4 ${ALONE.replace(".1:", ".4:")}`);
  await hosts.stop(4);
  const cases = [
    [joining(2), {}, /Let one owner/],
    [ALONE, { RAFTKV_DATA: "other" }, /Cannot listen on/],
    [joining(4), { RAFTKV_DATA: "alone" }, /RAFTKV_JOIN: The store in "alone" has no other member/],
    [guideBlock("HOST=10.0.0.2"), {}, /RAFTKV_SECRET: Not set/],
  ] as const;
  for (const [lines, env, reason] of cases) {
    const copy = hosts.run(2, lines, env);
    assertEquals((await copy.ended).code, 1);
    assertMatch(copy.stderr, reason);
  }
}

/** A starved machine can cause an election by itself. A member on the app's thread has one in each round. */
async function blockLeader(
  project: Project,
  { hosts, visitors }: { readonly hosts: GuestbookHosts; readonly visitors: Visitors },
): Promise<void> {
  const terms: [before: number, after: number][] = [];
  do {
    const { host, term } = await hosts.leader();
    const copy = hosts.copies.get(host)!;
    const times = copy.stdout.split("blocked").length;
    await visitors.remove(host);
    copy.signal("SIGUSR2");
    await printed(copy, "blocked", times);
    const endMs = performance.now() + BLOCKED_MS;
    while (performance.now() < endMs) await visitors.progress();
    terms.push([term, (await hosts.leader()).term]);
    project.write("release", "");
    await printed(copy, "released", times);
    visitors.add(host);
  } while (terms.length < 3 && terms.every(([before, after]) => before !== after));
  assert(terms.some(([before, after]) => before === after), `The terms were ${terms.join("; ")}`);
}

async function killLeader(hosts: GuestbookHosts, visitors: Visitors): Promise<void> {
  const { host } = await hosts.leader();
  await hosts.copies.get(host)!.kill();
  await visitors.remove(host);
  await visitors.progress();
  assertEquals(visitors.failed.splice(0).filter((line) => !line.includes(`host ${host}`)), []);
  await hosts.start(host, joining(host));
  visitors.add(host);
}

async function restartAll(hosts: GuestbookHosts, visitors: Visitors): Promise<void> {
  for (const host of [1, 2, 3]) {
    const url = hosts.appUrl(host);
    await visitors.remove(host);
    using request = await beginRequest(`${url}/notes`, {
      method: "POST",
      headers: FORM_HEADERS,
      body: `text=slow${host}`,
    });
    hosts.copies.get(host)!.signal("SIGTERM");
    await until("the stop to begin", () => isRefusing(url));
    assertEquals(await request.finish(), "HTTP/1.1 303 See Other");
    visitors.acknowledged.push(`slow${host}`);
    assertEquals((await hosts.copies.get(host)!.ended).code, 0);
    await hosts.start(host, joining(host));
    visitors.add(host);
    await visitors.progress();
  }
  assertEquals(visitors.failed, []);
}

async function checkNotes(hosts: GuestbookHosts, visitors: Visitors): Promise<void> {
  for (const host of [1, 2, 3]) await visitors.remove(host);
  for (const host of [1, 2, 3]) {
    await using kv = hosts.connect(host);
    const notes = await Array.fromAsync(
      kv.list({ prefix: "deno/default/'notes'/" }),
      ({ value }) => value,
    );
    const stored = new Set(notes);
    assertEquals(stored.size, notes.length);
    assertEquals(visitors.acknowledged.filter((text) => !stored.has(text)), []);
  }
}

async function moveMember(hosts: GuestbookHosts): Promise<void> {
  await hosts.stop(2);
  await hosts.start(2, joining(2).replace("LISTEN=10.0.0.2", "LISTEN=10.0.0.5"));
  await using kv = hosts.connect(1);
  await until(
    "the new URL",
    async () => (await kv.members()).members.some(({ url }) => url === hosts.memberUrl(5)),
  );
}

async function removeMember(hosts: GuestbookHosts): Promise<void> {
  await using kv = hosts.connect(1);
  const { id } = (await kv.members()).members.find(({ url }) => url === hosts.memberUrl(3))!;
  await kv.changeMembers({ remove: [id] });
  const copy = hosts.copies.get(3)!;
  assertEquals((await copy.ended).code, 1);
  assertMatch(copy.stderr, /The app ends: .*removed/);
}

async function cutOffNote(hosts: GuestbookHosts): Promise<void> {
  await hosts.copies.get(2)!.kill();
  using request = await beginRequest(`${hosts.appUrl(1)}/notes`, {
    method: "POST",
    headers: FORM_HEADERS,
    body: "text=cut",
  });
  const [status] = await Promise.all([request.finish(), hosts.stop(1)]);
  assertEquals(status, "HTTP/1.1 503 Service Unavailable");
}

async function useTls(project: Project, hosts: GuestbookHosts): Promise<void> {
  await project.run(
    `deno run -qA --config "${CHECKOUT}deno.json" "${CHECKOUT}cli/main.ts" certs pki n1=127.0.0.3`,
  );
  const files = "RAFTKV_TLS_CERT=pki/n1.crt RAFTKV_TLS_KEY=pki/n1.key RAFTKV_TLS_CA=pki/ca.crt";
  const line = `${files} RAFTKV_DATA=secure HOST=10.0.0.3 ${ALONE.replace(".1:", ".3:")}`;
  const copy = await hosts.start(3, line);
  assertStringIncludes(copy.stdout, hosts.memberUrl(3));
  assertEquals(await sign(hosts.appUrl(3), "secure"), 303);
}
