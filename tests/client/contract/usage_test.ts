import { assertEquals } from "@std/assert";
import { Usage } from "./usage.ts";

class Handle {
  readonly #signal = new AbortController().signal;
  get signal(): AbortSignal {
    return this.#signal;
  }
  close(): void {}
  [Symbol.dispose](): void {
    this.close();
  }
}

Deno.test("the Usage tracker reports a method or property as unused until the caller itself calls or reads it", async () => {
  const usage = new Usage();
  const given = { open: () => Promise.resolve(new Handle()), auth: { status() {} }, added() {} };
  const client = usage.track(given, "client");
  assertEquals(usage.unused, ["client.open", "client.auth", "client.added"]);
  const handle = await client.open();
  handle[Symbol.dispose]();
  assertEquals([handle.signal.aborted, typeof client.auth.status], [false, "function"]);
  assertEquals(usage.unused, ["client.added", "Handle.close", "client.auth.status"]);
});
