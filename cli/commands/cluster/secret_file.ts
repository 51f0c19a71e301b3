// The random secret of a local cluster, without which it could not enable authentication.

import { existsSync } from "@std/fs/exists";
import { loadNodePathModule } from "../../builtins.ts";
import type { ReadEnvVariable } from "../../connect/proxies.ts";
import { CommandFailure, reasonOf } from "../../failures.ts";
import type { ClusterPlan } from "./plan.ts";

/**
 * Gives the nodes the file `secret` in the cluster's directory, unless the environment has a secret.
 * A cluster that has run without the file gets none, since it may have members that run elsewhere.
 */
export function addSecretFileToPlan(
  plan: ClusterPlan,
  { env, isNew }: { readonly env: ReadEnvVariable; readonly isNew: boolean },
): ClusterPlan {
  if (env("RAFTKV_SECRET") !== undefined || env("RAFTKV_SECRET_FILE") !== undefined) return plan;
  const secretFile = `${plan.dataDir}/secret`;
  if (!isNew && !existsSync(secretFile)) return plan;
  const nodes = plan.nodes.map((node) => ({
    ...node,
    secretFile,
    args: [...node.args, "--secret-file", secretFile],
  }));
  return { ...plan, nodes };
}

/**
 * Writes a random secret that only this user can read, unless the file has one.
 *
 * @throws {CommandFailure} if it cannot be written
 */
export function createSecretFileUnlessPresent(path: string): void {
  try {
    // A crash may have left an empty file.
    if (existsSync(path) && Deno.statSync(path).size > 0) return;
    Deno.mkdirSync(loadNodePathModule().dirname(path), { recursive: true, mode: 0o700 });
    Deno.writeTextFileSync(path, `${crypto.getRandomValues(new Uint8Array(32)).toHex()}\n`, {
      mode: 0o600,
    });
  } catch (error) {
    throw new CommandFailure(`Cannot write the cluster secret to "${path}": ${reasonOf(error)}`, {
      code: "cluster_failed",
    });
  }
}
