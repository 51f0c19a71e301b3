// Times and durations, wherever people type them.

import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { run } from "@raftkv/cli";
import { ConfigError, loadNodeConfig, NODE_SETTINGS } from "@raftkv/server";
import { UsageError } from "../../../cli/failures.ts";
import { parseRevisionOrTime } from "../../../cli/parse/revision_or_time.ts";
import { parseDays } from "../../../cli/parse/units.ts";
import { GoldenArchive } from "../../support/harness/golden_archive.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { FakeSurroundings, raftkv } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

/** A Tuesday, an hour ahead of UTC. */
const now = Temporal.ZonedDateTime.from("2027-01-05T15:00[Europe/Berlin]");
const parse = (text: string) => parseRevisionOrTime(text, "--at", { now });

Deno.test("parseRevisionOrTime accepts a revision or a relative time such as 2 days ago", () => {
  assertEquals([parse("12"), parse("now")], [{ revision: 12 }, { agoMs: 0 }]);
  for (const text of ["48h", "2 days", "2  days ago", "-2d", "now-2d", "now - 2d", "1d24h"]) {
    assertEquals(parse(text), { agoMs: 172_800_000 }, text);
  }
});

Deno.test("parseRevisionOrTime accepts dates and times in common formats", () => {
  const spellings = {
    "2027-01-04T09:30:00Z": [
      "2027-01-04T09:30:00.000Z|2027-01-04 04:30-05:00|20270104T093000Z|2027-01-04T10:30",
      "2027-01-04 10:30|2027/1/4 10:30|2027-01-04 09:30 UTC|2027-01-04 10:30:00 +0100",
      "2027-01-04 04:30 America/New_York|2027-01-04T04:30[America/New_York]|@1799055000",
      "yesterday 10:30|Yesterday at 10:30 AM|10:30 yesterday|Jan 4 10:30|4th January 2027 10:30",
      "Mon, 04 Jan 2027 09:30:00 GMT|Mon Jan  4 09:30:00 UTC 2027|January 4, 2027, 10:30am",
    ],
    "2027-01-03T23:00:00Z": ["yesterday|2027-01-04|4 Jan|yesterday 12am"],
    "2027-01-04T23:00:00Z": ["today|midnight|0:00"],
    "2027-01-05T13:00:00Z": ["14:00|2pm|2 PM|2:00pm|today 14:00:00|13:00Z|13:00 utc|08:00-05:00"],
    "2027-01-05T11:00:00Z": ["noon|12pm"],
    "2026-10-25T00:30:00Z": ["2026-10-25 02:30 +02:00"],
  };
  for (const [time, lines] of Object.entries(spellings)) {
    for (const text of lines.join("|").split("|")) {
      assertEquals(parse(text), { timeMs: Date.parse(time) }, text);
    }
  }
});

Deno.test("parseRevisionOrTime rejects an ambiguous or invalid time and lists the accepted formats", () => {
  const faults = {
    "either order": "01/04/2027|4.1.2027|4.1.27 10:30|1/4",
    "skip or repeat": "2026-10-25 02:30|2026-03-29T02:30",
    "later today": "15:01|11pm",
    "": "1.5h30|1M|2027-02-30|Feb 30|25:00|13pm|1960-01-01|monday|Tue 4 Jan 2027|10:30 CST|UTC|" +
      "in 5m|+5m|tomorrow|yesterday today|yesterday 4 Jan|10:30 11:30|10:30 Mars/Base|ago|at|Jan",
  };
  for (const [fault, texts] of Object.entries(faults)) {
    for (const text of texts.split("|")) {
      const { message } = assertThrows(() => parse(text), UsageError, fault, text);
      assertMatch(message, /^Cannot read --at: .*Expected a revision \(1200\), a time ago/);
    }
  }
});

Deno.test("an unquoted time with spaces gets a hint to quote it", async () => {
  for (const line of ["get k --at 2 days ago", "compact yesterday 14:30", "lease grant 90 min"]) {
    assertMatch((await raftkv(line.split(" "))).stderr, /put a time with spaces in quotes/, line);
  }
});

