// A request that is in flight for as long as a test wants.

/** A request whose server waits for its body. */
export interface SlowRequest extends Disposable {
  /** Sends the body, and returns the status line of the response. */
  finish(): Promise<string>;
}

/** Sends the head of a request, and resolves when the server has begun to read its body. */
export async function beginRequest(
  url: string,
  { method, headers, body }: { method: string; headers: readonly string[]; body: string },
): Promise<SlowRequest> {
  const { hostname, host, port, pathname } = new URL(url);
  const connection = await Deno.connect({ hostname, port: Number(port) });
  const exchange = async (text: string) => {
    await connection.write(new TextEncoder().encode(text));
    const buffer = new Uint8Array(4_096);
    const length = await connection.read(buffer) ?? 0;
    return new TextDecoder().decode(buffer.subarray(0, length)).split("\r\n")[0]!;
  };
  const head = [
    `${method} ${pathname} HTTP/1.1`,
    `Host: ${host}`,
    `Content-Length: ${body.length}`,
    "Expect: 100-continue",
    ...headers,
  ];
  const interim = await exchange(`${head.join("\r\n")}\r\n\r\n`);
  if (interim !== "HTTP/1.1 100 Continue") throw new Error(`Expected 100 Continue: ${interim}`);
  return { finish: () => exchange(body), [Symbol.dispose]: () => connection.close() };
}

/** Whether a server refuses new requests, with a 503 or by not accepting the connection. */
export async function isRefusing(url: string): Promise<boolean> {
  const response = await fetch(url, { method: "HEAD" }).catch(() => null);
  return response === null || response.status === 503;
}
