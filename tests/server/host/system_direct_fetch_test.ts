import { assertRejects } from "@std/assert";
import { fetchWithoutProxy } from "../../../server/host/system_direct_fetch.ts";

const UNFINISHED = {
  "switches protocols": "HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: other\r\n\r\n",
  "ends before its Content-Length": "HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\n{",
};

for (const [what, response] of Object.entries(UNFINISHED)) {
  Deno.test(`fetchWithoutProxy rejects if the response ${what}`, async () => {
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const request = { headers: {}, signal: new AbortController().signal };
    const send = () => fetchWithoutProxy(`http://127.0.0.1:${listener.addr.port}/`, request);
    const failure = assertRejects(send, Error, "before the end of a response");
    using accepted = await listener.accept();
    await accepted.read(new Uint8Array(1_024));
    await accepted.write(new TextEncoder().encode(response));
    await accepted.closeWrite();
    await failure;
  });
}
