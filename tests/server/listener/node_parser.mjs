// Prints what Node's HTTP server makes of messages: one JSON string a line in, one result a line out.

import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { Duplex } from "node:stream";

// Its parser does not look at Host, and the server would pass over a request without one.
const server = createServer({ requireHostHeader: false });
let onRequest = () => {};
let onError = () => {};
for (const event of ["request", "checkContinue", "checkExpectation"]) {
  server.on(event, (request, response) => onRequest(request, response));
}
server.on("clientError", (error) => onError(error));

const lines = createInterface({ input: process.stdin });
for await (const line of lines) console.log(JSON.stringify(await parsed(JSON.parse(line))));

/** Sends a message and the end of the connection; resolves to the whole requests and the error. */
function parsed(text) {
  const requests = [];
  let error = null;
  const connection = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() });
  onRequest = (request, response) => {
    const { method, url, rawHeaders } = request;
    const parts = [];
    request.on("data", (part) => parts.push(part));
    request.on("end", () => {
      const body = Buffer.concat(parts).toString("latin1");
      const { shouldKeepAlive: keepsAlive } = response;
      requests.push({ method, url, rawHeaders, body, keepsAlive });
      response.end();
    });
    request.on("error", () => {});
  };
  onError = ({ code }) => {
    error ??= code;
    // The requests before it have yet to reach their listeners.
    setImmediate(() => connection.destroy());
  };
  return new Promise((resolve) => {
    connection.on("error", () => {});
    connection.on("close", () => resolve({ requests, error }));
    server.emit("connection", connection);
    connection.push(Buffer.from(text, "latin1"));
    connection.push(null);
  });
}
