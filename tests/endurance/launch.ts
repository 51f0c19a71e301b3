// Starts a run in a process of its own: `Deno.openKv` trusts only an authority that Deno knew at its
// start.

import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import {
  parseSubjects,
  writeMissingOrRenewedCredentials,
} from "../../cli/commands/certs/directory.ts";
import { QUOTA_BYTES } from "./checkers/memory_checker.ts";
import type { RunPlan } from "./main.ts";

/** The lines that Deno prints for each broken connection of its clients. */
const RETRY = /^(KV Connect |Error polling connection)/;

/** Writes the credentials and runs the test; returns whether it passed. */
export async function launch(plan: RunPlan): Promise<boolean> {
  const pki = `${plan.directory}/pki`;
  const subjects = parseSubjects({ nodes: ["node=127.0.0.1"], clients: [], days: 30 });
  writeMissingOrRenewedCredentials(pki, { subjects, renews: false });
  const main = new URL("./main.ts", import.meta.url).href;
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-qA", "--unstable-kv", `--cert=${pki}/ca.crt`, main, JSON.stringify(plan)],
    // The nodes inherit these. A checkout without quotas ignores the variable, but not the flag.
    env: { RAFTKV_QUOTA_BYTES: `${QUOTA_BYTES}`, NO_PROXY: "127.0.0.1" },
    stderr: "piped",
  }).spawn();
  for await (const line of createInterface(Readable.from(child.stderr))) {
    Deno.writeTextFileSync(`${plan.directory}/clients.log`, `${line}\n`, { append: true });
    if (!RETRY.test(line)) console.error(line);
  }
  return (await child.status).success;
}
