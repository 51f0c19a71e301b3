import { assertEquals } from "@std/assert";
import { isSocketOperation, OPERATION_NAMES, specOf } from "@raftkv/core/api";
import { appUnderTest } from "../app_under_test.ts";
import { open, withNode } from "../ws_client.ts";

const DOCUMENT = Deno.readTextFileSync(new URL("../../../docs/websocket.md", import.meta.url));

/** The cells of the first table under a heading, without its first two rows. */
function tableUnder(heading: string): string[][] {
  const section = DOCUMENT.split(`\n## ${heading}\n`)[1]?.split("\n## ")[0] ?? "";
  const rows = section.split("\n").filter((line) => line.startsWith("|"));
  return rows.slice(2).map((row) => row.split("|").slice(1, -1).map((cell) => cell.trim()));
}

Deno.test("a node's responses match the example exchanges in docs/websocket.md", () =>
  replay(DOCUMENT, 7));

Deno.test("a node's responses for keys, leases, watches and invalid messages match transcript.txt", () =>
  replay(Deno.readTextFileSync(new URL("transcript.txt", import.meta.url)), 37));

/** Sends the lines that begin with `→`, and expects the `count` lines that begin with `←`. */
async function replay(transcript: string, count: number): Promise<void> {
  await withNode(async ({ url, service }) => {
    await using client = open(url);
    const lines = transcript.split("\n").filter((line) => /^[→←] /.test(line));
    const follow = (leaderId: string, term: number) => {
      Object.assign(service, { leaderId, term });
      service.onTurn();
    };
    let said = 0;
    for (const line of lines) {
      const text = line.slice(2);
      if (line.startsWith("→ ")) {
        client.send(text);
        continue;
      }
      said++;
      const isOfLeader = text.includes('"type":"leader"');
      if (isOfLeader) follow("n3", 8);
      let message = await client.next();
      // A quiet watch has its bookmark as often as it asked for.
      while (message.type === "bookmark" && !text.includes("bookmark")) {
        message = await client.next();
      }
      if (message.type !== "hello") assertEquals(JSON.stringify(message), text);
      else assertEquals(Object.keys(message), Object.keys(JSON.parse(text.replace("{…}", "{}"))));
      if (!isOfLeader) continue;
      follow("n2", 7);
      await client.next();
    }
    assertEquals(said, count);
  });
}

Deno.test("/reference shows the WebSocket op of each route, and docs/websocket.md lists the socket-only ops", async () => {
  const expected = [...OPERATION_NAMES.filter(isSocketOperation), "watch" as const].map((op) => {
    const { method, path } = specOf(op);
    return `${op} ${method.toLowerCase()} ${path}`;
  });
  const page = await (await appUnderTest().request("/reference")).text();
  const shown = page.split("<article ").flatMap((article) => {
    const [, op] = /WebSocket op: <code>(\w+)/.exec(article) ?? [];
    const [, method, path] = /">(\w+)<\/span> <code>([^<]+)/.exec(article) ?? [];
    return op === undefined ? [] : [`${op} ${method} ${path}`];
  });
  assertEquals(shown.sort(), expected.sort());
  const others = tableUnder("Operations").slice(0, 3).map(([op]) => op);
  assertEquals(others, ["`cancel`", "`authenticate`", "`ping`"]);
});
