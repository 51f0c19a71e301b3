// A second opener of a directory learns the way out, and the guide's recipes for it work.

import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { DirectoryInUseError, PortTakenError } from "@raftkv/server";
import { denoVfs, lockDataDirectory } from "@raftkv/storage";
import { startMember } from "../../../server/embed/member/mod.ts";
import { guideBlock, printed } from "../../examples/guestbook_hosts.ts";
import { CHECKOUT, read } from "../../support/harness/checkout.ts";
import { Ports } from "../../support/harness/ports.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { LINUX, needs, slow } from "../../support/needs.ts";
import { heavy } from "../../support/heavy.ts";

const ANCHOR = "docs/guides/embedding.md#one-owner-for-each-directory";

Deno.test("DirectoryInUseError from open, openKv and openMachine gives fitting advice and links to the guide once", async () => {
  using temporary = new TemporaryDirectory();
  const options = { directory: temporary.path };
  await using _ = await RaftKV.open(options);
  const machine = defineStateMachine({
    initial: () => 0,
    apply: () => ({ state: 0, result: null }),
    query: (state) => state,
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

Deno.test(
  "an opener of a new directory gets DirectoryInUseError while another start has only its lock and the port",
  heavy,
  async () => {
    using temporary = new TemporaryDirectory();
    using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const options = { directory: temporary.path, listen: `127.0.0.1:${taken.addr.port}` };
    const lock = await lockDataDirectory(temporary.path, denoVfs);
    try {
      await assertRejects(() => RaftKV.open(options), DirectoryInUseError);
      await assertRejects(() => RaftKV.openKv(options), DirectoryInUseError);
      await assertRejects(() => startMember(options), DirectoryInUseError);
    } finally {
      lock.release();
    }
    await assertRejects(() => RaftKV.open(options), PortTakenError);
    assertEquals([...Deno.readDirSync(temporary.path)].map(({ name }) => name), ["LOCK"]);
    await using _ = await RaftKV.open({ directory: temporary.path });
  },
);

/** A folder with the modules of the guide. */
class App implements Disposable {
  readonly ports = new Ports();
  readonly directory = new TemporaryDirectory();

  constructor(edit: (text: string) => string = (text) => text) {
    for (const name of ["seed.ts", "shared_store.ts", "reloaded_store.ts"]) {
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

const NATIVE = {
  edit: (text: string) => text,
  count: '(await kv.increment("threads")).value',
  read: '(await kv.get("notes/0"))?.value',
};
const DENO_KV = {
  edit: (text: string) =>
    text.startsWith("// shared_store.ts")
      ? text.replace("RaftKV.open(", "RaftKV.openKv(").replaceAll(/\bconnect\b/g, "openKv")
      : text,
  count:
    '(await kv.atomic().sum(["threads"], 1n).commit(), (await kv.get(["threads"])).value.value)',
  read: '(await kv.get(["none"])).value ?? "Welcome"',
};

for (const [opener, { edit, count, read }] of Object.entries({ open: NATIVE, openKv: DENO_KV })) {
  Deno.test(
    `[system] the threads of deno serve --parallel share one RaftKV.${opener}, and exit on SIGTERM`,
    needs(LINUX),
    async () => {
      using app = new App(edit);
      app.directory.write(
        "main.js",
        `import { kv } from "./shared_store.ts";
      console.log("thread", String(${count}), "node" in kv ? "owns" : "connects");
      export default { fetch: async () => Response.json(${read}) };`,
      );
      const port = `${app.ports.numbers[1]}`;
      await using server = app.deno(
        "serve",
        "--parallel",
        "--host=127.0.0.1",
        "--port",
        port,
        "main.js",
      );
      await printed(server, "thread", 3);
      assertEquals(server.stdout.match(/owns|connects/g)?.sort(), ["connects", "connects", "owns"]);
      assertStringIncludes(server.stdout, "thread 3");
      await using seed = app.deno("run", "seed.ts");
      assertEquals((await seed.ended).code, 0, seed.stderr);
      assertEquals(await (await fetch(`http://127.0.0.1:${port}`)).json(), "Welcome");
      server.signal("SIGTERM");
      await until("the exit", () => server.hasEnded);
      assertEquals((await server.ended).code, 0, server.stderr);
    },
  );
}

Deno.test("[system] a reload of the guide's reloaded_store.ts keeps its store", slow, async () => {
  using app = new App();
  app.directory.write(
    "main.js",
    `const [first, second] = [await import("./reloaded_store.ts"), await import("./reloaded_store.ts?2")];
    console.log(first !== second, first.kv === second.kv);`,
  );
  await using program = app.deno("run", "main.js");
  assertEquals([(await program.ended).code, program.stdout], [0, "true true\n"], program.stderr);
});
