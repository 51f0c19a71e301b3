import { assertEquals } from "@std/assert";
import type { DnsLookupFunction } from "../../../client/runtime/node_api.ts";
import { CachingDnsResolver } from "../../../client/runtime/node_lookups.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

/** Returns lookups that have found the address `old`, and whose further answers the test gives. */
async function afterFirstLookup() {
  const time = new VirtualTime();
  const answers: Parameters<DnsLookupFunction>[2][] = [];
  const lookups = new CachingDnsResolver((_name, _options, onDone) => answers.push(onDone), time);
  const lookUp = () =>
    new Promise((resolve) =>
      lookups.lookup("n1.test", {}, (error, found) => resolve(error ?? found))
    );
  const first = Promise.all([lookUp(), lookUp()]);
  await time.pass(5_000);
  assertEquals(
    lookups.waitReasonOf("https://n1.test"),
    "DNS has not answered the lookup of n1.test",
  );
  assertEquals(answers.length, 1);
  answers.pop()!(null, "old");
  assertEquals(await first, ["old", "old"]);
  return { time, answers, lookups, lookUp };
}

Deno.test("a slow DNS lookup falls back to the last known address, and its result serves later connections", async () => {
  const { time, answers, lookups, lookUp } = await afterFirstLookup();
  for (let count = 0; count < 3; count++) assertEquals(await time.run(lookUp()), "old");
  assertEquals([time.nowMs(), answers.length], [6_000, 1]);
  assertEquals(lookups.waitReasonOf("https://n1.test"), null);
  answers.pop()!(null, "new");
  assertEquals(await time.run(lookUp()), "new");
});

Deno.test("the last known address is used after EAI_AGAIN, but not after ENOTFOUND", async () => {
  const { answers, lookUp } = await afterFirstLookup();
  for (const code of ["EAI_AGAIN", "ENOTFOUND"]) {
    const error = Object.assign(new Error(code), { code });
    const found = lookUp();
    answers.pop()!(error);
    assertEquals(await found, code === "EAI_AGAIN" ? "old" : error);
  }
});

Deno.test("a failed first DNS lookup fails all its waiters, and the next connection starts a new lookup", () => {
  const answers: Parameters<DnsLookupFunction>[2][] = [];
  const lookups = new CachingDnsResolver(
    (_, __, onDone) => answers.push(onDone),
    new VirtualTime(),
  );
  const errors: (Error | null)[] = [];
  const lookUp = () => lookups.lookup("n1.test", {}, (error) => errors.push(error));
  lookUp();
  lookUp();
  const failure = Object.assign(new Error("EAI_AGAIN"), { code: "EAI_AGAIN" });
  answers.pop()!(failure);
  assertEquals(errors, [failure, failure]);
  assertEquals(lookups.waitReasonOf("https://n1.test"), null);
  lookUp();
  assertEquals(answers.length, 1);
});
