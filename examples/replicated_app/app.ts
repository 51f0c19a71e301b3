// The routes of the guestbook. Replace them with your own, and keep /readyz.

import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { csrf } from "hono/csrf";
import { html } from "hono/html";
import { HTTPException } from "hono/http-exception";
import { secureHeaders } from "hono/secure-headers";
import { streamSSE } from "hono/streaming";
import { KvError } from "@raftkv/client";
import type { RunningMember } from "@raftkv/embed/member";

type Resources = { db: Awaited<ReturnType<RunningMember["openKv"]>>; stopping: AbortSignal };

const TEXT_LENGTH_MAX = 500;

/** Counts the notes once an hour, on one of the copies, until the app stops. */
export function runJobs({ db, stopping }: Resources): Promise<void> {
  const count = async () => await db.set(["total"], await db.count({ prefix: ["notes"] }));
  return db.cron("count", "0 * * * *", count, { signal: stopping });
}

/** Returns the app. Its page shows the member's id, so that you can tell the copies apart. */
export function createApp(member: RunningMember, { db, stopping }: Resources): Hono {
  const newestNotes = () => {
    const entries = db.list<string>({ prefix: ["notes"] }, { reverse: true, limit: 20 });
    return Array.fromAsync(entries, ({ value }) => value);
  };
  const app = new Hono();
  // `csrf` refuses a form that a page of another site has sent.
  app.use(secureHeaders(), csrf(), bodyLimit({ maxSize: 16_384 }));

  app.get("/", async (c) => {
    const { value: total } = await db.get<number>(["total"]);
    const count = total === null ? "" : ` The last hourly count found ${total} notes.`;
    return c.html(page(await newestNotes(), `Served by ${member.nodeId}.${count}`));
  });

  // Each event has the whole list, so a browser that reconnects to any copy misses nothing.
  app.get("/live", (c) =>
    streamSSE(c, async (stream) => {
      const changes = db.watchPrefix(["notes"]).getReader();
      const end = () => changes.cancel();
      stream.onAbort(end);
      stopping.addEventListener("abort", end);
      try {
        do await stream.writeSSE({ data: JSON.stringify(await newestNotes()) }); while (
          !(await changes.read()).done
        );
      } finally {
        stopping.removeEventListener("abort", end);
        await end();
      }
    }));

  app.post("/notes", async (c) => {
    const { text } = await c.req.parseBody();
    if (typeof text !== "string" || text === "" || text.length > TEXT_LENGTH_MAX) {
      return c.text(`A note needs 1 to ${TEXT_LENGTH_MAX} characters of text.\n`, 400);
    }
    await db.set(["notes", db.commitVersionstamp()], text);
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
    // This is the error of a database that is closed.
    if (error.name === "BadResource") return c.text("The app is stopping. Try again.\n", 503);
    if (!(error instanceof KvError)) return c.text("Internal error.\n", 500);
    const isUnknown = error.outcome === "unknown";
    // Trying again would not help, as when the store is full. The log has the reason.
    if (!isUnknown && !error.retryable) {
      return c.text("The store has refused the request.\n", 500);
    }
    const advice = isUnknown ? "Your note may have been saved." : "Try again.";
    return c.text(`The store is not available. ${advice}\n`, 503);
  });
  return app;
}

/** The `html` tag escapes the notes. */
function page(notes: readonly string[], footer: string) {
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
      <ul id="notes">${notes.map((text) => html`<li>${text}</li>`)}</ul>
      <p>${footer}</p>
      <script>
        const item = (textContent) => Object.assign(document.createElement("li"), { textContent });
        (function listen() {
          const live = new EventSource("/live");
          live.onmessage = ({ data }) => notes.replaceChildren(...JSON.parse(data).map(item));
          live.onerror = () => (live.close(), setTimeout(listen, 1000));
        })();
      </script>
    </html>
  `;
}
