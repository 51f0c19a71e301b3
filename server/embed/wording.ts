// A node words its messages for `raftkv serve`, and names settings by their flags. Messages that
// may name a flag pass through here on their way to an embedding program, and then name the
// program's options or variables.

import { NODE_SETTINGS, type NodeEvent, variableOf } from "@raftkv/server";
import { optionNameOfSetting } from "./option_names.ts";

/** The fields of errors and events that hold a message, or the source of a setting. */
const REWORDED_FIELD_NAMES = ["message", "source", "reason", "problem"];

/**
 * How messages name a setting that the program has not given: as an option, or as an environment
 * variable.
 */
type SettingNamingStyle = keyof typeof FLAG_REWORDINGS_AS_OPTION_OR_ENV;

const FLAG_REWORDINGS_AS_OPTION_OR_ENV = {
  options: {
    nameOf: optionNameOfSetting,
    healing: "`heal: true`",
    tlsMode: '`tlsMode: "$1"`',
    replacing: '`{ join: [URL], replaces: "$1", advertise: "$2" }`',
  },
  variables: {
    nameOf: ({ name }: { readonly name: string }) => variableOf(name),
    healing: "`RAFTKV_HEAL=on`",
    tlsMode: "`RAFTKV_TLS_MODE=$1`",
    replacing: "`RAFTKV_JOIN=URL RAFTKV_REPLACES=$1 RAFTKV_ADVERTISE=$2`",
  },
};

/**
 * Rewords a node's messages for an embedding program: replaces command-line flags with the names of
 * its options or environment variables.
 */
export class FlagRewriter {
  /** The name of each setting in the program, by its flag. */
  readonly #names: ReadonlyMap<string, string>;
  readonly #naming: typeof FLAG_REWORDINGS_AS_OPTION_OR_ENV[SettingNamingStyle];

  /** @param written The names under which the program has given settings, by their flags. */
  constructor(written: ReadonlyMap<string, string>, naming: SettingNamingStyle = "options") {
    this.#naming = FLAG_REWORDINGS_AS_OPTION_OR_ENV[naming];
    const names = NODE_SETTINGS.map((setting) =>
      [setting.name, this.#naming.nameOf(setting)] as const
    );
    this.#names = new Map([...names, ...written]);
  }

  /** Rewords a message. It keeps quoted values, and the flags of other commands than `serve`. */
  ofText(text: string): string {
    return text
      .replace(/\bRAFTKV_\w+\b(?!")/g, (variable) => FLAG_BY_SECRET.get(variable) ?? variable)
      .replace("--heal on", this.#naming.healing)
      .replace(/--tls-mode (off|optional|required)\b/g, this.#naming.tlsMode)
      .replace(REPLACE_MEMBER_COMMAND_PATTERN, this.#naming.replacing)
      .replace(LEADING_FLAG_PATTERN, (found, lead, flag) => {
        const name = this.#names.get(flag);
        return name === undefined ? found : lead + name;
      })
      .replace(QUOTED_TEXT_OR_FLAG_PATTERN, (found, flag) => {
        const name = this.#names.get(flag);
        return name === undefined ? found : `\`${name}\``;
      });
  }

  /** Rewords an error in place, so that it keeps its class and its identity. Returns it. */
  ofError(error: unknown): unknown {
    if (!(error instanceof Error)) return error;
    const { message, stack } = error;
    for (const [field, text] of this.#changesOf(error)) Reflect.set(error, field, text);
    const permission = denoPermissionErrorMessage(error);
    if (permission !== null && !message.endsWith(permission)) error.message += `: ${permission}`;
    if (error.message !== message) error.stack = stack?.replace(message, () => error.message) ?? "";
    return error;
  }

  /** Rewords an event. The error of `failed` is also the one with which `finished` rejects. */
  ofEvent(event: NodeEvent): NodeEvent {
    if ("error" in event) this.ofError(event.error);
    return { ...event, ...Object.fromEntries(this.#changesOf(event)) };
  }

  *#changesOf(subject: object): Generator<[field: string, text: string]> {
    for (const field of REWORDED_FIELD_NAMES) {
      const text: unknown = Reflect.get(subject, field);
      if (typeof text !== "string") continue;
      const reworded = this.ofText(text);
      if (reworded !== text) yield [field, reworded];
    }
  }
}

/** Gives an error another message, also in its stack. */
export function replaceErrorMessage(error: Error, message: string): void {
  error.stack = error.stack?.replace(error.message, () => message) ?? "";
  error.message = message;
}

/** Returns Deno's message about a missing permission if that caused the error; otherwise null. */
function denoPermissionErrorMessage({ cause }: Error): string | null {
  return cause instanceof Error && cause.name === "NotCapable" ? cause.message : null;
}

/** The flags that the secret settings would have, by their variables. */
const FLAG_BY_SECRET = new Map(
  NODE_SETTINGS.filter(({ isSecret }) => isSecret).map((
    { name },
  ) => [variableOf(name), `--${name}`]),
);

/** Matches the flag at the start of a `ConfigError`'s message, which names the setting at fault. */
const LEADING_FLAG_PATTERN = /^(default of |)--([a-z-]+)(?=:|$)/;
const QUOTED_TEXT_OR_FLAG_PATTERN = /"[^"]*"|(?<![\w/.-])`?--([a-z-]+)`?/g;
const REPLACE_MEMBER_COMMAND_PATTERN =
  /raftkv serve --join URL --replaces (\S{1,99}) --advertise (\S{0,299}[^\s.])/;
