// Prints how many streams stay in memory whose client has left after its first byte. It takes the
// files of a certificate and its key, and needs `--v8-flags=--expose-gc`.

import { setImmediate } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { HANDSHAKE_RECORD_TYPE, TlsStream } from "../../../server/listener/tls_stream.ts";

declare const gc: () => void;

const [cert, key] = Deno.args.map((path) => Deno.readTextFileSync(path));
const secureContext = createSecureContext({ cert, key });

async function abandon(): Promise<WeakRef<TlsStream>> {
  const stream = new TlsStream({
    read: () => Promise.resolve(null),
    write: (bytes) => Promise.resolve(bytes.length),
    closeWrite: () => Promise.resolve(),
    close() {},
  });
  await stream.handshake({ secureContext }, Uint8Array.of(HANDSHAKE_RECORD_TYPE)).catch(() => {});
  return new WeakRef(stream);
}

// After a turn, promises settle before the next tick, as they do in a listener.
await setImmediate();
const streams = await Promise.all(Array.from({ length: 20 }, abandon));
for (let round = 0; round < 10; round++) {
  await setImmediate();
  gc();
}
console.log(streams.filter((stream) => stream.deref() !== undefined).length);
