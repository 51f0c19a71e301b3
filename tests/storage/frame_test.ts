import { assertEquals, assertThrows } from "@std/assert";
import {
  type ChecksumSeed,
  FRAME_BODY_BYTES_MAX,
  FRAME_HEADER_BYTES,
  FrameWriter,
  readFrame,
} from "../../storage/wal/frame.ts";

const LINK: ChecksumSeed = { salt: 0x1234_5678, checksum: 0xffff_ffff };

Deno.test("consecutive frames round-trip through FrameWriter and readFrame", () => {
  const bytes = framesOf(LINK, [[1, "first"], [2, ""], [3, "third"]]);
  const read: [number, string][] = [];
  let offsetBytes = 0;
  let link = LINK;
  while (offsetBytes < bytes.length) {
    const frame = readFrame(bytes, { offsetBytes, link });
    if (typeof frame === "string") throw new Error(frame);
    read.push([frame.type, new TextDecoder().decode(frame.content.subarray(FRAME_HEADER_BYTES))]);
    offsetBytes = frame.endBytes;
    link = { ...link, checksum: frame.checksum };
  }
  assertEquals(read, [[1, "first"], [2, ""], [3, "third"]]);
});

Deno.test("readFrame rejects a frame with a different preceding checksum or segment salt", () => {
  const bytes = framesOf(LINK, [[1, "first"]]);
  for (const other of [{ ...LINK, checksum: 1 }, { ...LINK, salt: 1 }]) {
    assertEquals(readFrame(bytes, { offsetBytes: 0, link: other }), "Checksum does not match");
  }
});

Deno.test("readFrame rejects all-zero bytes, whatever the preceding checksum", () => {
  for (const link of [LINK, { salt: 0, checksum: 0 }]) {
    assertEquals(readFrame(new Uint8Array(64), { offsetBytes: 0, link }), "Record has no type");
  }
});

Deno.test("readFrame rejects a length above the maximum or past the end of the buffer", () => {
  const bytes = framesOf(LINK, [[1, "first"]]);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setUint32(4, 0xffff_fff0, true);
  assertEquals(
    readFrame(bytes, { offsetBytes: 0, link: LINK }),
    "Record exceeds the maximum size",
  );
  view.setUint32(4, 1_000, true);
  assertEquals(readFrame(bytes, { offsetBytes: 0, link: LINK }), "Record is truncated");
});

Deno.test("FrameWriter throws RangeError for a body above the maximum size", () => {
  const frames = new FrameWriter();
  frames.reset(LINK);
  frames.begin(1);
  frames.body.raw(new Uint8Array(FRAME_BODY_BYTES_MAX + 1));
  assertThrows(() => frames.end(), RangeError);
});

function framesOf(link: ChecksumSeed, records: readonly [number, string][]): Uint8Array {
  const frames = new FrameWriter();
  frames.reset(link);
  for (const [type, body] of records) {
    frames.begin(type);
    frames.body.raw(new TextEncoder().encode(body));
    frames.end();
  }
  return frames.bytes.slice();
}
