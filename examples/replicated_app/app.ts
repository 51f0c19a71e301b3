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

type Database = Awaited<ReturnType<RunningMember["openKv"]>>;

const TEXT_LENGTH_MAX = 500;

/** Counts the notes once an hour, on one of the copies, until the signal is aborted. */
export function runJobs(db: Database, signal: AbortSignal): Promise<void> {
  const count = async () => await db.set(["total"], await db.count({ prefix: ["notes"] }));
  return db.cron("count", "0 * * * *", count, { signal });
}

/** Returns the app. Its page shows the member's id, so that you can tell the copies apart. */
export function createApp(member: RunningMember, db: Database): Hono {
  const app = new Hono();
  // `csrf` refuses a form that a page of another site has sent.
  app.use(secureHeaders(), csrf(), bodyLimit({ maxSize: 16_384 }));

  app.get("/", async (c) => {
    const newest = db.list<string>({ prefix: ["notes"] }, { reverse: true, limit: 20 });
    const notes = await Array.fromAsync(newest, ({ value }) => value);
    const { value: total } = await db.get<number>(["total"]);
    return c.html(page(notes, { total, nodeId: member.nodeId }));
  });

  // A browser that reconnects, also to another copy, sends the id of its last event.
  app.get("/live", (c) => {
    const versionstamp = c.req.header("last-event-id")?.match(/^[\da-f]{20}$/)?.[0];
    const after = versionstamp === undefined ? null : { versionstamp };
    const changes = db.watchPrefix<string>(["notes"], { after }).getReader();
    return streamSSE(c, async (stream) => {
      stream.onAbort(() => changes.cancel());
      for (let change; (change = (await changes.read()).value) !== undefined;) {
        const data = JSON.stringify(change.type === "set" ? change.value : null);
        await stream.writeSSE({ id: change.versionstamp, data });
      }
    });
  });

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
function page(
  notes: readonly string[],
  { total, nodeId }: { total: number | null; nodeId: string },
) {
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
      <p>Served by ${nodeId}. ${total !== null && `The last hourly count found ${total} notes.`}</p>
      <script>
        new EventSource("/live").onmessage = ({ data }) => {
          const textContent = JSON.parse(data);
          if (textContent === null) location.reload();
          document.querySelector("ul").prepend(Object.assign(document.createElement("li"), { textContent }));
        };
      </script>
    </html>
  `;
}
