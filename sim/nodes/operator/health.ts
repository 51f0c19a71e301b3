// Runs `raftkv health` in the operator's shell.

import { buildHealthReport, type RequestEachEndpoint, survey } from "@raftkv/cli";
import { connect } from "@raftkv/client";
import type { Finding } from "@raftkv/core/api/findings";
import { connectOptionsOf } from "../clients/native_client.ts";
import { Failure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { type Operator, resultOrFailure } from "./operator.ts";

/** Returns the findings that the command prints for these endpoints. */
export async function runHealth(
  operator: Operator,
  machines: Iterable<Machine>,
): Promise<readonly Finding[]> {
  const requestEach: RequestEachEndpoint = (endpoints, request) =>
    Promise.all(endpoints.map(async (endpoint) => {
      await using kv = connect(connectOptionsOf(operator.programFor([endpoint])));
      const view = await resultOrFailure(request(kv));
      return view instanceof Failure ? { endpoint, error: view.message } : { endpoint, ...view };
    }));
  const { findings } = buildHealthReport(
    await survey(Array.from(machines, ({ url }) => url), requestEach),
  );
  for (const { level, problem, remedy } of findings) {
    if (level === "critical") operator.site.world.note(`health: ${problem} ${remedy}`);
  }
  return findings;
}

/** Whether a finding of `raftkv health` says that the endpoints belong to more than one store. */
export function isAboutTwoStores({ level, problem }: Finding): boolean {
  return level === "critical" && /belong to \d stores|leaders each confirm/.test(problem);
}

/** Whether a finding says to stop the node of a machine. */
export function advisesStoppingNode({ remedy }: Finding, { url }: Machine): boolean {
  return remedy.startsWith("Stop the node at") && remedy.includes(url);
}

/** Whether a finding advises to replace the running store with a backup. */
export function advisesRestore({ remedy }: Finding): boolean {
  return /snapshot restore|RAFTKV_RESTORE|--restore/.test(remedy);
}
