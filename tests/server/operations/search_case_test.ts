import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";

Deno.test("search ignores case only with ignoreCase, and matches across the key prefix only with wholeKey", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const values = { "users/DB_HOST": 1, "users/77": `${"É".repeat(300)} ZOË ΟΔΟΣ Да`, "users0": 1 };
  for (const [key, value] of Object.entries(values)) await kv.put(key, value);
  const find = async (contains: string, options: object) =>
    (await kv.search({ prefix: "users/", contains, values: true, details: true, ...options }))
      .items;
  const cases = [
    ["db_host", { ignoreCase: true }, "users/DB_HOST"],
    ["zoë οδος дА", { ignoreCase: true }, "users/77"],
    ["users/77", { wholeKey: true }, "users/77"],
    ["S/d", { wholeKey: true, ignoreCase: true }, "users/DB_HOST"],
  ] as const;
  for (const [contains, options, key] of cases) {
    assertEquals((await find(contains, options)).map(({ key }) => key), [key]);
    assertEquals(await find(contains, {}), []);
  }
  for (const ignoreCase of [false, true]) {
    assertEquals(await find("users/", { wholeKey: true, ignoreCase }), []);
  }
  const [[exact], [folded]] = [await find("ZOË", {}), await find("zoë", { ignoreCase: true })];
  assertEquals(folded?.preview, exact?.preview);
});
