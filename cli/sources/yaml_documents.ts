// Parses a YAML text into its documents, within a bound on memory, and with errors that quote no value.

import process from "node:process";
import {
  Composer,
  type CST,
  type Document,
  LineCounter,
  type ParsedNode,
  Parser,
  type SchemaOptions,
  type YAMLError,
} from "yaml";
import { BadLine } from "../failures.ts";
import { MemoryBudget, YamlTooComplex } from "./yaml_memory.ts";

/**
 * The maximum length of a YAML text. It bounds the time to count its tokens, and the memory for a
 * single token.
 */
export const YAML_TEXT_LENGTH_MAX = 8 * 2 ** 20;

/** Replacements for those messages of the YAML parser that quote the input, which may be a secret. */
const REDACTED_MESSAGES_BY_CODE: Readonly<Record<string, string>> = {
  BAD_DIRECTIVE: "Unknown directive; put a text that begins with % in quotes",
  BAD_DQ_ESCAPE: "Unknown escape in double quotes; use single quotes",
  TAG_RESOLVE_FAILED: "Unknown tag; put a text that begins with ! in quotes",
};

const TOO_DEEP_MESSAGE = "The YAML file is nested too deeply: flatten it";

/** A YAML text that has been checked to fit the limits on length and memory, ready to be parsed. */
export class BoundedYamlParser {
  /** The memory that is left after parsing. */
  readonly budget: MemoryBudget;
  readonly #text: string;
  readonly #lines = new LineCounter();

  /** @throws {YamlTooComplex} if parsing it would take too much memory */
  constructor(text: string, budget: MemoryBudget = new MemoryBudget()) {
    if (text.length > YAML_TEXT_LENGTH_MAX) {
      throw new YamlTooComplex(
        1,
        "The YAML file is larger than 8 MiB: split it, or convert it to JSON",
      );
    }
    // The package does not take a carriage return alone for the end of a line.
    this.#text = text.replace(/\r(?!\n)/g, "\n");
    this.budget = budget;
    budget.takeForParsing(this.#text);
  }

  /**
   * Parses the documents one at a time, and passes each to `onDocument` without keeping it. Only
   * the first warning in the text is recorded.
   *
   * @throws {BadLine} at the first error
   * @throws {YamlTooComplex} if the parser or the function overflows the stack
   */
  forEachDocument(onDocument: (document: Document.Parsed) => void, options?: SchemaOptions): void {
    // The package reads two variables for each token, and prints the whole input if LOG_STREAM is set.
    const { env } = process;
    process.env = {};
    try {
      const tokens = tokensUpToFirstError(new Parser(this.#lines.addNewLine).parse(this.#text));
      const documents = newErrorLimitedComposer(options).compose(tokens, true, this.#text.length);
      withStackOverflowGuard(() => {
        for (const document of documents) {
          const [error] = document.errors;
          if (error !== undefined) throw this.refusalOf(error);
          onDocument(document);
        }
      });
    } finally {
      process.env = env;
    }
  }

  /**
   * Converts an error or warning of the `yaml` package into a `BadLine` that does not quote the
   * input.
   */
  refusalOf({ code, message, pos }: YAMLError): BadLine {
    const { line } = this.#lines.linePos(pos[0]);
    if (code === "RESOURCE_EXHAUSTION") return new YamlTooComplex(line, TOO_DEEP_MESSAGE);
    return new BadLine(
      line,
      `Invalid YAML: ${REDACTED_MESSAGES_BY_CODE[code] ?? message.split(/: |\n/)[0]}`,
    );
  }

  /** Returns the line in which a node or document begins, counted from 1. */
  lineOf({ range }: ParsedNode | Document.Parsed): number {
    return this.#lines.linePos(range[0]).line;
  }
}

/**
 * Runs a function that recurses into a document, and turns a stack overflow into a clear error.
 *
 * @throws {YamlTooComplex} if it overflows the stack
 */
export function withStackOverflowGuard<Result>(descend: () => Result): Result {
  try {
    return descend();
  } catch (error) {
    throw error instanceof RangeError ? new YamlTooComplex(1, TOO_DEEP_MESSAGE) : error;
  }
}

type ComposerErrorHandler = (
  ...fault: [at: unknown, code: string, message: string, isWarning?: true]
) => void;

/**
 * Returns a composer that records one error and one warning. Each takes a stack trace, a text can
 * have millions, and the package has no option to limit them.
 */
function newErrorLimitedComposer(options: SchemaOptions | undefined): Composer {
  // Its own search for duplicate keys takes quadratic time.
  const composer = new Composer({ ...options, uniqueKeys: false });
  const record: ComposerErrorHandler = Reflect.get(composer, "onError");
  const recorded = new Set<boolean>();
  const onError: ComposerErrorHandler = (...fault) => {
    const [, , , isWarning = false] = fault;
    if (recorded.has(isWarning)) return;
    record(...fault);
    recorded.add(isWarning);
  };
  Reflect.set(composer, "onError", onError);
  return composer;
}

/**
 * Yields tokens up to and including the first error token. Errors between documents bypass
 * `onError`, so they are limited here.
 */
function* tokensUpToFirstError(tokens: Iterable<CST.Token>): Generator<CST.Token> {
  for (const token of tokens) {
    yield token;
    if (token.type === "error") return;
  }
}
