// Serializes stored JSON in V8's format. The runtime's own serializer cannot pause, and writes a
// version that Node cannot read.

import { ByteSlab } from "@raftkv/core/codec";
import { END, STEP_BYTES, V8Writer, writeJsonValue } from "@raftkv/core/deno-kv";
import { JsonReader, type JsonSink } from "../json/json_reader.ts";
import { type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";

/** An array, or an object as a map. */
type JsonArrayOrMap = unknown[] | Map<string, unknown>;

/**
 * Serializes a value that `JSON.parse` has returned in V8's format. `sizeBytes` is the size of its
 * JSON text.
 */
export function v8OfParsedJson(value: unknown, sizeBytes: number): Uint8Array {
  const writer = new V8Writer(v8OutputSlab.reserve(2 * sizeBytes + 32));
  writeJsonValue(value, writer);
  return v8OutputSlab.keep(writer.finish());
}

/** Serializes the value of a large JSON text in steps. */
export function* v8OfJsonTextInSteps(json: string): Steps<Uint8Array> {
  const tree = yield* parseJsonWithMaps(json);
  if (!isContainer(tree)) return v8OfParsedJson(tree, json.length);
  const writer = new V8Writer(json.length);
  let steppedBytes = 0;
  function* write(container: JsonArrayOrMap): Steps<void> {
    writer.write(
      Array.isArray(container)
        ? { kind: "array", length: container.length, isSparse: false }
        : { kind: "object" },
    );
    for (const [name, value] of container.entries()) {
      if (typeof name === "string") writer.write({ kind: "name", name });
      if (isContainer(value)) yield* write(value);
      else writeJsonValue(value, writer);
      if (writer.sizeBytes - steppedBytes < STEP_BYTES) continue;
      steppedBytes = writer.sizeBytes;
      yield WORK_UNITS_PER_STEP;
    }
    writer.write(END);
  }
  yield* write(tree);
  return writer.finish();
}

function isContainer(value: unknown): value is JsonArrayOrMap {
  return typeof value === "object" && value !== null;
}

/** Parses JSON in steps, like `JSON.parse`, but with a `Map` for each object. */
function* parseJsonWithMaps(json: string): Steps<unknown> {
  const builder = new JsonTreeBuilder(json);
  const reader = new JsonReader(json, builder);
  do yield WORK_UNITS_PER_STEP; while (!reader.read(STEP_BYTES));
  return builder.top[0];
}

class JsonTreeBuilder implements JsonSink {
  /** Receives the outermost value. */
  readonly top: unknown[] = [];
  readonly #json: string;
  readonly #open: JsonArrayOrMap[] = [this.top];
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

const v8OutputSlab = new ByteSlab();
