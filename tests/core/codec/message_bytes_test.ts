// The bytes of the messages that other releases read. A round trip cannot notice a change of them,
// because one layout both writes and reads.

import { createHash } from "node:crypto";
import { assertEquals } from "@std/assert";
import { encodeMessage } from "@raftkv/core/codec";
import type { Message } from "@raftkv/core/raft";
import { pcg32 } from "../../../core/random.ts";
import { Draw, MAKERS } from "./random_message.ts";

/**
 * The digest of 300 random messages of each type. Renew one only in a commit that changes
 * `random_message.ts` and no layout.
 */
const DIGESTS: Readonly<Record<Message["type"], string>> = {
  pre_vote_request: "8107c47ad206",
  pre_vote_response: "52f1e8b2e892",
  vote_request: "90c2ea358bcd",
  vote_response: "dda2c8678626",
  append_request: "c5095a03dd69",
  append_accepted: "25b8520e2e67",
  append_rejected: "707d0a833de0",
  heartbeat_request: "77770ef025e4",
  heartbeat_response: "9ee0e7bca4d5",
  snapshot_request: "7a0ab65f0806",
  snapshot_response: "9605b4d530b9",
  timeout_now: "6c059e87626c",
  forward_request: "505ba007ee8b",
  forward_response: "3b9dfb84b6da",
  order_request: "68bfd8ac5b34",
  order_response: "ace0e47f2614",
  read_index_request: "9ff923fc6a8f",
  read_index_response: "d9a033dec63d",
  report_request: "e518413dce38",
  report_response: "76e4c67c582e",
  machine_report: "fa701c97bf6f",
  host_report: "8954a684f34d",
  backup_report: "ae50b4f3c222",
  status_request: "2908ff96f4e4",
  status_response: "61031f67a695",
  comparison_request: "614b752979d1",
  comparison_start: "baf02bd4e7ce",
  comparison_hash: "7860fb11decf",
  state_hash: "681994f2c98c",
  entries_request: "b69f77456dc8",
  entries_response: "c6177278b2d3",
  snapshot_supply: "9347a3706bae",
};

Deno.test("the wire encoding of every message type matches its recorded digest", () => {
  const digests = Object.entries(MAKERS).map(([type, make]) => {
    const draw = new Draw(pcg32(1));
    const hash = createHash("sha256");
    for (let i = 0; i < 300; i++) hash.update(encodeMessage(make(draw)));
    return [type, hash.digest("hex").slice(0, 12)];
  });
  assertEquals(Object.fromEntries(digests), DIGESTS);
});
