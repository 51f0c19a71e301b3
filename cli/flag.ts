// The definition of a flag, and the names of flags as types.

/** A flag a command understands. */
export interface Flag {
  /** The name of the flag without the leading dashes. */
  readonly name: string;
  /**
   * The placeholder for the flag's value in the help, such as `FILE`. A flag without one is a
   * switch.
   */
  readonly value?: string;
  readonly summary: string;
}

/** The names of the switches among some flags. */
export type SwitchName<F extends Flag> = Exclude<F, { readonly value: string }>["name"];

/** The names of those flags that take a value. */
export type OptionName<F extends Flag> = Extract<F, { readonly value: string }>["name"];
