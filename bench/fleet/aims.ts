// What a store should achieve in each event.

import type { EventName, Figures, Outcome } from "./outcome.ts";

interface Aim {
  readonly name: string;
  /** It is false for a figure that could not be measured. */
  readonly isMet: (figures: Figures) => boolean;
}

const REGISTERED: Aim = { name: "all registered", isMet: ({ unregistered }) => unregistered === 0 };
const NO_LOSS: Aim = { name: "no lease lost", isMet: ({ leasesLost }) => leasesLost === 0 };
const NO_ELECTION: Aim = { name: "no election", isMet: ({ elections }) => elections === 0 };
const NO_FAILED_PUT: Aim = {
  name: "no failed put of a bystander",
  isMet: ({ bystanderFailures }) => bystanderFailures === 0,
};

const AIMS: Readonly<Record<EventName, readonly Aim[]>> = {
  start: [REGISTERED, NO_ELECTION],
  rest: [REGISTERED, NO_LOSS, NO_ELECTION],
  kill: [REGISTERED, NO_LOSS],
  roll: [REGISTERED, NO_LOSS],
  capacity: [REGISTERED, NO_LOSS, NO_ELECTION],
  overload: [REGISTERED, NO_LOSS, NO_ELECTION, NO_FAILED_PUT],
};

/** Returns the names of the aims that an event has missed. */
export function missesOf({ event, figures }: Outcome): string[] {
  return AIMS[event].filter(({ isMet }) => !isMet(figures)).map(({ name }) => name);
}
