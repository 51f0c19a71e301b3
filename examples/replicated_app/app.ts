// The routes of the guestbook. Replace them with your own, and keep /readyz.

import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { csrf } from "hono/csrf";
import { html } from "hono/html";
import { HTTPException } from "hono/http-exception";
import { secureHeaders } from "hono/secure-headers";
import { KvError } from "@raftkv/client";
import type { RunningMember } from "@raftkv/embed/member";

const TEXT_LENGTH_MAX = 500;

/** Returns the app. Its page shows the member's id, so that you can tell the copies apart. */
export function createApp(member: RunningMember): Hono {
  const { kv, nodeId } = member;
  const app = new Hono();
  // `csrf` refuses a form that a page of another site has sent.
  app.use(secureHeaders(), csrf(), bodyLimit({ maxSize: 16_384 }));

  app.get("/", async (c) => {
    const newest = kv.list({ prefix: "notes/", reverse: true, maxItems: 20 });
    const notes = await Array.fromAsync(newest, ({ value }) => String(value));
    return c.html(page(notes, nodeId));
  });

  app.post("/notes", async (c) => {
    const { text } = await c.req.parseBody();
    if (typeof text !== "string" || text === "" || text.length > TEXT_LENGTH_MAX) {
      return c.text(`A note needs 1 to ${TEXT_LENGTH_MAX} characters of text.\n`, 400);
    }
    await kv.put(`notes/${new Date().toISOString()}/${crypto.randomUUID()}`, text);
    return c.redirect("/", 303);
  });

  // A deploy must wait for this before it stops the next copy.
  app.get(
    "/readyz",
    async (c) => await member.isReady() ? c.text("ready\n") : c.text("not ready\n", 503),
  );

  app.onError((error, c) => {
    if (error instanceof HTTPException) return error.getResponse();
    console.error(`${c.req.method} ${c.req.path}: ${error}`);
    // The client aborts its pending calls when it closes.
    const isAborted = error.name === "AbortError";
    if (!(error instanceof KvError) && !isAborted) return c.text("Internal error.\n", 500);
    const isUnknown = isAborted || (error as KvError).outcome === "unknown";
    // Trying again would not help, as when the store is full. The log has the reason.
    if (!isUnknown && !(error as KvError).retryable) {
      return c.text("The store has refused the request.\n", 500);
    }
    const advice = isUnknown ? "Your note may have been saved." : "Try again.";
    return c.text(`The store is not available. ${advice}\n`, 503);
  });
  return app;
}

/** The `html` tag escapes the notes. */
function page(notes: readonly string[], nodeId: string) {
  return html`
    <!DOCTYPE html>
    <html lang="en">
      <meta name="viewport" content="width=device-width">
      <title>Guestbook</title>
      <h1>Guestbook</h1>
      <form method="post" action="/notes">
        <input name="text" aria-label="Your note" maxlength="${TEXT_LENGTH_MAX}" required autofocus>
        <button>Sign</button>
      </form>
      <ul>${notes.map((text) => html`<li>${text}</li>`)}</ul>
      <p>Served by ${nodeId}.</p>
    </html>
  `;
}
