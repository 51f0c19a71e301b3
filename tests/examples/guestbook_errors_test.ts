// What the guestbook of examples/replicated_app tells a visitor when the store fails.

import { assertEquals } from "@std/assert";
import { KvError } from "@raftkv/client";
import type { RunningMember } from "@raftkv/embed/member";
import { createApp } from "../../examples/replicated_app/app.ts";

/** Posts a note while the store fails with `error`, and returns the status and the text. */
async function postNote(error: KvError): Promise<string> {
  const member = { nodeId: "n1", kv: { put: () => Promise.reject(error) } };
  const response = await createApp(member as unknown as RunningMember).request("/notes", {
    method: "POST",
    headers: { origin: "http://localhost" },
    body: new URLSearchParams({ text: "hello" }),
  });
  return `${response.status} ${await response.text()}`;
}

Deno.test("the guestbook advises trying again only if that may help and cannot repeat a note", async () => {
  const errors = [
    new KvError("Full", { code: "quota_exceeded", retryable: false, outcome: "not_applied" }),
    new KvError("No leader", { code: "timeout", retryable: true, outcome: "not_applied" }),
    new KvError("No response", { code: "timeout", retryable: true, outcome: "unknown" }),
  ];
  const { error: logError } = console;
  console.error = () => {};
  try {
    assertEquals(await Promise.all(errors.map(postNote)), [
      "500 The store has refused the request.\n",
      "503 The store is not available. Try again.\n",
      "503 The store is not available. Your note may have been saved.\n",
    ]);
  } finally {
    console.error = logError;
  }
});
