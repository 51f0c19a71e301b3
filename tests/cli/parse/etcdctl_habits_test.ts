// Each command and flag of etcdctl works, or is answered with our form.

import { assert, assertEquals, assertGreater, assertMatch, assertRejects } from "@std/assert";
import { UsageError } from "../../../cli/failures.ts";
import { findCommand, parseLine, splitOffCommandName } from "../../../cli/parse/arguments.ts";
import { ETCDCTL_TRANSLATION_RULES } from "../../../cli/parse/etcdctl_habits.ts";
import { translateIfEtcdctl } from "../../../cli/run.ts";
import { ETCDCTL } from "../../support/etcd/servers.ts";
import { needs } from "../../support/needs.ts";
import { run } from "../../../tools/run.ts";
import { withNode } from "../in_process_node.ts";

/** @throws if the program knows no such command or flag */
async function checkIsOurs(args: readonly string[]): Promise<void> {
  const { name = "", rest } = splitOffCommandName(args);
  await parseLine(await findCommand({ name, rest }), rest);
}

/** @throws unless a line is ours, has a translation, or gets an answer */
async function checkIsHandled(args: readonly string[]): Promise<void> {
  try {
    await checkIsOurs(await translateIfEtcdctl(args) ?? args);
  } catch (error) {
    assertMatch((error as Error).message, /^Unsupported .* of etcdctl: /, args.join(" "));
  }
}

async function helpOf(command: readonly string[]): Promise<string> {
  const { stdout, stderr } = await run(ETCDCTL, [...command, "--help"]);
  return stdout + stderr;
}

