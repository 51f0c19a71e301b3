// A terminal shows what a value is, and a pipe keeps its forms.

import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { run } from "@raftkv/cli";
import { rawJson } from "@raftkv/client";
import { formatBytesPreview, hexdump } from "../../../cli/terminal/binary.ts";
import { formatValueForTerminal } from "../../../cli/terminal/printable.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { needs } from "../../support/needs.ts";
import { FakeSurroundings, raftkv } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

const bytesOf = (text: string) => Uint8Array.from(text, (each) => each.charCodeAt(0));
const POD = bytesOf("k8s\0\n\x02v1\x12\x03Pod\xff\x1b[2Jnginx");
const READABLE = "23 bytes |k8s...v1..Pod..[2Jnginx|";
const TERMINAL = { isTerminal: true };

Deno.test("formatValueForTerminal quotes strings so that they cannot be mistaken for numbers, JSON or bytes", () => {
  const shown = {
    "5": "5",
    '"5"': '"5"',
    '"true"': '"true"',
    '"null"': '"null"',
    '""': '""',
    '"pg "': '"pg "',
    '"pg"': "pg",
    '"10.0.0.1"': "10.0.0.1",
    '"\\"5\\""': `'"5"'`,
    '{"a":1}': '{"a":1}',
    '"{\\"a\\":1}"': `'{"a":1}'`,
    "\"'5'\"": `"'5'"`,
    '"1 byte |a|"': '"1 byte |a|"',
    '"a\\nb"': '"a\\nb"',
    '"k8s\\u0000\\u0012Pod"': "8 bytes |k8s..Pod|",
  };
  for (const [json, text] of Object.entries(shown)) {
    assertEquals(formatValueForTerminal({ key: "k", raw: rawJson(json) }), text);
  }
});

Deno.test("formatBytesPreview replaces control and bidirectional characters with dots", () => {
  const bytes = new TextEncoder().encode("Zoë\x1b\x9b\u202e\u2028\u0301\u05d0\r東");
  assertEquals(formatBytesPreview(bytes), `${bytes.length} bytes |Zoë.......東|`);
});

Deno.test("hexdump uses shorter rows on a narrow terminal", () => {
  assertEquals(hexdump(POD, 60)[1], "00000008  12 03 50 6f 64 ff 1b 5b  |..Pod..[|");
});

Deno.test("[system] hexdump matches the output of hexdump -C", needs("hexdump"), async () => {
  using files = new TemporaryDirectory();
  const all = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  for (const bytes of [POD, all, all.subarray(0, 8), new Uint8Array(100), new Uint8Array(64)]) {
    await Deno.writeFile(`${files.path}/value`, bytes);
    const args = ["-C", `${files.path}/value`];
    const stdout = await runOrThrow("hexdump", args, { env: { LC_ALL: "C" } });
    assertEquals(`${hexdump(bytes, 80).join("\n")}\n`, stdout);
  }
});

Deno.test("commands show the readable parts of binary values on a terminal, and an encoded form in a pipe", async () => {
  using data = new TemporaryDirectory();
  await withNode(async ({ command, kv, env }) => {
    await kv.put("pod", POD);
    const files = {
      "txn": '{"success": [{"get": {"key": "pod"}}, {"range": {"prefix": "p"}}]}',
      "export": (await command("export")).stdout,
    };
    for (
      const line of [
        "list",
        "history pod",
        "diff 1 2",
        "txn txn",
        "import export --dry-run --show-values",
      ]
    ) {
      const shown = await command(line, { ...TERMINAL, files });
      assertStringIncludes(shown.stdout, `pod = ${READABLE}`, line);
      const piped = await command(line, { files });
      assertStringIncludes(piped.stdout, POD.toBase64(), line);
      assertNotMatch(piped.stdout, /nginx/, line);
    }
    assertEquals((await command("get pod", TERMINAL)).stdout.split("\n"), [
      "pod = 23 bytes",
      "00000000  6b 38 73 00 0a 02 76 31  12 03 50 6f 64 ff 1b 5b  |k8s...v1..Pod..[|",
      "00000010  32 4a 6e 67 69 6e 78                              |2Jnginx|",
      "00000017",
      "",
    ]);
    assertEquals((await command("get pod")).stdout, `pod = base64:${POD.toBase64()}\n`);
    assertEquals((await command("get pod --raw", TERMINAL)).stdoutBytes, Uint8Array.of(...POD, 10));
    assertEquals(
      JSON.parse((await command("get pod --json", TERMINAL)).stdout).value,
      POD.toBase64(),
    );

    const { revision } = await kv.put("pod", POD.with(3, 1));
    assertMatch(
      (await command("diff 2", TERMINAL)).stdout,
      /^- 0{8} {2}6b 38 73 00 .*\n\+ 0{8} {2}6b 38 73 01 .*\n$/m,
    );
    const watcher = new FakeSurroundings(["watch", "--from", `${revision}`, "--prev"], {
      ...TERMINAL,
      env,
    });
    const watching = run(watcher);
    await until("the change", () => watcher.stdout.text !== "");
    watcher.stop("interrupt");
    await watching;
    assertEquals(watcher.stdout.text, `${revision} put pod = ${READABLE} (was ${READABLE})\n`);

    await command('put deno/app/["logo"] --value-deno Uint8Array[80,78,71,0]');
    assertStringIncludes((await command("list deno/", TERMINAL)).stdout, "4 bytes |PNG.|");
    assertStringIncludes((await command("list deno/")).stdout, "Uint8Array [80, 78, 71, 0]");

    await using _ = await kv.elect("cron", { value: "5" });
    assertMatch((await command("elect cron", TERMINAL)).stdout, /^"5" /);
    assertMatch((await command("elect cron")).stdout, /^5 /);
  }, { data: data.path });
  assertStringIncludes((await raftkv(["wal", "dump", data.path], TERMINAL)).stdout, READABLE);
  assertStringIncludes((await raftkv(["wal", "dump", data.path])).stdout, POD.toBase64());
});
