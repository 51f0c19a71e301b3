// The states that a restore gives: moments, gaps, damage, histories, tokens, and a program's machine.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { defineStateMachine } from "@raftkv/embed";
import { type MachineNode, startMachine } from "@raftkv/server";
import { outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { planRestore } from "../../../server/backups/restore_plan.ts";
import { heavy } from "../../support/heavy.ts";
import {
  contentsOf,
  DATA,
  IN_BUCKET,
  IN_DIRECTORY,
  inLab,
  type Lab,
  ROOT_TOKEN,
  type Settings,
} from "./lab.ts";

/** Writes each value to the key `a`, in a piece of its own, and returns a moment after each. */
async function writePieces(lab: Lab, values: readonly number[]): Promise<string[]> {
  const moments = [];
  for (const value of values) {
    await lab.client().put("a", value);
    moments.push(await lab.moment());
    await lab.untilUploaded();
  }
  return moments;
}

async function restored(lab: Lab, settings: Settings): Promise<unknown> {
  lab.one.wipe();
  return (await contentsOf(await lab.run([lab.one], settings)))["a"];
}

async function refusal(lab: Lab, settings: Settings): Promise<string> {
  lab.one.wipe();
  lab.startAll([lab.one], settings);
  return await lab.refusalOf([lab.one]);
}

Deno.test(
  "each moment is restored, within a piece, across restarts, snapshots and backups",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, BACKUP_INTERVAL_MS: "20s" };
    const store = await lab.found([lab.one], settings);
    const moments = [];
    for (let value = 0; value < 12; value++) {
      await lab.client().put("a", value);
      moments.push(await lab.moment());
      if (value % 4 === 1) await lab.run([lab.one], settings);
      if (value % 4 === 2) await lab.client().takeSnapshot().then(() => lab.world.sleep(12_000));
    }
    await lab.one.stop();
    for (const [value, moment] of moments.entries()) {
      assertEquals(await restored(lab, { ...settings, RESTORE: `${store}@${moment}` }), value);
    }
  }),
);

Deno.test(
  "a moment goes by the date, even if that was set after the node had started",
  inLab(async (lab) => {
    lab.one.clock.aheadMs = -3_600_000;
    const store = await lab.found([lab.one], IN_BUCKET);
    lab.one.clock.correct();
    const [moment] = await writePieces(lab, [2, 3]);
    assertEquals(await restored(lab, { ...IN_BUCKET, RESTORE: `${store}@${moment}` }), 2);
  }),
);

Deno.test(
  "a missing piece fails a restore with its cause, and the moments before it remain",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_BUCKET);
    const moments = await writePieces(lab, [2, 3, 4]);
    lab.one.kill();
    lab.objects.delete([...lab.objects.keys()].at(-2)!);
    const missing = await refusal(lab, { ...IN_BUCKET, RESTORE: store });
    const [, last] = /The log after entry \d+ that comes before it is missing\. .* to (\S+)$/.exec(
      missing,
    )!;
    assertStringIncludes(
      await refusal(lab, { ...IN_BUCKET, RESTORE: `${store}@${moments[1]}` }),
      "is not kept as of",
    );
    assertEquals(await restored(lab, { ...IN_BUCKET, RESTORE: `${store}@${last}` }), 2);
  }),
);

Deno.test(
  "a corrupt backup gives way to an older one only if the log reaches the same state",
  inLab(async (lab) => {
    const settings = { ...IN_DIRECTORY, BACKUP_INTERVAL_MS: "10s" };
    const store = await lab.found([lab.one], settings);
    await writePieces(lab, [2, 3, 4, 5]);
    await lab.world.sleep(10_000);
    lab.one.kill();
    const { drive } = lab.one;
    const newest = drive.read("/backups").filter(({ name }) => name.includes("Z-6-"));
    for (const { name, bytes } of newest) {
      drive.files.writeFile("/backups", { name, bytes: bytes.slice(0, -1) });
    }
    const pieces = drive.read("/backups/log");
    drive.empty("/backups/log");
    assertStringIncludes(await refusal(lab, { ...settings, RESTORE: store }), "It ends early");
    drive.write("/backups/log", pieces);
    assertEquals(await restored(lab, { ...settings, RESTORE: store }), 5);
    assertMatch(
      JSON.stringify(lab.one.events.find(({ kind }) => kind === "restored")),
      /skipped a corrupt backup/,
    );
  }),
);

