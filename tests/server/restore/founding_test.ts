// An empty node beside backups.

import { assertEquals, assertMatch, assertStringIncludes, assertThrows } from "@std/assert";
import { ConfigError } from "@raftkv/server";
import { contentsOf, IN_BUCKET, IN_DIRECTORY, inLab, ROOT_TOKEN } from "./lab.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "no node founds a store beside the backups of another, also with --heal on",
  heavy,
  inLab(async (lab) => {
    const store = await lab.found(lab.trio, IN_BUCKET);
    for (const HEAL of ["off", "on"]) {
      for (const box of lab.trio) box.wipe();
      lab.startAll(lab.trio, { ...IN_BUCKET, HEAL });
      const refusal = await lab.refusalOf(lab.trio);
      assertMatch(
        refusal,
        new RegExp(`To restore, .* --restore set to ${store}\\. To begin empty on purpose`),
      );
      assertEquals(lab.trio.flatMap(({ files }) => files), []);
    }
  }),
);

Deno.test(
  "a write that only the log holds is enough to refuse a new store",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_DIRECTORY);
    assertEquals((await lab.catalog(IN_DIRECTORY, store)).backups.map(({ revision }) => revision), [
      1,
    ]);
    lab.one.wipe();
    lab.startAll([lab.one], IN_DIRECTORY);
    assertStringIncludes(
      await lab.refusalOf([lab.one]),
      `"/backups" has backups of the store ${store}`,
    );
  }),
);

Deno.test(
  "no node founds a store beside a target that it cannot read",
  inLab(async (lab) => {
    lab.outage = "HTTP 403 AccessDenied";
    lab.startAll([lab.one], IN_BUCKET);
    assertMatch(
      await lab.refusalOf([lab.one]),
      /^Cannot begin an empty store, .*: HTTP 403 AccessDenied\./,
    );
  }),
);

Deno.test(
  "a missing directory and the backups of an empty store do not keep a node from founding one",
  inLab(async (lab) => {
    const both = { ...IN_BUCKET, ...IN_DIRECTORY, ROOT_TOKEN };
    await lab.run([lab.one], both);
    await lab.untilUploaded();
    assertEquals(lab.one.events.filter(({ kind }) => kind === "backup_saved").length, 2);
    lab.one.wipe();
    assertEquals(await contentsOf(await lab.run([lab.one], both)), {});
  }),
);

Deno.test(
  "backups, and a bucket that is down, do not keep a node from healing or joining",
  heavy,
  inLab(async (lab) => {
    await lab.found(lab.trio, IN_BUCKET);
    lab.outage = "down";
    const [healing, joining] = [lab.boxes[2]!, lab.boxes[3]!];
    healing.wipe();
    lab.startAll([healing], { ...IN_BUCKET, HEAL: "on" }, { list: lab.trio });
    await lab.untilServing([healing]);
    lab.startAll([joining], IN_BUCKET, { list: lab.trio, joins: true });
    await lab.untilServing([joining]);
    assertEquals(await contentsOf(lab.client([joining])), { a: 1 });
  }),
);

Deno.test(
  "empty members that only join are told of a restore",
  inLab(async (lab) => {
    lab.startAll(lab.trio, {}, { joins: true });
    const advice = () => lab.one.events.find((event) => event.kind === "join_stalled")?.problem;
    await lab.until(advice);
    assertStringIncludes(advice()!, "start them with --restore");
  }),
);

Deno.test(
  "settings that would leave a store without its backups or its restore are refused",
  inLab((lab) => {
    for (
      const [settings, reason] of [
        [{ BACKUP_DIR: "s3://bucket/store" }, "For a bucket, set --backup-url"],
        [{ RESTORE: "0".repeat(16) }, "Set --backup-url or --backup-dir"],
        [{ RESTORE: "monday.backup", DATA: ":memory:" }, "A restore needs a data directory"],
        [
          { ...IN_BUCKET, RESTORE: `${"0".repeat(16)}@2027-01-04T09:30:00` },
          "a timestamp and its zone",
        ],
        [
          { ...IN_BUCKET, RESTORE: `${"0".repeat(16)}@2027-02-30T09:30:00Z` },
          "a timestamp and its zone",
        ],
      ] as const
    ) assertThrows(() => lab.one.configOf(settings), ConfigError, reason);
    return Promise.resolve();
  }),
);
