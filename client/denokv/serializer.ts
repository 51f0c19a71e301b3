// V8's serialization, with the objects of the Web API where the runtime allows it.
//
// Deno's `node:v8` writes a `CryptoKey` or a `Blob` as an empty object. The serializer of `Deno.Kv`
// keeps them, but it is internal, so this module uses it only if it has the known form. For a
// `Blob` it writes a reference into the memory of the process, which this module replaces with the
// bytes.

import { errorMessageOf } from "@raftkv/core/error-message";
import v8 from "node:v8";
import { withoutNodeForms } from "@raftkv/core/deno-kv";
import { reachableObjectsOf } from "./trim_views.ts";

type Deserializers = Readonly<Record<string, (data: never) => unknown>>;

/** The parts of Deno's internal `core` object that this module uses. */
interface DenoCore {
  /**
   * The symbol of the method through which a Web API object, such as a `Blob`, gives its data to
   * the serializer.
   */
  readonly hostObjectBrand: symbol;
  serialize(value: unknown, options: { forStorage: true }): Uint8Array;
  deserialize(
    bytes: Uint8Array,
    options: { forStorage: true; deserializers: Deserializers },
  ): unknown;
  getCloneableDeserializers(): Deserializers;
}

/** The stored form of a `Blob`, or of a `File` if it has a `name`. */
interface StoredBlob {
  readonly type: "RaftKV.Blob";
  readonly bytes: ArrayBuffer;
  readonly mimeType: string;
  readonly name?: string;
  readonly lastModified?: number;
}

/** The bytes of `{}` in V8's format. */
const SERIALIZED_EMPTY_OBJECT = "o{\0";
const WEB_TYPES_NEEDING_DENO_CORE = ["Blob", "File", "CryptoKey", "DOMException"];

const denoInternalCore = findDenoInternalCore();
const CLONE_DESERIALIZERS = denoInternalCore?.getCloneableDeserializers() ?? {};
const STORAGE_DESERIALIZERS: Deserializers = {
  ...CLONE_DESERIALIZERS,
  "RaftKV.Blob": ({ bytes, mimeType: type, name, lastModified = 0 }: StoredBlob) =>
    name === undefined
      ? new Blob([bytes], { type })
      : new File([bytes], name, { type, lastModified }),
};

/**
 * Serializes a value.
 *
 * @throws {TypeError} if it has a part that cannot be stored
 */
export function serialize(value: unknown): Uint8Array {
  try {
    return denoInternalCore?.serialize(value, { forStorage: true }) ?? serializeBuiltInTypes(value);
  } catch (cause) {
    if (cause instanceof TypeError) throw cause;
    throw new TypeError(errorMessageOf(cause), { cause });
  }
}

/**
 * Deserializes a stored value. Set `isClone` if this process has just serialized the bytes, which
 * may then refer to a `Blob` in its memory.
 */
export function deserialize(bytes: Uint8Array, { isClone = false } = {}): unknown {
  if (denoInternalCore === undefined) return v8.deserialize(bytes);
  try {
    return denoInternalCore.deserialize(bytes, {
      forStorage: true,
      deserializers: isClone ? CLONE_DESERIALIZERS : STORAGE_DESERIALIZERS,
    });
  } catch {
    return deserializeFromNode(bytes);
  }
}

/**
 * The fallback for values that Node serialized. `node:v8` reads Node's own format of typed arrays,
 * but errors that Node 20 has stored must be converted first.
 */
function deserializeFromNode(bytes: Uint8Array): unknown {
  try {
    return v8.deserialize(bytes);
  } catch {
    const steps = withoutNodeForms(bytes);
    for (let step = steps.next();; step = steps.next()) {
      if (step.done === true) return v8.deserialize(step.value);
    }
  }
}

/** Whether a serialized value, decoded as Latin-1, may refer to a `Blob` of this process. */
export function mayHaveBlob(serialized: string): boolean {
  return denoInternalCore !== undefined && serialized.includes("mimeType");
}

/**
 * Reads the blobs in a cloned value, so that they serialize with their bytes. Returns null if it
 * has no blobs.
 */
export function inlineBlobBytes(clone: unknown): Promise<unknown> | null {
  const blobs = [...reachableObjectsOf(clone)].filter((part) => part instanceof Blob);
  if (denoInternalCore === undefined || blobs.length === 0) return null;
  return Promise.all(blobs.map(async (blob) => {
    const file = blob instanceof File ? { name: blob.name, lastModified: blob.lastModified } : {};
    const bytes = await blob.arrayBuffer();
    const stored: StoredBlob = { type: "RaftKV.Blob", bytes, mimeType: blob.type, ...file };
    Object.defineProperty(blob, denoInternalCore.hostObjectBrand, { value: () => stored });
  }));
}

/**
 * Checks that the runtime has V8's serialization.
 *
 * @throws {TypeError} in Bun and workerd
 */
export function checkV8SerializerWorks(): void {
  try {
    if (deserialize(Uint8Array.of(0xff, 15, 0x54)) === true && serialize(true)[2] === 0x54) return;
  } catch {
    // The runtime has the functions of `node:v8`, but they do not work.
  }
  throw new TypeError(
    "Cannot open the database: This runtime lacks V8's serialization, the format of Deno KV's " +
      "values; use Deno, Node or @raftkv/client",
  );
}

function serializeBuiltInTypes(value: unknown): Uint8Array {
  // `v8.serialize` writes typed arrays in a form of Node's own, which Deno KV cannot read.
  const serializer = new v8.Serializer();
  serializer.writeHeader();
  serializer.writeValue(value);
  const serialized = serializer.releaseBuffer();
  if (!serialized.includes(SERIALIZED_EMPTY_OBJECT)) return serialized;
  for (const part of reachableObjectsOf(value)) {
    const type = Reflect.get(part, Symbol.toStringTag);
    if (WEB_TYPES_NEEDING_DENO_CORE.includes(type)) {
      throw new TypeError(`Cannot store a ${type}: Convert it to bytes`);
    }
  }
  return serialized;
}

function findDenoInternalCore(): DenoCore | undefined {
  const deno = Object(Reflect.get(globalThis, "Deno"));
  const found: Partial<DenoCore> | undefined = deno[deno.internal]?.core;
  const isKnown = found?.serialize && found.deserialize && found.getCloneableDeserializers &&
    found.hostObjectBrand;
  return isKnown ? found as DenoCore : undefined;
}