Deno.test(
  "a wrong key and an unreadable bucket are named, and never read as no backups",
  inLab(async (lab) => {
    const RESTORE = await lab.found([lab.one], { ...IN_BUCKET, ...IN_DIRECTORY });
    assertMatch(
      await refusal(lab, { ...IN_BUCKET, RESTORE, BACKUP_KEY: "x".repeat(32) }),
      /^Wrong backup key/,
    );
    lab.outage = "HTTP 403 AccessDenied";
    assertEquals(
      await refusal(lab, { ...IN_BUCKET, ...IN_DIRECTORY, RESTORE }),
      'Cannot read "s3://bucket/store": HTTP 403 AccessDenied',
    );
  }),
);

Deno.test(
  "only the operator chooses between the histories of a rolled-back disk, and health names the lost one",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_BUCKET);
    const copy = lab.one.drive.read(DATA);
    await writePieces(lab, [2, 3]);
    lab.one.kill();
    lab.one.drive.write(DATA, copy);
    const kv = await lab.run([lab.one], IN_BUCKET);
    await writePieces(lab, [7]);
    const [lost] = (await kv.status()).nodes[0]!.host!.bucket!.others;
    assertEquals([lost?.kind, lost?.revision], ["lost", 4]);
    const names = (await refusal(lab, { ...IN_BUCKET, RESTORE: store })).match(/\w{16}\.\w{12}/g)!;
    assertEquals(await restored(lab, { ...IN_BUCKET, RESTORE: lost!.store }), 3);
    assertEquals(
      await restored(lab, { ...IN_BUCKET, RESTORE: names.find((name) => name !== lost!.store) }),
      7,
    );
  }),
);

Deno.test(
  "roles and tokens come from the moment, less the tokens that were revoked since",
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, ROOT_TOKEN };
    const store = await lab.found([lab.one], settings);
    const { auth } = lab.client([lab.one], ROOT_TOKEN);
    await auth.putRole("reader", { read: ["a"] });
    const create = async (name: string) =>
      (await auth.createToken(name, { roles: ["reader"] })).token;
    const [kept, revoked] = [await create("kept"), await create("revoked")];
    const moment = await lab.moment();
    await auth.revokeToken("revoked");
    const later = await create("revoked");
    await auth.putRole("reader", { read: ["b"] });
    await lab.one.stop();
    await lab.run([lab.one], { ...settings, RESTORE: `${store}@${moment}` });
    const outcomes = await Array.fromAsync(
      [kept, revoked, later],
      (token) => outcomeOf(lab.client([lab.one], token).get("a")),
    );
    assertEquals(outcomes, ["ok", "unauthenticated", "unauthenticated"]);
  }),
);

Deno.test(
  "a program's machine is replayed by the program, and a changed apply fails the restore",
  inLab(async (lab) => {
    let running: MachineNode<unknown>;
    const counter = (step: number) =>
      defineStateMachine({
        initial: () => 0,
        apply: (state: number, _: null) => ({ state: state + step, result: state + step }),
        query: (state) => state,
      });
    const start = (step: number, settings: Settings) =>
      lab.one.start(
        { ...IN_BUCKET, ...settings },
        async (host, config, options) =>
          (running = await startMachine(counter(step).create(), config, { ...options, host })).node,
      );
    const count = async () => {
      await lab.untilServing([lab.one]);
      return Reflect.get(
        await running.propose(counter(1).encode(null), { timeoutMs: 5_000 }) as object,
        "result",
      );
    };
    start(1, {});
    await count();
    await lab.one.stop();
    start(10, {});
    for (let left = 2; left > 0; left--) {
      await count().then(() => lab.untilUploaded());
    }
    const RESTORE = lab.one.node!.service.storeId!;
    lab.one.wipe();
    start(100, { RESTORE });
    assertStringIncludes(await lab.refusalOf([lab.one]), "gives another state than the store had");
    start(10, { RESTORE });
    assertEquals(await count(), 31);
  }),
);

Deno.test(
  "a restore over a later store warns that its revoked tokens may be valid again",
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, ROOT_TOKEN };
    const store = await lab.found([lab.one], settings);
    await lab.client([lab.one], ROOT_TOKEN).auth.createToken("admin", { roles: ["root"] });
    await lab.one.stop();
    const warnings = [];
    for (let left = 2; left > 0; left--) {
      const kv = await lab.run([lab.one], {
        ...settings,
        RESTORE: `${store}@${await lab.moment()}`,
      });
      warnings.push(lab.one.events.find((event) => event.kind === "restored")!.warnings.join());
      await kv.auth.revokeToken("admin");
    }
    assertEquals(warnings, [
      "",
      "tokens that were revoked since may be valid again: check raftkv token list",
    ]);
  }),
);

