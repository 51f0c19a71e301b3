// The errors and events of an embedded node name options, at its start and later.

import { assertEquals, assertNotMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { KvError } from "@raftkv/client";
import type { NodeId } from "@raftkv/core/raft";
import { RaftKV } from "@raftkv/embed";
import { ConfigError } from "@raftkv/server";
import { FlagRewriter } from "../../../server/embed/wording.ts";
import { explainFence } from "../../../server/membership/stop_errors.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test("a fenced embedded node's advice names options instead of flags, but keeps the raftkv recover command", () => {
  const self = { id: "n1" as NodeId, url: "http://a.test:1" };
  const [lost = "", ...others] =
    (["other_directory", "restored", "other_cluster", "removed"] as const)
      .map((kind) => explainFence({ kind, witness: "n2" as NodeId }, self))
      .map((advice) => new FlagRewriter(new Map()).ofText(advice));
  assertStringIncludes(lost, '`{ join: [URL], replaces: "n1", advertise: "http://a.test:1" }`. If');
  assertStringIncludes(lost, "raftkv recover --force-new-cluster");
  for (const advice of others) assertNotMatch(advice, /--/);
  assertStringIncludes(others.join(), "with `heal: true`, an empty directory");
});

Deno.test("a startup error of RaftKV.open names the option in its message, source and stack", async () => {
  using directory = new TemporaryDirectory();
  const open = () =>
    RaftKV.open({
      directory: ":memory:",
      settings: { rootTokenFile: `${directory.path}/missing` },
    });
  const error = await assertRejects(open, ConfigError, "settings.rootTokenFile: Cannot read");
  assertEquals(error.source, "settings.rootTokenFile");
  assertStringIncludes(error.stack ?? "", error.message);
  const portless = { directory: directory.path, join: ["http://127.0.0.1:1"] };
  await assertRejects(() => RaftKV.open(portless), TypeError, "Give `listen`");
});

Deno.test("an embedded quota_exceeded error names the quotaBytes option instead of the flag", async () => {
  await using kv = await RaftKV.open({
    directory: ":memory:",
    quotaBytes: "1MiB",
    timeoutMs: 60_000,
  });
  const fill = async () => {
    for (let at = 0; at < 10; at++) await kv.put(`${at}`, "x".repeat(500_000));
  };
  assertEquals((await assertRejects(fill, KvError, "raise `quotaBytes`")).code, "quota_exceeded");
});
