// Remembers which node the next call goes to, for as long as nothing is learned about the cluster.

import type { NodePreference } from "../wire/operation.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { Discovery } from "./discovery.ts";
import type { EndpointPicker } from "./endpoint_picker.ts";

/** How often discovery sees a response that tells nothing new, so that it starts its periodic work. */
const UNCHANGED_RESPONSE_INTERVAL_MS = 100;

interface RoutesContext {
  readonly endpoints: EndpointPicker;
  readonly discovery: Discovery;
}

/** A cache of the picker's choices. */
export class Routes {
  readonly #context: RoutesContext;
  #chosen: Partial<Record<NodePreference, string | null>> = {};
  /** For each endpoint, the last response that discovery has seen from here. */
  readonly #noted = new Map<string, { readonly from: ResponseSource; readonly atMs: number }>();
  #changes = 0;

  constructor(context: RoutesContext) {
    this.#context = context;
  }

  /** Returns the endpoint of a first attempt; null while it is unclear which store to use. */
  endpointOf(preference: NodePreference): string | null {
    const { endpoints } = this.#context;
    this.#dropIfOutdated();
    return this.#chosen[preference] ??= endpoints.stores.split !== null || endpoints.lacksNode
      ? null
      : endpoints.choose({ preference });
  }

  /** Passes a response on to discovery, unless that has just seen the same. */
  onResponse(endpoint: string, from: ResponseSource, nowMs: number): void {
    const { endpoints, discovery } = this.#context;
    this.#dropIfOutdated();
    const noted = this.#noted.get(endpoint);
    if (noted?.from === from && nowMs < noted.atMs + UNCHANGED_RESPONSE_INTERVAL_MS) return;
    discovery.onResponse(endpoint, from);
    this.#noted.set(endpoint, { from, atMs: nowMs });
    this.#chosen = {};
    this.#changes = endpoints.changes;
  }

  #dropIfOutdated(): void {
    const { changes } = this.#context.endpoints;
    if (changes === this.#changes) return;
    this.#changes = changes;
    this.#chosen = {};
    this.#noted.clear();
  }
}
