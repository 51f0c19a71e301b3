// The events of a run, and what is measured in each.

/** The events, in the order of a run. */
export const EVENT_NAMES = ["start", "rest", "kill", "roll", "capacity", "overload"] as const;

/** The name of an event. */
export type EventName = typeof EVENT_NAMES[number];

/** The label and the unit of each figure, in the order of the reports. */
export const FIGURES = {
  registeredSeconds: ["until all are registered", "s"],
  healthySeconds: ["until all nodes serve", "s"],
  leasesLost: ["leases lost", ""],
  elections: ["elections", ""],
  unregistered: ["clients that stay unregistered", ""],
  emptyMiB: ["memory of a node without clients", "MiB"],
  memoryMiB: ["memory of a node", "MiB"],
  clientKiB: ["memory of a node for each client", "KiB"],
  plannedRate: ["puts planned", "1/s"],
  offeredRate: ["puts offered", "1/s"],
  servedRate: ["puts served within their deadline", "1/s"],
  servedPercent: ["share of the capacity served", "%"],
  bystanderMsMax: ["slowest put of a bystander", "ms"],
  bystanderFailures: ["failed puts of a bystander", ""],
  nodeCores: ["CPU of three nodes", "cores"],
  generatorCores: ["CPU of the generators", "cores"],
  generatorBusyPercent: ["busiest main thread of a generator", "%"],
  idlePercent: ["idle share of the machine", "%"],
} as const;

/** The name of a figure. */
export type FigureName = keyof typeof FIGURES;

/** Some figures. One that could not be measured is NaN. */
export type Figures = Readonly<Partial<Record<FigureName, number>>>;

/** The result of one event. */
export interface Outcome {
  readonly event: EventName;
  readonly figures: Figures;
  /** Facts that a reader needs to judge the figures. */
  readonly remarks: readonly string[];
}
