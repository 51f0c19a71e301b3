// The peak memory of three nodes that upload a full store, lose their disks, and restore a moment. A token
// was revoked after that moment, so the restoring member has to replay the latest state too.

import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../tests/support/harness/until.ts";
import { markdownOf } from "../compare/table.ts";
import { reportStep } from "../compare/task.ts";
import { type KeyKind, Keys } from "../memory/keys.ts";
import type { Member } from "../memory/member.ts";
import { Site } from "../memory/site.ts";
import { peakBytesOf } from "../peak_memory.ts";
import { failuresOf, type Outcome, PATIENT, type Stage, uploaded } from "./stage.ts";

const MIB = 2 ** 20;
const ROOT_TOKEN = "the-root-token-of-the-benchmark";
/** The share of the keys that is overwritten during the full backup, and again after it. */
const OVERWRITTEN_SHARE = 0.2;
/** Keeps the moment apart from the writes around it. */
const MOMENT_GAP_MS = 100;

/** Measures each node's peak before and after the loss. Nothing enforces the limit. */
export async function measureMemory(
  stage: Stage,
  { memoryMiB, kind }: { readonly memoryMiB: number; readonly kind: KeyKind },
): Promise<Outcome> {
  const further: Record<string, string> = {
    ...stage.settingsOf("memory"),
    "secret-file": stage.files.write("secret", "the-secret-of-the-benchmark"),
    "root-token-file": stage.files.write("token", ROOT_TOKEN),
  };
  await using site = await new Site({ memoryMiB, further, token: ROOT_TOKEN }).launch();
  const [lines, faults]: [string[][], string[]] = [[], []];
  const record = (step: string, first: Member, startMs: number) => {
    const members = [first, ...site.nodes.filter((node) => node !== first)];
    const peaksMiB = members.map(({ pid }) => Math.round(peakBytesOf(pid!) / MIB));
    lines.push([step, ((performance.now() - startMs) / 1_000).toFixed(0), ...peaksMiB.map(String)]);
    if (Math.max(...peaksMiB) > memoryMiB) faults.push(`${step}: A node exceeds its memory`);
    reportStep(lines.at(-1)!.join(" "));
  };
  const leader = await site.leader();
  const { client } = leader;
  for (const name of ["kept", "revoked"]) await client.auth.createToken(name, { roles: ["root"] });

  let startMs = performance.now();
  const keys = await Keys.fill(client, kind);
  await uploaded(leader);
  record("Filling, with the log in the bucket", leader, startMs);

  startMs = performance.now();
  await saveUnderWrites(site, { keys, keyFile: further["backup-key-file"]! });
  await sleep(MOMENT_GAP_MS);
  const moment = new Date().toISOString();
  await sleep(MOMENT_GAP_MS);
  await client.auth.revokeToken("revoked");
  await client.put("k/too-late", true);
  await uploaded(leader);
  record("A full backup under overwrites", leader, startMs);
  faults.push(...failuresOf(site.nodes));

  startMs = performance.now();
  await site.restoreBySetting(`${(await client.status()).storeId}@${moment}`);
  const restorer = site.nodes.find((node) => countOf([node], "restored") > 0)!;
  record("A restore, until all have the state", restorer, startMs);
  await until("a backup", () => countOf(site.nodes, "backup_saved") > 0, PATIENT);
  record("The same, until its first backup", restorer, startMs);

  const tokens = (await restorer.client.auth.tokens()).map(({ name }) => name).join();
  const count = await restorer.client.count({ prefix: "k/" });
  if (tokens !== "kept" || count !== keys.count) {
    faults.push(`The restore has ${count} of ${keys.count} keys, and the tokens ${tokens}`);
  }
  const head = ["Step", "Seconds", "Leader or restorer", "Second", "Third"];
  return { table: markdownOf(head, lines), faults: [...faults, ...failuresOf(site.nodes)] };
}

/** Starts a backup with a new key. It overwrites keys while that begins, and after its end. */
async function saveUnderWrites(
  site: Site,
  { keys, keyFile }: { readonly keys: Keys; readonly keyFile: string },
): Promise<void> {
  const savedBefore = countOf(site.nodes, "backup_saved");
  Deno.writeTextFileSync(
    `${keyFile}.new`,
    `${crypto.randomUUID()}\n${Deno.readTextFileSync(keyFile)}`,
  );
  Deno.renameSync(`${keyFile}.new`, keyFile);
  const overwrite = (written = keys.written + OVERWRITTEN_SHARE * keys.count) =>
    keys.overwriteWhile(() => keys.written < written);
  await overwrite();
  await until("a backup", () => countOf(site.nodes, "backup_saved") > savedBefore, PATIENT);
  await overwrite();
}

function countOf(members: readonly Member[], event: string): number {
  return members.flatMap(({ heard }) => heard).filter(({ report }) => report.event === event)
    .length;
}
