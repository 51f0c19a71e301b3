// A second opener of a directory learns the way out, and the guide's recipes for it work.

import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { DirectoryInUseError } from "@raftkv/server";
import { guideBlock } from "../../examples/guestbook_hosts.ts";
import { CHECKOUT, read } from "../../support/harness/checkout.ts";
import { Ports } from "../../support/harness/ports.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";

const ANCHOR = "docs/guides/embedding.md#one-owner-for-each-directory";

Deno.test("DirectoryInUseError tells each kind of embedded opener what to do, once", async () => {
  using temporary = new TemporaryDirectory();
  const options = { directory: temporary.path };
  await using _ = await RaftKV.open(options);
  const machine = defineStateMachine({
    name: "none",
    initial: () => 0,
    apply: () => ({ state: 0, result: null }),
  });
  const openers = [
    [() => RaftKV.open(options), "with `listen`, and let the others connect"],
    [() => RaftKV.openKv(options), "with `listen`, and let the others connect"],
    [() => RaftKV.openMachine(machine, options), "Let one program own it"],
  ] as const;
  for (const [open, advice] of openers) {
    const error = await assertRejects(open, DirectoryInUseError, advice);
    assertMatch(error.message, /^Cannot open data directory ".+": \w+ process has it open\. Let/);
    assertEquals([error.message.split(ANCHOR).length, error.directory], [2, temporary.path]);
    assertStringIncludes(error.stack ?? "", error.message);
  }
  assertStringIncludes(read("docs/guides/embedding.md"), "\n## One owner for each directory\n");
});

/** A folder with the guide's `seed.ts` and `shared_store.ts`. */
class App implements Disposable {
  readonly ports = new Ports();
  readonly directory = new TemporaryDirectory();

  constructor(edit: (text: string) => string = (text) => text) {
    for (const name of ["seed.ts", "shared_store.ts"]) {
      const text = guideBlock(`// ${name}`).replace("8091", `${this.ports.numbers[0]}`);
      this.directory.write(name, edit(text));
    }
  }

  deno(command: string, ...args: readonly string[]): Program {
    const flags = ["-qA", "--config", `${CHECKOUT}deno.json`];
    return new Program(Deno.execPath(), [command, ...flags, ...args], {
      cwd: this.directory.path,
      env: { RAFTKV_ROOT_TOKEN: "the-root-token-of-the-test", DENO_JOBS: "3" },
    });
  }

  [Symbol.dispose](): void {
    this.ports[Symbol.dispose]();
    this.directory[Symbol.dispose]();
  }
}

slow.test("the threads of deno serve --parallel and a seed script share one store", async () => {
  using app = new App();
  app.directory.write(
    "main.ts",
    `import { kv } from "./shared_store.ts";
    console.log("thread", (await kv.increment("threads")).value, "node" in kv ? "owns" : "connects");
    export default { fetch: async () => Response.json((await kv.get("notes/0"))?.value) };`,
  );
  const port = `${app.ports.numbers[1]}`;
  await using server = app.deno(
    "serve",
    "--parallel",
    "--host=127.0.0.1",
    "--port",
    port,
    "main.ts",
  );
  await until("three threads", () => server.hasEnded || server.stdout.split("thread").length === 4);
  const roles = server.stdout.match(/owns|connects/g)?.sort();
  assertEquals(roles, ["connects", "connects", "owns"], server.stderr);
  assertStringIncludes(server.stdout, "thread 3");
  await using seed = app.deno("run", "seed.ts");
  assertEquals((await seed.ended).code, 0, seed.stderr);
  assertEquals(await (await fetch(`http://127.0.0.1:${port}`)).json(), "Welcome");
});

const INTERFACES = {
  "RaftKV.open": (text: string) => text,
  "RaftKV.openKv": (text: string) =>
    text.replace("RaftKV.open(", "RaftKV.openKv(").replaceAll(/\bconnect\b/g, "openKv"),
};

for (const [opener, edit] of Object.entries(INTERFACES)) {
  slow.test(`a reload of the guide's shared_store.ts keeps the store of ${opener}`, async () => {
    using app = new App(edit);
    app.directory.write(
      "main.ts",
      `const [first, second] = [await import("./shared_store.ts"), await import("./shared_store.ts?2")];
      console.log(first !== second, first.kv === second.kv, "node" in second.kv);
      await first.kv.close();`,
    );
    await using program = app.deno("run", "main.ts");
    assertEquals(
      [(await program.ended).code, program.stdout],
      [0, "true true true\n"],
      program.stderr,
    );
  });
}
