// Three hosts of examples/replicated_app in a user's project, started with the lines of the embedding
// guide. The hosts are 127.0.0.1 to 127.0.0.3.

import { assert, assertEquals } from "@std/assert";
import { connect, type Kv } from "@raftkv/client";
import { deriveCa } from "@raftkv/server/derived-ca";
import { readBlocks } from "../support/harness/checkout.ts";
import type { Project } from "../support/harness/install/project.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";

export const SECRET = "the-secret-of-the-test-which-is-long-enough";
export const ROOT_TOKEN = "the-root-token-of-the-test";

export type Variables = Readonly<Record<string, string>>;

/** On SIGUSR2, this blocks the app's thread until the file `release` exists. */
const BLOCKER = `
if (!("WorkerGlobalScope" in globalThis)) {
  const { existsSync } = await import("node:fs");
  Deno.addSignalListener("SIGUSR2", () => {
    console.log("blocked");
    while (!existsSync("release")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    Deno.removeSync("release");
    console.log("released");
  });
}
export {};
`;

/** Returns the only block of the guide that contains a text. */
export function guideBlock(has: string): string {
  const found = readBlocks("docs/guides/embedding.md").filter((text) => text.includes(has));
  assertEquals(found.length, 1, has);
  return found[0]!;
}

/** The guide's first lines, and the mode that is the default at its addresses, but not on loopback. */
export const SECRETS = `${guideBlock("FIRST_SECRET")}\nexport RAFTKV_TLS_MODE=required`;

/** Returns the lines of a host that has `RAFTKV_JOIN`. */
export function joining(host: number): string {
  const lines = guideBlock("HOST=10.0.0.2").replaceAll("=10.0.0.2", `=10.0.0.${host}`);
  return `${SECRETS}\n${lines}`;
}

/** Waits until a program has printed a text so many times. Fails if it ends before. */
export async function printed(program: Program, text: string, times = 1): Promise<void> {
  const hasPrinted = () => program.stdout.split(text).length > times;
  await until(text, () => program.hasEnded || hasPrinted());
  assert(hasPrinted(), `${text} is missing:\n${program.stdout}${program.stderr}`);
}

/** Posts a note from a page of this origin, and returns the status of the response. */
export async function sign(url: string, text: string, origin = url): Promise<number> {
  const body = new URLSearchParams({ text });
  const init = { method: "POST", body, headers: { origin }, redirect: "manual" } as const;
  const response = await fetch(`${url}/notes`, init);
  await response.body?.cancel();
  return response.status;
}

/** The copies of the app, by the numbers 1 to 3 of their hosts. */
export class GuestbookHosts implements AsyncDisposable {
  readonly copies = new Map<number, Program>();
  /** The scheme with which the test reaches the members. */
  scheme: "http" | "https" = "http";
  readonly ca: string = deriveCa(SECRET);
  readonly #project: Project;
  readonly #stack = new AsyncDisposableStack();
  readonly #ports = this.#stack.use(new Ports()).numbers;

  constructor(project: Project) {
    this.#project = project;
    project.write("blocker.js", BLOCKER);
  }

  appUrl(host: number): string {
    return `http://127.0.0.${host}:${this.#ports[0]}`;
  }

  memberUrl(host: number): string {
    return `${this.scheme}://127.0.0.${host}:${this.#ports[1]}`;
  }

  /** Returns a client with the root token, for the members of these hosts. */
  connect(...hosts: readonly number[]): Kv {
    const endpoints = hosts.map((host) => this.memberUrl(host));
    const tls = this.scheme === "https" ? { tls: { ca: this.ca } } : {};
    return connect({ endpoints, discover: false, token: ROOT_TOKEN, timeoutMs: 60_000, ...tls });
  }

  /** Returns lines of the guide with the addresses of these hosts. */
  placed(lines: string): string {
    return lines.replaceAll("10.0.0.", "127.0.0.").replaceAll(":8091", `:${this.#ports[1]}`);
  }

  /** Runs lines of the guide, of which the last starts a copy. */
  run(host: number, lines: string, env: Variables = {}): Program {
    const script = this.placed(lines)
      .replace(/^(.*)deno run /m, "exec env $1deno run --quiet --preload ./blocker.js ");
    const program = new Program("sh", ["-c", script], {
      cwd: this.#project.path,
      env: {
        ...this.#project.env,
        PORT: `${this.#ports[0]}`,
        RAFTKV_DATA: `host-${host}`,
        FIRST_SECRET: SECRET,
        SECOND_SECRET: ROOT_TOKEN,
        ...env,
      },
    });
    return this.#stack.use(program);
  }

  /** Starts the copy of a host, and waits until it is ready. */
  async start(host: number, lines: string, env: Variables = {}): Promise<Program> {
    const copy = this.run(host, lines, env);
    this.copies.set(host, copy);
    await printed(copy, "Serving");
    await until(`host ${host} to be ready`, async () => {
      const response = await fetch(`${this.appUrl(host)}/readyz`);
      return await response.text() === "ready\n";
    });
    return copy;
  }

  /** Stops the copy of a host with SIGTERM. */
  async stop(host: number): Promise<void> {
    const copy = this.copies.get(host)!;
    copy.signal("SIGTERM");
    assertEquals((await copy.ended).code, 0, copy.stderr);
  }

  /** Returns the host, the id and the term of the leader. */
  async leader(): Promise<{ readonly host: number; readonly id: string; readonly term: number }> {
    await using kv = this.connect(1, 2, 3);
    const { id, url, term = 0 } = await until(
      "a leader",
      async () => (await kv.status()).nodes.find(({ role }) => role === "leader"),
    );
    return { host: Number(new URL(url).hostname.at(-1)), id, term };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

/** Signs the guestbook without a pause, at the hosts that a load balancer would use. */
export class Visitors implements AsyncDisposable {
  readonly acknowledged: string[] = [];
  readonly failed: string[] = [];
  readonly #hosts: GuestbookHosts;
  readonly #loops = new Map<number, Promise<void>>();
  #count = 0;

  constructor(hosts: GuestbookHosts) {
    this.#hosts = hosts;
  }

  /** Begins to send notes to a host. */
  add(host: number): void {
    this.#loops.set(host, Promise.resolve().then(() => this.#visit(host)));
  }

  /** Stops that, and waits for the note in flight. */
  async remove(host: number): Promise<void> {
    const loop = this.#loops.get(host);
    this.#loops.delete(host);
    await loop;
  }

  /** Waits until more notes are acknowledged. */
  async progress(): Promise<void> {
    const least = this.acknowledged.length + 10;
    await until("further notes", () => this.acknowledged.length >= least);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#loops.keys()].map((host) => this.remove(host)));
  }

  async #visit(host: number): Promise<void> {
    while (this.#loops.has(host)) {
      const text = `note ${this.#count++}`;
      const result = await sign(this.#hosts.appUrl(host), text).catch(String);
      if (result === 303) this.acknowledged.push(text);
      else this.failed.push(`${text} at host ${host}: ${result}`);
    }
  }
}
