// Forms that the page handles itself.

import type { ComponentChildren, JSX, TargetedEvent } from "preact";
import { useId, useState } from "preact/hooks";

/** The named fields of a form. */
export type FormFields = Readonly<Record<string, string>>;

/** A form that passes its named fields to `onSubmit`, instead of sending them to the server. */
export function Form({ onSubmit, ...props }: {
  readonly onSubmit: (fields: FormFields) => void;
  readonly onInput?: () => void;
  readonly class?: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <form
      {...props}
      autocomplete="off"
      autocapitalize="none"
      spellcheck={false}
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(Object.fromEntries(new FormData(event.currentTarget)) as FormFields);
      }}
    />
  );
}

/** A group of radio buttons. `options` maps each value to its label. */
export function RadioGroup<Option extends string>({ legend, options, chosen, onChoose }: {
  readonly legend: string;
  readonly options: Readonly<Partial<Record<Option, string>>>;
  readonly chosen: Option;
  readonly onChoose: (option: Option) => void;
}): JSX.Element {
  const name = useId();
  return (
    <fieldset class="row">
      <legend>{legend}</legend>
      {(Object.keys(options) as Option[]).map((option) => (
        <label key={option} class="inline">
          <input
            type="radio"
            name={name}
            checked={option === chosen}
            onChange={() => onChoose(option)}
          />
          {options[option]}
        </label>
      ))}
    </fieldset>
  );
}

/** A group of checkboxes. A form can have only one, which {@linkcode checkedOptionsOf} reads. */
export function CheckboxGroup({ legend, options, checked = [] }: {
  readonly legend: string;
  readonly options: readonly string[];
  readonly checked?: readonly string[];
}): JSX.Element {
  return (
    <fieldset class="row">
      <legend>{legend}</legend>
      {options.map((option) => (
        <label key={option} class="inline">
          <input
            type="checkbox"
            name={CHECKBOX_NAME_PREFIX + option}
            defaultChecked={checked.includes(option)}
          />
          {option}
        </label>
      ))}
    </fieldset>
  );
}

/** Returns the options that are checked in a form. */
export function checkedOptionsOf(fields: FormFields): string[] {
  return Object.keys(fields).filter((name) => name.startsWith(CHECKBOX_NAME_PREFIX))
    .map((name) => name.slice(CHECKBOX_NAME_PREFIX.length));
}

/** The text of the two controls of a {@linkcode DurationField}. */
export interface TypedDuration {
  readonly amount: string;
  readonly unit: string;
}

/**
 * An input for a duration with its unit. A form can have only one, which {@linkcode
 * durationSecondsOf} reads.
 */
export function DurationField({ label, initial = { amount: "", unit: "minutes" }, onInput }: {
  readonly label: string;
  readonly initial?: TypedDuration | undefined;
  readonly onInput?: (duration: TypedDuration) => void;
}): JSX.Element {
  const [duration, setDuration] = useState(initial);
  function update({ currentTarget }: TargetedEvent<HTMLInputElement | HTMLSelectElement>): void {
    const typed = { ...duration, [currentTarget.name]: currentTarget.value };
    setDuration(typed);
    onInput?.(typed);
  }
  return (
    <div class="duration">
      <label>
        {label}{" "}
        <input
          name="amount"
          type="number"
          min={1}
          required
          value={duration.amount}
          onInput={update}
        />
      </label>
      <select name="unit" aria-label="Unit" value={duration.unit} onInput={update}>
        {Object.keys(UNIT_SECONDS).map((unit) => <option key={unit}>{unit}</option>)}
      </select>
    </div>
  );
}

/**
 * Returns the seconds entered in a form's {@linkcode DurationField}; undefined if the form has none.
 */
export function durationSecondsOf({ amount, unit = "" }: FormFields): number | undefined {
  return amount === undefined ? undefined : Number(amount) * UNIT_SECONDS[unit]!;
}

const CHECKBOX_NAME_PREFIX = "check:";
/** The seconds in each unit of a `DurationField`. */
const UNIT_SECONDS: Readonly<Record<string, number>> = {
  minutes: 60,
  hours: 3_600,
  days: 86_400,
  seconds: 1,
};