Deno.test(
  "rotation keeps the backup and the log that lead to a lost history",
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, BACKUP_KEEP: "2" };
    await lab.found([lab.one], settings);
    await writePieces(lab, [2]);
    const copy = lab.one.drive.read(DATA);
    await writePieces(lab, [3]);
    lab.one.kill();
    lab.one.drive.write(DATA, copy);
    const kv = await lab.run([lab.one], { ...settings, BACKUP_INTERVAL_MS: "5s" });
    await writePieces(lab, [4, 5, 6, 7, 8]);
    const { count, others: [lost] } = (await kv.status()).nodes[0]!.host!.bucket!;
    assertEquals([count, await restored(lab, { ...settings, RESTORE: lost!.store })], [3, 3]);
  }),
);

Deno.test(
  "a moment between two backups of one state is restored without any log",
  inLab(async (lab) => {
    const settings = { ...IN_DIRECTORY, BACKUP_INTERVAL_MS: "5s" };
    const store = await lab.found([lab.one], settings);
    await lab.untilUploaded();
    const moment = await lab.moment();
    await lab.untilUploaded();
    await writePieces(lab, [2]);
    lab.one.kill();
    lab.one.drive.empty("/backups/log");
    assertEquals(await restored(lab, { ...settings, RESTORE: `${store}@${moment}` }), 1);
  }),
);

Deno.test(
  "a token stays revoked if only another member's directory has the revocation",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_DIRECTORY, ROOT_TOKEN };
    const store = await lab.found(lab.trio, settings);
    const kv = lab.client(lab.trio, ROOT_TOKEN);
    await kv.moveLeader("n1");
    await lab.untilUploaded();
    const tokens = await Array.fromAsync(
      ["kept", "revoked"],
      async (name) => (await kv.auth.createToken(name, { roles: ["root"] })).token,
    );
    const moment = await lab.moment();
    await kv.put("a", 2).then(() => lab.untilUploaded());
    await kv.moveLeader("n2");
    await lab.untilUploaded();
    await kv.auth.revokeToken("revoked").then(() => lab.untilUploaded());
    for (const box of lab.trio) box.wipe();
    await lab.run(lab.trio, { ...settings, RESTORE: `${store}@${moment}` });
    assertEquals(lab.one.events.find((event) => event.kind === "restored")!.warnings, []);
    assertEquals(
      await Array.fromAsync(tokens, (token) => outcomeOf(lab.client(lab.trio, token).get("a"))),
      ["ok", "unauthenticated"],
    );
  }),
);

Deno.test(
  "a leader whose clock is wrong dates its backups and its log as the majority would",
  heavy,
  inLab(async (lab) => {
    const settings = { ...IN_BUCKET, BACKUP_INTERVAL_MS: "20s" };
    lab.trio[1].clock.aheadMs = 3_600_000;
    lab.trio[2].clock.aheadMs = -3_600_000;
    const store = await lab.found(lab.trio, settings);
    const kv = lab.client(lab.trio);
    const moments = new Map<string, string>();
    for (const id of ["n2", "n3", "n1"]) {
      await kv.moveLeader(id);
      await kv.put("a", id);
      moments.set(id, await lab.moment());
      await kv.put("a", "later").then(() => lab.world.sleep(25_000));
    }
    for (const [id, moment] of moments) {
      for (const box of lab.trio) box.wipe();
      const restored = await lab.run(lab.trio, { ...settings, RESTORE: `${store}@${moment}` });
      assertEquals(await contentsOf(restored), { a: id });
    }
  }),
);

Deno.test(
  "a backup from a clock that was set back does not stand for the moments before it",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_DIRECTORY);
    const [moment] = await writePieces(lab, [2, 3]);
    lab.one.clock.aheadMs = -86_400_000;
    await lab.world.sleep(6_000);
    assertEquals((await lab.catalog(IN_DIRECTORY, store)).history.bases.length, 2);
    lab.one.clock.correct();
    assertEquals(await restored(lab, { ...IN_DIRECTORY, RESTORE: `${store}@${moment}` }), 2);
  }),
);

Deno.test(
  "of two backups of one revision, a moment begins with the one that the log continues",
  inLab(async (lab) => {
    const store = await lab.found([lab.one], IN_DIRECTORY);
    const [moment] = await writePieces(lab, [2, 3]);
    const { history } = await lab.catalog(IN_DIRECTORY, store);
    const base = history.bases[0]!;
    const lagging = { ...base, index: base.index - 1, timeMs: base.timeMs + 1 };
    const pieces = history.pieces.filter(({ floor }) => floor >= base.index);
    const plan = planRestore({ ...history, bases: [lagging, base], pieces }, Date.parse(moment!));
    assertEquals([plan.base, plan.pieces[0]], [base, pieces[0]!]);
  }),
);
