// Commands of `etcdctl` that wait on keys that nobody writes, while the cluster goes on.

import { assertEquals } from "@std/assert";
import type { Program } from "../../../support/harness/program.ts";
import { until } from "../../../support/harness/until.ts";
import { ETCDCTL } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { Etcdctl } from "./etcdctl.ts";
import { compactAndRestart, startWithShortHistory } from "./restarts.ts";

/** Runs commands in a cluster, and owns those that go on. */
interface Shell {
  readonly urls: readonly string[];
  run(line: string): Promise<string>;
  start(line: string): Program;
}

/** Makes commands wait. Returns the function that ends their wait and checks them. */
type Waiters = (shell: Shell) => Promise<() => Promise<void>>;

/** Waits for a condition; fails as soon as the command that should bring it about has given up. */
async function achieves(program: Program, isMet: () => boolean | Promise<boolean>): Promise<void> {
  await until("etcdctl", async () => program.hasEnded || await isMet());
  assertEquals(await isMet(), true, program.stderr);
}

function prints(program: Program, text: string): Promise<void> {
  return achieves(program, () => program.stdout.includes(text));
}

async function hasTwoKeys({ run }: Shell, prefix: string): Promise<boolean> {
  return JSON.parse(await run(`get ${prefix} --prefix -w json`)).count === 2;
}

const WAITERS: Readonly<Record<string, Waiters>> = {
  async "lock"(shell) {
    const holder = shell.start("lock --ttl 600 job");
    await prints(holder, "job/");
    const next = shell.start("lock --ttl 600 job");
    await achieves(next, () => hasTwoKeys(shell, "job/"));
    return async () => {
      assertEquals(next.stdout, "");
      holder.signal("SIGINT");
      await prints(next, "job/");
    };
  },

  async "elect"(shell) {
    const first = shell.start("elect primary ada");
    await prints(first, "ada");
    const observer = shell.start("elect --listen primary");
    const second = shell.start("elect primary grace");
    await prints(observer, "ada");
    await achieves(second, () => hasTwoKeys(shell, "primary/"));
    return async () => {
      assertEquals([first.hasEnded, second.stdout], [false, ""], first.stderr);
      first.signal("SIGINT");
      await prints(second, "grace");
      await prints(observer, "grace");
    };
  },

  async "watch"({ run, start }) {
    const { header } = JSON.parse(await run("put quiet before -w json"));
    const watch = start(`watch quiet --rev ${header.revision}`);
    await prints(watch, "before");
    return async () => {
      await run("put quiet after");
      await prints(watch, "after");
      assertEquals(watch.stdout.match(/^(before|after)$/gm), ["before", "after"]);
    };
  },

  async "make-mirror"({ run, start, urls }) {
    const mirror = start(`make-mirror --prefix original/ --dest-prefix copy/ ${urls[0]}`);
    const copies = async (value: string) => {
      await run(`put original/key ${value}`);
      await achieves(mirror, async () => await run("get copy/key --print-value-only") === value);
    };
    await copies("listed");
    await copies("watched");
    return () => copies("after");
  },
};

Deno.test(
  "[system] idle etcdctl lock, elect, watch and make-mirror commands survive a compaction and node restarts",
  needs(ETCDCTL),
  async (t) => {
    await using servers = await startWithShortHistory();
    await using programs = new AsyncDisposableStack();
    const etcdctl = new Etcdctl(servers.urls);
    const shell: Shell = {
      urls: servers.urls,
      run: (line) => etcdctl.run(line),
      start: (line) => programs.use(etcdctl.start(line)),
    };
    const checks = new Map<string, () => Promise<void>>();
    for (const [name, begin] of Object.entries(WAITERS)) checks.set(name, await begin(shell));
    await compactAndRestart(servers);
    for (const [name, check] of checks) await t.step(name, check);
  },
);
