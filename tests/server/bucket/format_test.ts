// A recorded object of a bucket, which every later release must read. The test also reads objects with
// code of its own, written from server/backups/FORMAT.md and storage/FORMAT.md.

import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { createDecipheriv, createHash, createHmac, hkdfSync } from "node:crypto";
import { crc32 } from "node:zlib";
import { LogPieceWriter } from "@raftkv/storage/log-piece";
import { listTarget } from "../../../server/backups/catalog.ts";
import { epochOf, pieceNameOf } from "../../../server/backups/log_chain.ts";
import { restoreMarkOf } from "../../../server/backups/new_store.ts";
import { readPiece } from "../../../server/backups/replay.ts";
import { FakeS3 } from "../../support/fake_s3.ts";
import { openTarget } from "./targets.ts";

const KEY = "golden-key-0123456789abcdefghijklm";
const NAME =
  "log/raftkv-c1-5e1f09c3a7d24b68-4-5dcc3f87e77c-6-9eaea15d5ff5-1799055000000-3-82-0badcafe" +
  ".log.d72f08be36dfd406.70b2b580.0.end";
const OBJECT = Uint8Array.fromBase64(
  "UmFmdEtWZTFUz8ZHHQ1nxj3vshD/gZKl+DTLwMT//ALenBAKO8dMEeKmuv3TGfZV8G3m3NXI3yQ17OUKGyOk3A32" +
    "Z3Y13nmrvlm0y+WjRz0aT1BmKK7aDtzTlm6+KOY0SSi4xczfgZCQy9p0FSt+uQi4T2Jee+SFqkznjiSPB2FRd9Tv" +
    "sEvKBrCF",
);

function decrypt(name: string, object: Uint8Array): Buffer {
  const keyId = createHmac("sha256", KEY).update("RaftKV backup key id").digest("hex").slice(0, 8);
  assertEquals(name.split(".").slice(-3), [keyId, "0", "end"]);
  assertEquals(Buffer.from(object).toString("latin1", 0, 8), "RaftKVe1");
  const key = Buffer.from(hkdfSync("sha256", KEY, object.slice(0, 40), name, 32));
  const cipher = createDecipheriv("aes-256-gcm", key, Buffer.alloc(12));
  cipher.setAuthTag(object.slice(-16));
  return Buffer.concat([cipher.update(object.slice(40, -16)), cipher.final()]);
}

function digestOf(text: string, digits: number): string {
  return createHash("sha256").update(text).digest("hex").slice(0, digits);
}

Deno.test("the recorded object and its name are as the format describes them", () => {
  const piece = decrypt(NAME, OBJECT);
  const range = `4-${digestOf("1 1 1000", 12)}-6-${digestOf("2 5 2000", 12)}`;
  assertEquals(
    NAME.split(".")[0],
    `log/raftkv-c1-5e1f09c3a7d24b68-${range}-1799055000000-3-${piece.length}-0badcafe`,
  );
  assertEquals([piece.toString("latin1", 0, 8), piece.readUInt32LE(8)], ["RaftKVlg", 1]);
  const headerBytes = piece.readUInt32LE(12);
  for (const end of [headerBytes - 4, piece.length - 4]) {
    assertEquals(piece.readUInt32LE(end), crc32(piece.subarray(0, end)));
  }
  assertEquals(piece.toString("latin1", headerBytes - 13, headerBytes - 4), "\x080123abcd");
  // Kind, index, term, a timestamp of two bytes, and the payload with its length.
  const entries = [[1, 5, 2, 0xd0, 0x0f, 0], [2, 6, 2, 0xd1, 0x0f, 3, 7, 8, 9]];
  assertEquals([...piece.subarray(headerBytes, -4)], entries.flat());
});

Deno.test("a node reads the recorded piece, and writes it again in the same format", async () => {
  await using s3 = new FakeS3();
  s3.objects.set(s3.prefix + NAME, { bytes: OBJECT, modifiedMs: 0 });
  const target = openTarget({ ...s3.env, RAFTKV_BACKUP_KEY: KEY });
  const piece = (await listTarget(target)).pieces[0]!;
  const { entries, ...header } = await readPiece(target, piece);
  assertEquals(header.stateHash, "0123abcd");
  const writer = new LogPieceWriter(header);
  for (const entry of entries) writer.add(entry);
  const [parent, epoch] = header.point.history!.terms.map(epochOf);
  const previous = { ...piece, index: piece.floor, epoch: parent! };
  const file = pieceNameOf({ ...piece, epoch: epoch! }, { previous, nonce: "0badcafe" });

  s3.objects.clear();
  await target.put(`${target.location}/log/${file}`, [writer.finish()]);
  const [key, { bytes }] = [...s3.objects][0]!;
  const name = key.slice(s3.prefix.length);
  assertEquals(name.split(".")[0], NAME.split(".")[0]);
  assertEquals(decrypt(name, bytes), decrypt(NAME, OBJECT));
});

Deno.test("the mark of a restore is as the format describes it", () => {
  const name = "5e1f09c3a7d24b68";
  for (const momentMs of [null, 1_799_055_000_000]) {
    const expected = digestOf(name, 8) + digestOf(`${name}@${momentMs}`, 8);
    assertEquals(restoreMarkOf({ name, isFile: false, momentMs }), expected);
  }
});
