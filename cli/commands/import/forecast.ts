// Predicts, for a dry run, what an import would replace and where it would stop.

import type { Client } from "@raftkv/client";
import { UndoCheck } from "../../bulk/undo_check.ts";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { CommandFailure, reasonWithoutFullStop } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { describeCountAndKeys, describePair, KEYS_SHOWN } from "./key_names.ts";
import { ImportSizeEstimator } from "./sizes.ts";
import { describeDryStop } from "./stop_report.ts";

/** A key of the source. */
interface PlannedKey {
  readonly key: string;
  readonly line?: number;
  /** The value for `--skip` that gets past it, if there is one. */
  readonly past: number | undefined;
  /** Why no node would store it; null if one would. */
  readonly fault: string | null;
}

const UNCHECKED = "could not check which values it would replace";

/** Collects the keys of a dry run. It also works without a cluster, and then says what it left out. */
export class ImportForecast implements AsyncDisposable {
  /** Whether the token may raise the revision, as an import from etcd does; true if that is unknown. */
  mayRaiseRevision = true;
  readonly sizes = new ImportSizeEstimator();
  readonly #invocation: Invocation;
  readonly #absent = new AbortController();
  readonly #stop: AbortSignal;
  #client: Client | undefined;
  /** The cluster's check, or else the warning that says why there is none. */
  #check: UndoCheck | string = UNCHECKED;
  #first: CommandFailure | null = null;
  readonly #others: string[] = [];
  #otherCount = 0;

  private constructor(invocation: Invocation, signal: AbortSignal) {
    this.#invocation = invocation;
    this.#stop = AbortSignal.any([signal, this.#absent.signal]);
  }

  /** Asks the cluster for the permissions of the token, the quota and the history. */
  static async begin(invocation: Invocation, signal: AbortSignal): Promise<ImportForecast> {
    const forecast = new ImportForecast(invocation, signal);
    forecast.#check = await forecast.#connect().catch((error) => forecast.#whyUnchecked(error));
    return forecast;
  }

  /** The warning that the cluster could not be asked; null if it has answered. */
  get whyNoCluster(): string | null {
    return typeof this.#check === "string" ? this.#check : null;
  }

  /** Notes whether the import would stop at a key. */
  add(planned: PlannedKey): void {
    const isForbidden = typeof this.#check !== "string" &&
      this.#check.forbiddenAmong([planned.key]) !== null;
    const reason = planned.fault ?? (isForbidden ? "The token may not write it" : null);
    if (reason === null) return;
    const refusal = `${describePair(planned)}: ${reason}`;
    if (this.#first === null) {
      this.#first = new CommandFailure(
        `Cannot store ${refusal}; ${describeDryStop(planned.past)}`,
        {
          code: planned.fault === null ? "permission_denied" : "bad_line",
        },
      );
    } else if (this.#otherCount++ < KEYS_SHOWN) this.#others.push(`would also stop at ${refusal}`);
  }

  /** @throws {CommandFailure} if the import would stop at a key, after warnings about further ones */
  async throwIfRefused(): Promise<void> {
    if (this.#first === null) return;
    const more = this.#otherCount - KEYS_SHOWN;
    await this.#invocation.output.warn([
      ...this.#others,
      ...more > 0 ? [`would also stop at ${countWithNoun(more, "more key")}`] : [],
    ]);
    throw this.#first;
  }

  /** Returns the warnings about the values that the import would replace, the quota and the history. */
  async warnings({ compacts }: { readonly compacts: boolean }): Promise<string[]> {
    const check = this.#check;
    if (typeof check === "string") return [check];
    try {
      const { footprint, existing } = await this.sizes.measure(this.#client!);
      return [
        footprint === null ? `${UNCHECKED}: The token may not read them` : null,
        footprint !== null && existing.length > 0
          ? `would replace ${describeCountAndKeys(existing)}`
          : null,
        check.quotaWarning(footprint),
        await check.predictHistoryLoss(compacts ? "compacts" : footprint),
      ].filter((note) => note !== null);
    } catch (error) {
      return [this.#whyUnchecked(error)];
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close();
  }

  async #connect(): Promise<UndoCheck> {
    const onAllRefused = () => this.#absent.abort(new Error("No node is running"));
    const client = this.#client = openCommandClient(this.#invocation, { onAllRefused });
    this.#stop.addEventListener("abort", () => void client.close());
    const { rights, write } = (await client.describeNode({ signal: this.#stop })).permissions;
    this.mayRaiseRevision = rights.includes("compaction") && write.includes("");
    return await UndoCheck.begin(this.#invocation, client);
  }

  #whyUnchecked(error: unknown): string {
    const reason = reasonWithoutFullStop(this.#stop.aborted ? this.#stop.reason : error);
    return `${UNCHECKED}, nor the token and the quota: ${reason}`;
  }
}
