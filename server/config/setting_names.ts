// How a node's messages name its settings. Code refers to a setting by its id, and the message gets the
// spelling that the node's operator uses. A message that is read on another node cannot know that
// spelling, and gives all three: see `describeFlagEnvAndOption`.

import { optionOf, variableOf } from "@raftkv/core/api/setting-names";
import { SECRET_SETTING_IDS, type SettingId } from "@raftkv/core/api/variables";

/** The way in which the operator gives settings. */
type SettingStyle = "flags" | "options" | "variables";

/** The value of a setting, as an option takes it. */
type Value = string | true | readonly string[];

/** The spelling of the settings of one node. */
export class SettingNames {
  readonly #style: SettingStyle;
  readonly #written: ReadonlyMap<string, string>;

  /**
   * Creates the names of a style.
   *
   * @param written The names under which a program has given settings, by their ids.
   */
  constructor(style: SettingStyle, written: ReadonlyMap<string, string> = new Map()) {
    this.#style = style;
    this.#written = written;
  }

  /** Returns the name of a setting as the source of a `ConfigError`. */
  sourceOf(id: SettingId): string {
    return this.#written.get(id) ?? this.#spell(id);
  }

  /** Returns the name of a setting for a sentence, or with a value the words that set it. */
  of(id: SettingId, value?: Value): string {
    const name = this.sourceOf(id);
    return this.quote(value === undefined ? name : assignment(name, value));
  }

  /** Returns the words that start a node with these settings. */
  startWith(values: Partial<Record<SettingId, Value>>): string {
    const all = Object.entries(values).map(([id, value]) =>
      assignment(this.#spell(id as SettingId), value)
    );
    if (this.#style === "flags") return `raftkv serve ${all.join(" ")}`;
    return this.quote(this.#style === "options" ? `{ ${all.join(", ")} }` : all.join(" "));
  }

  /** Sets a name off from the sentence around it. A flag needs no marks. */
  quote(name: string): string {
    return this.#style === "flags" ? name : `\`${name}\``;
  }

  #spell(id: SettingId): string {
    if (this.#style === "options") return optionOf(id);
    const isFlag = this.#style === "flags" && !SECRET_SETTING_IDS.includes(id);
    return isFlag ? `--${id}` : variableOf(id);
  }
}

/** Returns the words that give a value to a flag, a variable or an option. */
function assignment(name: string, value: Value): string {
  const separator = name.startsWith("--") ? " " : name.startsWith("RAFTKV_") ? "=" : null;
  if (separator === null) return `${name}: ${JSON.stringify(value)}`;
  return `${name}${separator}${value === true ? "on" : value}`;
}

/** The names of `raftkv serve`. */
export const FLAG_NAMES: SettingNames = new SettingNames("flags");
