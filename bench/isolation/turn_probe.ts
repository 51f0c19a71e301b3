// Runs inside a node, and measures for how long its main thread runs between two turns of the event loop.
// It is loaded with `--preload`, and its URL has a parameter `port`.
//
// A request to that port returns the longest such time since the last request, in milliseconds.

// The node gives up the permission to open this file.
const schedstat = Deno.openSync("/proc/thread-self/schedstat");
const buffer = new Uint8Array(64);
const decoder = new TextDecoder();

function runningMs(): number {
  schedstat.seekSync(0, Deno.SeekMode.Start);
  schedstat.readSync(buffer);
  return parseInt(decoder.decode(buffer)) / 1e6;
}

let lastMs = runningMs();
let longestMs = 0;

const timer = setInterval(() => {
  const nowMs = runningMs();
  longestMs = Math.max(longestMs, nowMs - lastMs);
  lastMs = nowMs;
}, 2);

const port = Number(new URL(import.meta.url).searchParams.get("port"));
const server = Deno.serve({ hostname: "127.0.0.1", port, onListen: () => {} }, () => {
  const response = Response.json(longestMs);
  longestMs = 0;
  return response;
});

// Deno starts the program only when nothing of a preloaded module keeps it waiting.
Deno.unrefTimer(timer);
server.unref();