Deno.test("every millisecond setting accepts a duration such as 1m30s", () => {
  for (const setting of NODE_SETTINGS.filter(({ name }) => /-ms\b/.test(name))) {
    const values = ["90000", "1m30s", "1.5 min", "1.5", "0s", "99y", "1.0005s"].map(setting.parse);
    assertEquals(values, [90_000, 90_000, 90_000, null, null, null, null], setting.name);
  }
  const env = { RAFTKV_HISTORY_MS_MAX: "1M" };
  assertThrows(() => loadNodeConfig({ flags: {}, env, file: null }), ConfigError, "1h30m");
});

Deno.test("parseDays accepts certificate lifetimes only in whole days", () => {
  assertEquals(["90", "90d", "2y"].map((text) => parseDays(text, "--days")), [90, 90, 730]);
  assertThrows(() => parseDays("36h", "--days"), UsageError, "whole days");
});

Deno.test("reads at a time before the store existed see an empty store, but rollback to that time is rejected", () =>
  withNode(async ({ command, kv, env }) => {
    assertEquals((await command("count --at 1h")).stdout, "0\n");
    assertEquals((await command("put a 1 --ttl 1h30m --timeout 1min")).code, 0);
    await kv.put("b", 2);
    assertMatch(
      (await command("list --at 2 days")).stderr,
      /^note: "days" is taken as an argument/,
    );
    assertEquals((await command("diff 1h")).stdout, "+ a = 1\n+ b = 2\n");
    assertEquals((await command("count --at yesterday")).stdout, "0\n");
    assertEquals((await command("get a --at 1h")).code, 4);
    assertMatch((await command("history b --since 1h")).stdout, /^\S+ 3 put b = 2\n$/);
    const watcher = new FakeSurroundings(["watch", "--since", "1 hour ago"], { env });
    const watching = run(watcher);
    await until("both changes", () => /put b/.exec(watcher.stdout.text + watcher.stderr.text));
    watcher.stop("interrupt");
    assertEquals([await watching, watcher.stdout.text], [0, "2 put a = 1\n3 put b = 2\n"]);

    assertEquals((await command("compact 1h")).stdout, "revisions 1 to 3 are kept\n");
    for (const times of ["--to 1h", "--to 1 --until 1h"]) {
      const { code, stderr } = await command(`rollback --all ${times} --yes`);
      assertMatch(`${code} ${stderr}`, /^1 error: The history begins at/);
    }
    assertEquals(await kv.count(), 2);
    assertEquals(
      (await fetch(`${env.RAFTKV_ENDPOINTS}/v1/kv/b?timeout=1m`).then((each) => each.json())).value,
      2,
    );

    await kv.compact(2);
    for (const line of ["diff 1h", "list --at 1h", "watch --since 1h"]) {
      assertMatch((await command(line)).stderr, /^error: The history begins at/, line);
    }
  }));

Deno.test("reading at a time fails instead of returning nothing if revisions have no timestamps", async () => {
  await using site = new InProcessCluster();
  // Revisions have timestamps from cluster version 4 on.
  const set = new GoldenArchive("v2/cluster");
  const backup = site.path("backup");
  await Deno.writeFile(backup, set.bytes("backup")!);
  const place = ["--data", site.path("n1"), "--id", "n1", "--cluster", site.list(["n1"])];
  assertEquals((await raftkv(["snapshot", "restore", backup, ...place])).code, 0);
  const { url } = await site.startAt("n1");
  const env = {
    RAFTKV_ENDPOINTS: url,
    RAFTKV_TOKEN: set.text("token.txt")!,
  };
  const { code, stderr } = await raftkv(["list", "--at", "1h", "--timeout", "1m"], { env });
  // The history begins once the restored node has recorded a time.
  assertMatch(`${code} ${stderr}`, /^1 error: (The history begins at|No revision .* timestamp)/);
});

Deno.test("diff from a time before the store existed works with a token limited to one prefix", () =>
  withNode(async ({ command, kv, env }) => {
    await command("role put shop --read shop/");
    const RAFTKV_TOKEN = (await command("token create till --role shop")).stdout.trim();
    await kv.put("shop/a", 1);
    await command("auth enable");
    const { stdout, stderr } = await raftkv(["diff", "1h", "now", "shop/"], {
      env: { ...env, RAFTKV_TOKEN },
    });
    assertEquals(stdout + stderr, "+ shop/a = 1\n");
  }));