Deno.test(
  "[system] every command and flag in etcdctl's help is accepted, translated or rejected with an explanation",
  needs(ETCDCTL),
  async () => {
    const [, list = ""] = (await helpOf([])).split(/^(?:COMMANDS|OPTIONS):$/m);
    const commands = Array.from(list.matchAll(/^\t([a-z -]+)\t/gm), ([, path]) => path!.split(" "));
    assertGreater(commands.length, 45);
    for (const command of commands.filter(([name]) => name !== "help")) {
      await checkIsHandled(command);
      const flags = [
        ...(await helpOf(command)).matchAll(/^ {2}(?:(-\w),| {3}) (--[a-z-]+)(\[?)=/gm),
      ];
      assertGreater(flags.length, 15, command.join(" "));
      for (const [, short, long, isSwitch] of flags) {
        for (const flag of [long!, ...short ? [short] : []]) {
          await checkIsHandled([...command, flag, ...isSwitch ? [] : ["7"]]);
        }
      }
    }
  },
);

Deno.test("every etcdctl compatibility entry translates to a valid command or gives advice that names existing commands", async () => {
  for (const habit of ETCDCTL_TRANSLATION_RULES) {
    const [, paths = "", flag] = /^([a-z |-]*?) ?(--\S+)?$/.exec(habit.typed) ?? [];
    for (const path of (paths || "get").split("|")) {
      const args = [...path.split(" "), ...flag ? [flag.replace("*", "7")] : []];
      if ("means" in habit) {
        await checkIsOurs(await translateIfEtcdctl(args) ?? args);
        continue;
      }
      await assertRejects(() => translateIfEtcdctl(args), UsageError, habit.answer, habit.typed);
      for (
        const [, named = ""] of habit.answer.matchAll(
          /raftkv ((?:lease|member|role|token) [a-z]+|[a-z]+)/g,
        )
      ) {
        await checkIsOurs(named.split(" "));
      }
    }
  }
});

Deno.test("translateIfEtcdctl converts etcdctl command lines to raftkv command lines", async () => {
  const lines = {
    "get a --prefix --keys-only --limit 0 --rev=0": "list a --keys-only",
    "get --prefix=true a --count-only --rev 5 -w fields": null,
    "get --prefix a --count-only --rev 5 --consistency s": "count a --at=5 --stale",
    "get a --prefix=false --print-value-only": "get a --raw",
    "--endpoints x:1 -wjson --rev 5 get get": "get --endpoints x:1 --json --at=5 get",
    "get --prefix -- --rev": "list -- --rev",
    "list --prefix a": "list a",
    "--cert c --key k endpoint status --cluster -w table": "status --client-cert=c --client-key=k",
    "watch --key a --rev 3 --prev-kv": "watch --key a --from=3 --prev",
    "lease timetolive 5 --keys": "lease show 5",
    "lock l --command-timeout 9s -- grep -w json": "lock l --timeout=9s -- grep -w json",
    "del a --keepalive-time --dry-run": "del a --dry-run",
  };
  for (const [line, ours] of Object.entries(lines)) {
    const translate = () => translateIfEtcdctl(line.split(" "));
    if (ours === null) await assertRejects(translate, UsageError, "JSON with --json");
    else assertEquals((await translate())?.join(" "), ours);
  }
  for (const line of ["watch --key a", "serve --cert c", "import url --user u", "put a --bogus"]) {
    assertEquals(await translateIfEtcdctl(line.split(" ")), null, line);
  }
});

Deno.test("etcdctl-style commands work, and never delete more than they would with etcdctl", (t) =>
  withNode(async ({ command, kv }) => {
    await t.step(
      "put without a value stores piped stdin unchanged, and rejects empty stdin",
      async () => {
        const stdin = Uint8Array.of(0xff, 0xfe, 0x41, 0);
        assertEquals((await command("put a", { stdin })).code, 0);
        for (const given of [{ stdin: "" }, { stdin: "x", isTerminal: true }]) {
          assertMatch((await command("put a", given)).stderr, /KEY - for standard input/);
        }
        assertEquals((await command("get a --print-value-only")).stdoutBytes, stdin);
        assertEquals(
          JSON.parse((await command("get b -w json")).stderr).error.code,
          "key_not_found",
        );
      },
    );

    await t.step(
      "put notes that it read stdin, unless stdin was requested explicitly",
      async () => {
        const given = { stdin: "b 2\nc 3\n" };
        assertMatch(
          (await command("put a", given)).stderr,
          /^note: read 8 bytes from standard input/,
        );
        assertEquals(
          JSON.parse((await command("put a --json", given)).stdout).source,
          "standard input",
        );
        for (const line of ["put a -", "put a --file=-", "put a 1"]) {
          assertEquals((await command(line, given)).stderr, "", line);
        }
      },
    );

    await t.step(
      "del with an etcdctl-style range or --prefix=0 deletes only the named keys",
      async () => {
        for (const key of ["ab", "b", "c"]) await kv.put(key, 1);
        for (const line of ["del a c -w json", "del a --from-key", "del a --prefix=maybe"]) {
          assertEquals((await command(line)).code, 2, line);
        }
        const asked = await command("del a c", { isTerminal: true, stdin: "no\n" });
        assertMatch(`${asked.code} ${asked.stderr}`, /^1 warning: unlike etcdctl del/);
        assertEquals(await kv.count(), 4);
        assertMatch((await command("del a --prefix=0")).stdout, /^deleted a at/);
        assertEquals((await command("del c b", { isTerminal: true })).stderr, "");
        await kv.put("a", 1);
        assertMatch((await command("del a z")).stderr, /^note: unlike etcdctl del/);
        assertEquals((await command("get --prefix a")).stdout, "ab = 1\n");
      },
    );

    await t.step(
      "role add is rejected and leaves an existing role's permissions intact",
      async () => {
        await command("role put shop --read shop/");
        assertEquals((await command("role add shop")).code, 2);
        assertMatch((await command("role list")).stdout, /shop\//);
      },
    );

    await t.step("lease ids are accepted in etcdctl's hexadecimal form", async () => {
      const id = (await command("lease grant 1h")).stdout.trim();
      const hex = BigInt(id).toString(16).padStart(16, "0");
      await command(`put leased 1 --lease ${hex}`);
      assertMatch((await command(`lease timetolive ${hex} --keys`)).stdout, /\nleased\n$/);
      assertMatch((await command("lease show 0000000000000010")).stderr, /No such lease: 16;/);
    });

    await t.step("errors for --user and --password do not print the password", async () => {
      for (const flag of ["--user root:hunter2", "--user=root:hunter2", "--password=hunter2"]) {
        const { stderr } = await command(`${flag} get a`);
        assert(stderr.includes("RAFTKV_TOKEN") && !stderr.includes("hunter2"), stderr);
      }
    });
  }));
