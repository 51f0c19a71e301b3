// The definition of a flag, and the names of flags as types.

/** A flag a command understands. */
export interface Flag {
  /** Its name without dashes. */
  readonly name: string;
  /** The name of its value in the help; a flag without one is a switch. */
  readonly value?: string;
  readonly summary: string;
}

/** The names of the switches among some flags. */
export type SwitchName<F extends Flag> = Exclude<F, { readonly value: string }>["name"];

/** The names of those flags that take a value. */
export type OptionName<F extends Flag> = Extract<F, { readonly value: string }>["name"];
