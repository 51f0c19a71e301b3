/**
 * `raftkv snapshot take`: makes nodes write snapshots to their own disks.
 *
 * @module
 */

import type { TakenSnapshotAnswer } from "@raftkv/core/api";
import type { Invocation } from "../../command.ts";
import { endpointsOf, transportFor } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { reasonOf } from "../../failures.ts";
import { nodeTimeoutMsOf, refusalOf, withHead } from "../../download.ts";

type Finding = { readonly endpoint: string } & (TakenSnapshotAnswer | { readonly error: string });

/** Sends the request to every endpoint; fails unless all write a snapshot. */
export async function take(invocation: Invocation): Promise<ExitCode> {
  const endpoints = endpointsOf(invocation);
  const timeoutMs = nodeTimeoutMsOf(invocation);
  const { fetch, onClose } = transportFor(invocation, { endpoints });
  const ask = async (endpoint: string): Promise<Finding> => {
    const url = new URL(`/v1/snapshot?timeout=${Math.ceil(timeoutMs)}ms`, endpoint);
    try {
      const post = (signal: AbortSignal) => fetch(url.href, { method: "POST", signal });
      const response = await withHead(timeoutMs, post);
      if (!response.ok) return { endpoint, error: await refusalOf(response) };
      return { endpoint, ...await response.json() as TakenSnapshotAnswer };
    } catch (error) {
      return { endpoint, error: reasonOf(error) };
    }
  };
  const findings = await Promise.all(endpoints.map(ask)).finally(onClose);
  const text = findings.map((finding) =>
    "error" in finding
      ? `${finding.endpoint}  no snapshot: ${finding.error}`
      : `${finding.endpoint}  ${finding.nodeId} has a snapshot up to entry ${finding.snapshotIndex}, ` +
        `${finding.sizeBytes} bytes`
  ).join("\n");
  await invocation.output.result({ json: findings, text });
  return findings.some((finding) => "error" in finding) ? EXIT.failed : EXIT.ok;
}
