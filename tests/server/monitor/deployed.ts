// The files for Prometheus and Grafana, and their page of the manual.

import { parse } from "yaml";

/** Returns the text of a file in `deploy/monitoring`. */
export function deployed(name: string): string {
  return Deno.readTextFileSync(new URL(`../../../deploy/monitoring/${name}`, import.meta.url));
}

/** The page of the manual. */
export const PAGE: string = deployed("../../docs/monitoring.md");

/** The alert rules. */
export const RULES: readonly { readonly alert: string; readonly expr: string }[] =
  parse(deployed("alerts.yml")).groups[0].rules;

/** The queries of the board, as Grafana sends them. */
export const QUERIES: readonly string[] = JSON.parse(deployed("grafana.json")).panels
  .flatMap(({ targets }: { targets: unknown }) => targets)
  .map(({ expr }: { expr: string }) =>
    expr.replaceAll("$job", "raftkv").replaceAll("$__rate_interval", "1m")
  );
