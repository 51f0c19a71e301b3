// Values through every command that shows, writes or compares them: they stay what they are.

import { assertEquals, assertMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { FakeSurroundings } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

/** JSON that JavaScript numbers and objects would change. */
const ODD: Readonly<Record<string, string>> = {
  big: "12345678901234567890",
  doubled: '{"a":1,"a":2}',
  huge: "1e400",
  id: '{"id":9007199254740993,"__proto__":{"x":1}}',
  ordered: '{"b":1,"2":1,"1":1}',
  price: "2.50",
  surrogate: '"\\ud800x"',
  zero: "-0",
};
const LINES = Object.entries(ODD).map(([key, json]) => `{"key":"${key}","value":${json}}\n`);

Deno.test("put, get, list and export preserve JSON text exactly, including large numbers", () =>
  withNode(async ({ command }) => {
    for (const [key, json] of Object.entries(ODD)) {
      assertEquals((await command(`put --value-json ${key} -- ${json}`)).code, 0);
      assertEquals((await command(`get ${key}`)).stdout, `${key} = ${json}\n`);
      assertEquals((await command(`get ${key} --raw`)).stdout, json);
      assertMatch((await command(`get ${key} --json`)).stdout, valueOf(json));
      assertMatch((await command(`list ${key} --json`)).stdout, valueOf(json));
    }
    assertEquals((await command("export")).stdout, LINES.join(""));
  }));

Deno.test("import and export round-trip exact values, binary values and unusual keys", () =>
  withNode(async ({ command, kv }) => {
    const others = [
      '{"key":"\\u0000\\n","value":1}\n',
      '{"key":".","value":2}\n',
      '{"key":"..","value":3}\n',
      '{"key":"logo","value":"iVBORw0KGgo=","encoding":"base64"}\n',
    ];
    const stdin = [...others, ...LINES].join("");
    assertMatch((await command("import -", { stdin })).stdout, /^stored 12 pairs/);
    const { stdout } = await command("export");
    assertEquals(stdout.split("\n").sort(), stdin.split("\n").sort());
    assertEquals((await kv.get("logo"))?.bytes, Uint8Array.fromBase64("iVBORw0KGgo="));
  }));

Deno.test("put, increment, get, list and del accept dot keys and keys with control characters", () =>
  withNode(async ({ env }) => {
    for (const key of [".", "..", "a\nb\x1b"]) {
      const ran = async (...args: string[]) => {
        const surroundings = new FakeSurroundings(args, { env });
        assertEquals(await run(surroundings), 0, `${args}: ${surroundings.stderr.text}`);
        return surroundings.stdout.text;
      };
      await ran("put", key, "5", "--value-json");
      assertMatch(await ran("increment", key), / = 6\n$/);
      assertEquals(JSON.parse(await ran("get", key, "--json")).key, key);
      assertEquals(JSON.parse(await ran("list", key, "--json")).key, key);
      assertMatch(await ran("del", key), /^deleted/);
    }
  }));

Deno.test("txn compares, writes and prints large numbers without losing precision", () =>
  withNode(async ({ command, kv }) => {
    await command("put id 1234567890123456789 --value-json");
    const stdin = `{
      "compare": [
        {"key": "id", "target": "value", "value": 1234567890123456789},
        {"key": "id", "target": "version", "value": 1.0}
      ],
      "success": [
        {"get": {"key": "id"}},
        {"put": {"key": "next", "value": {"id": 1234567890123456790}}},
        {"put": {"key": "logo", "value": "/w==", "encoding": "base64"}},
        {"increment": {"key": "count", "delta": 9007199254740993}}
      ]
    }`;
    const { stdout } = await command("txn -", { stdin });
    assertMatch(stdout, /^success .*\n.*"value":1234567890123456789,/);
    assertMatch((await command("txn - --json", { stdin })).stdout, valueOf("1234567890123456789"));
    assertEquals((await command("get next --raw")).stdout, '{"id":1234567890123456790}');
    assertEquals((await command("get count --raw")).stdout, "18014398509481986");
    assertEquals((await kv.get("logo"))?.bytes, Uint8Array.of(255));
  }));

Deno.test("watch and diff print new and previous values exactly as they were written", () =>
  withNode(async ({ env, kv, command }) => {
    const { revision } = await kv.put("id", 0);
    await command("put id 1234567890123456789 --value-json");
    await command("put id 2.50 --value-json");
    await kv.put("id", Uint8Array.of(255));
    const range = `${revision + 1} ${revision + 2}`;
    assertEquals(
      (await command(`diff ${range}`)).stdout,
      "- id = 1234567890123456789\n+ id = 2.50\n",
    );
    assertMatch((await command(`diff ${range} --json`)).stdout, valueOf("1234567890123456789"));
    const watch = new FakeSurroundings(["watch", "--from", `${revision + 2}`, "--prev"], { env });
    const { stdout } = watch;
    const write = stdout.write.bind(stdout);
    stdout.write = async (text) => {
      await write(text);
      if (stdout.text.split("\n").length > 2) watch.stop("interrupt");
    };
    assertEquals(await run(watch), 0);
    assertEquals(stdout.text.split("\n"), [
      `${revision + 2} put id = 2.50 (was 1234567890123456789)`,
      `${revision + 3} put id = base64:/w== (was 2.50)`,
      "",
    ]);
  }));

Deno.test("put --file and get round-trip binary and text files exactly", () =>
  withNode(async ({ command, kv }) => {
    const logo = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a);
    const files = { "logo.png": logo, "note.txt": "\ufeffZoë\r\n", "n.json": "\ufeff 1e400\r\n" };
    assertEquals((await command("put logo --file logo.png", { files })).code, 0);
    assertEquals((await command("get logo --raw")).stdoutBytes, logo);
    assertEquals((await command("get logo")).stdout, "logo = base64:iVBORw0KGgo=\n");
    assertEquals((await command("put note --file note.txt", { files })).code, 0);
    assertEquals((await kv.get("note"))?.value, files["note.txt"]);
    assertEquals((await command("put n --file n.json --value-json", { files })).code, 0);
    assertEquals((await command("get n")).stdout, "n = 1e400\n");
    assertEquals((await command("put logo2 --file=-", { stdin: logo })).code, 0);
    assertEquals((await command("get logo2 --raw")).stdoutBytes, logo);
    assertEquals((await command("put x")).code, 2);
    assertEquals((await command("put x 1 --file logo.png", { files })).code, 2);
    const refused = await command("put x -", { stdin: logo });
    assertMatch(
      refused.stderr,
      /^error: Cannot store standard input: .* neither UTF-8 .* use --file/,
    );
  }));

Deno.test("import skips exported locks and leased keys instead of making them permanent", () =>
  withNode(async ({ command, kv }) => {
    await using _lock = await kv.lock("invoices");
    await kv.put("session", "me", { ttl: 60 });
    await kv.put("stays", 1);
    const { stdout } = await command("export");
    assertMatch(stdout, /"key":"session","value":"me","lease":"\d+"/);
    // As exports without the lease have it.
    const old = stdout.replaceAll(/,"lease":"\d+"/g, "").replace(/.*"session".*\n/, "");
    await withNode(async (other) => {
      const { stdout: told } = await other.command("import -", { stdin: stdout + old });
      assertMatch(told, /^stored 2 pairs in .*; skipped 3 keys with a lease\n$/);
      assertEquals((await Array.fromAsync(other.kv.list())).map(({ key }) => key), ["stays"]);
      await using _free = await other.kv.lock("invoices", { timeoutMs: 30_000 });
    });
  }));

/** The field `value` with this text. */
function valueOf(json: string): RegExp {
  return new RegExp(`"value":${json.replaceAll(/[^\w"]/g, "\\$&")}[,}]`);
}
