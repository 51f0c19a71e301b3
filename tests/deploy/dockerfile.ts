// A parser for the Dockerfile. It supports only the forms that the file uses and rejects all
// others, because the tests could not follow them.

/** One line of a Dockerfile. */
export interface Instruction {
  /** `COPY`, `RUN` and so on. */
  readonly keyword: string;
  /** `--from=build` is `from` and `build`. */
  readonly flags: ReadonlyMap<string, string>;
  /** The remaining words, from an array or not. */
  readonly words: readonly string[];
}

/** A build stage: the instructions between one `FROM` and the next. */
export interface Stage {
  /** The image or stage it begins with. */
  readonly base: string;
  /** Its name, empty if it has none. */
  readonly name: string;
  readonly instructions: readonly Instruction[];
}

/** Reads the stages of a Dockerfile. */
export function parseDockerfile(text: string): readonly Stage[] {
  const stages: (Stage & { readonly instructions: Instruction[] })[] = [];
  for (const line of text.replace(/^#.*\n/gm, "").replace(/\\\n/g, " ").split("\n")) {
    if (line.trim() === "") continue;
    const instruction = parseInstruction(line);
    if (instruction.keyword === "FROM") {
      const [base = "", , name = ""] = instruction.words;
      stages.push({ base, name, instructions: [] });
    } else {
      stages.at(-1)?.instructions.push(instruction);
    }
  }
  return stages;
}

function parseInstruction(line: string): Instruction {
  const [, keyword = "", options = "", rest = ""] =
    /^([A-Z]+)((?:\s+--[a-z-]+=\S+)*)\s+(.*)$/.exec(line) ?? [];
  if (keyword === "") throw new Error(`Cannot read this line of the Dockerfile: ${line}`);
  // The rest of the line is an array here, too.
  const value = keyword === "HEALTHCHECK" ? rest.replace(/^CMD\s+/, "") : rest;
  const flags = [...options.matchAll(/--([a-z-]+)=(\S+)/g)];
  return {
    keyword,
    flags: new Map(flags.map(([, name = "", value = ""]) => [name, value])),
    words: value.startsWith("[") ? JSON.parse(value) : value.trim().split(/\s+/),
  };
}
