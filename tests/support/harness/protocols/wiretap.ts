// A relay that shows what clients send to a node in clear text.

/** Passes connections on to a node on loopback, and records the bytes of the clients. */
export class Wiretap implements Disposable {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #connections: Deno.Conn[] = [];
  /** Its URL. It leads to loopback, but clients take it for another machine. */
  readonly url = `http://0.0.0.0:${this.#listener.addr.port}`;
  /** The bytes so far, one character for each. */
  text = "";

  constructor(node: { readonly url: string }) {
    void this.#accept(Number(new URL(node.url).port)).catch(() => {});
  }

  async #accept(port: number): Promise<void> {
    for await (const client of this.#listener) {
      this.#connections.push(client);
      void this.#relay(client, port).catch(() => {}).then(() => client[Symbol.dispose]());
    }
  }

  async #relay(client: Deno.Conn, port: number): Promise<void> {
    using node = await Deno.connect({ hostname: "127.0.0.1", port });
    const record = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
      transform: (bytes, controller) => {
        this.text += new TextDecoder("latin1").decode(bytes);
        controller.enqueue(bytes);
      },
    });
    await Promise.race([
      client.readable.pipeThrough(record).pipeTo(node.writable),
      node.readable.pipeTo(client.writable),
    ]);
  }

  [Symbol.dispose](): void {
    for (const each of [this.#listener, ...this.#connections]) each[Symbol.dispose]();
  }
}
