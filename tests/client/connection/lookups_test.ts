import { assertEquals } from "@std/assert";
import { ProbingDnsTracker } from "../../../client/runtime/deno_lookups.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

function standIns() {
  const answers: ((hasAddress: boolean) => void)[] = [];
  const time = new VirtualTime();
  const lookups = new ProbingDnsTracker(
    () => new Promise((resolve) => answers.push(resolve)),
    time,
  );
  return { answers, time, lookups };
}

Deno.test("a host suspected of DNS trouble has one lookup at a time, which does not block other hosts", async () => {
  const { answers, time, lookups } = standIns();
  for (const port of [1, 2]) lookups.onRedial(`http://n1.test:${port}`);
  assertEquals(
    lookups.waitReasonOf("http://n1.test"),
    "DNS has not answered the lookup of n1.test",
  );
  assertEquals([answers.length, lookups.waitReasonOf("http://n2.test")], [1, null]);
  answers[0]!(false);
  await time.settle();
  assertEquals(lookups.waitReasonOf("http://n1.test"), null);
  lookups.onRedial("http://n1.test");
  assertEquals(answers.length, 2);
});

Deno.test("a successful DNS lookup unblocks waiting dials", async () => {
  const { answers, time, lookups } = standIns();
  lookups.onRedial("http://n1.test");
  answers[0]!(true);
  await time.settle();
  lookups.onRedial("http://n1.test");
  assertEquals([answers.length, lookups.waitReasonOf("http://n1.test")], [1, null]);
  await time.pass(1_000);
  lookups.onRedial("http://n1.test");
  assertEquals(answers.length, 2);
});

Deno.test("a DNS lookup that throws, as without permission, does not block dials", async () => {
  const time = new VirtualTime();
  const lookups = new ProbingDnsTracker(() => Promise.reject(new Error("No permission")), time);
  lookups.onRedial("http://n1.test");
  await time.settle();
  assertEquals(lookups.waitReasonOf("http://n1.test"), null);
});

Deno.test("an IP address is never looked up in DNS", () => {
  const { answers, lookups } = standIns();
  for (const url of ["http://127.0.0.9:1", "http://[::1]:1"]) lookups.onRedial(url);
  assertEquals(answers, []);
});
