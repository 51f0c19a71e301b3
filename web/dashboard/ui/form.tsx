/**
 * Forms that the page handles itself.
 *
 * @module
 */

import type { ComponentChildren, JSX } from "preact";
import { useId } from "preact/hooks";

/** The named fields of a form. */
export type FormFields = Readonly<Record<string, string>>;

/** Passes its fields to `onSubmit`. */
export function Form({ onSubmit, ...props }: {
  readonly onSubmit: (fields: FormFields) => void;
  readonly class?: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <form
      {...props}
      autocomplete="off"
      spellcheck={false}
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(Object.fromEntries(new FormData(event.currentTarget)) as FormFields);
      }}
    />
  );
}

/** Offers one of a few options, each with its label. */
export function Choice<Option extends string>({ legend, options, chosen, onChoose }: {
  readonly legend: string;
  readonly options: Readonly<Record<Option, string>>;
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
