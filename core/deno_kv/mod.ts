/**
 * The keys and values of Deno KV: their forms in the store, and the notation in which people read
 * and type them.
 *
 * @module
 */

export { databaseOf, endOfFolder, folderOfDatabase, pathOfTuple, tupleOfPath } from "./key_path.ts";
export {
  DEFAULT_DATABASE,
  type DenoKey,
  denoKeyOf,
  HIDDEN_KEY_WARNING,
  isHiddenFromPrograms,
  parseKey,
  printKey,
  printParts,
  storedKeyOf,
} from "./keys.ts";
export { asFormat15, withoutNodeForms } from "./portable.ts";
export { END } from "./token.ts";
export { readableOfV8, STEP_BYTES, writeJsonValue } from "./v8_json.ts";
export { unwrapOpaque, wrapOpaque } from "../kv/records/deno_value.ts";
export type { Steps } from "../steps.ts";
export { V8Writer } from "./v8_writer.ts";
export {
  isSerialized,
  parseValue,
  piecesOfValue,
  type PrintOptions,
  printValue,
} from "./values.ts";
