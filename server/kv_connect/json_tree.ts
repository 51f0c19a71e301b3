/**
 * Parses a large stored value in steps. `JSON.parse` cannot pause.
 *
 * @module
 */

import { JsonReader, type JsonSink } from "../json/json_reader.ts";
import { STEP_BYTES, type Steps } from "./pace.ts";

/** An array, or an object as a map. */
export type Container = unknown[] | Map<string, unknown>;

/** Returns the value that `JSON.parse` would, with a map for each object. */
export function* parseTree(json: string): Steps<unknown> {
  const builder = new TreeBuilder(json);
  const reader = new JsonReader(json, builder);
  do yield STEP_BYTES; while (!reader.read(STEP_BYTES));
  return builder.top[0];
}

class TreeBuilder implements JsonSink {
  /** Receives the outermost value. */
  readonly top: unknown[] = [];
  readonly #json: string;
  readonly #open: Container[] = [this.top];
  #name = "";
  /** The parts of a string that has not ended. */
  #begun = "";

  constructor(json: string) {
    this.#json = json;
  }

  onOpen(isList: boolean): void {
    const container = isList ? [] : new Map();
    this.#add(container);
    this.#open.push(container);
  }

  onClose(): void {
    this.#open.pop();
  }

  onPart(start: number, end: number): void {
    this.#begun = this.#takeString(start, end);
  }

  onName(start: number, end: number): void {
    this.#name = this.#takeString(start, end);
  }

  onString(start: number, end: number): void {
    this.#add(this.#takeString(start, end));
  }

  onNumber(start: number, end: number): void {
    this.#add(Number(this.#json.slice(start, end)));
  }

  onLiteral(value: boolean | null): void {
    this.#add(value);
  }

  #takeString(start: number, end: number): string {
    const part = this.#json.slice(start, end);
    const text = this.#begun + (part.includes("\\") ? JSON.parse(`"${part}"`) : part);
    this.#begun = "";
    return text;
  }

  #add(value: unknown): void {
    const container = this.#open.at(-1)!;
    if (container instanceof Map) container.set(this.#name, value);
    else container.push(value);
  }
}
