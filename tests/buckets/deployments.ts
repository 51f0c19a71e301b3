// Three ways to run a store, each in real processes that a test can lose together with their disks.

import { assertEquals } from "@std/assert";
import { rm } from "node:fs/promises";
import { connect } from "@raftkv/client";
import { fieldOf } from "../../server/config/config_sources.ts";
import { printed, sign, type Variables } from "../examples/guestbook_hosts.ts";
import { Ports } from "../support/harness/ports.ts";
import { killGroup } from "../support/harness/process_group.ts";
import { Program } from "../support/harness/program.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";

const ROOT_TOKEN = "the-root-token-of-the-test";
const SECRETS = { RAFTKV_SECRET: "the-secret-of-the-test", RAFTKV_ROOT_TOKEN: ROOT_TOKEN };

/** What a store holds. */
interface Content {
  readonly storeId: string;
  readonly notes: readonly string[];
}

/** The machines of a store. They keep their addresses when they are replaced. */
export abstract class Deployment implements AsyncDisposable {
  readonly #reserved = new Ports();
  readonly #directory = new TemporaryDirectory();
  protected readonly ports = this.#reserved.numbers;
  protected readonly disks = `${this.#directory.path}/disks`;
  protected programs: Program[] = [];

  /** The output of the running processes. */
  get output(): string {
    return this.programs.map(({ stdout, stderr }) => stdout + stderr).join("\n");
  }

  /** Starts all processes with these variables, and waits until each serves. */
  abstract start(env: Variables): Promise<void>;
  /** Stores a note, and rejects unless that is acknowledged. */
  abstract write(note: string): Promise<void>;
  /** Returns what each member holds. */
  abstract read(): Promise<Content[]>;

  /** Kills all processes at once, and deletes their directories. */
  async lose(): Promise<void> {
    await Promise.all(this.programs.splice(0).map(killGroup));
    await rm(this.disks, { recursive: true, force: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lose();
    this.#directory[Symbol.dispose]();
    this.#reserved[Symbol.dispose]();
  }

  protected run(file: URL, args: readonly string[], env: Variables): Program {
    const options = { env, isGroupLeader: true };
    this.programs.push(
      new Program(Deno.execPath(), ["run", "-qA", file.href, ...args], options),
    );
    return this.programs.at(-1)!;
  }

  /** Returns the URLs of three ports in a row. */
  protected urlsFrom(first: number): string[] {
    return this.ports.slice(first, first + 3).map((port) => `http://127.0.0.1:${port}`);
  }
}

/** Three copies of examples/replicated_app. */
export class ThreeCopies extends Deployment {
  #count = 0;

  async start(env: Variables): Promise<void> {
    const program = this.run(
      new URL("../../examples/replicated_app/three_copies.ts", import.meta.url),
      [],
      {
        ...env,
        ...SECRETS,
        PORT: `${this.ports[0]}`,
        RAFTKV_LISTEN: `127.0.0.1:${this.ports[3]}`,
        RAFTKV_DATA: `${this.disks}/app-1`,
      },
    );
    await printed(program, "Serving", 3);
    await untilReady(this.urlsFrom(0));
  }

  async write(note: string): Promise<void> {
    assertEquals(await sign(this.urlsFrom(0)[this.#count++ % 3]!, note), 303);
  }

  read(): Promise<Content[]> {
    return readMembers(this.urlsFrom(3), "deno/default/'notes'/");
  }
}

/** Three nodes of `raftkv serve`. */
export class ServedCluster extends Deployment {
  #count = 0;

  async start(env: Variables): Promise<void> {
    const urls = this.urlsFrom(0);
    const cluster = urls.map((url, at) => `n${at + 1}=${url}`).join();
    for (const [at, url] of urls.entries()) {
      const place = ["--id", `n${at + 1}`, "--listen", new URL(url).host, "--cluster", cluster];
      const args = ["serve", ...place, "--data", `${this.disks}/n${at + 1}`];
      this.run(new URL("../../cli/main.ts", import.meta.url), args, { ...env, ...SECRETS });
    }
    await untilReady(urls);
  }

  async write(note: string): Promise<void> {
    const response = await fetch(`${this.urlsFrom(0)[this.#count++ % 3]}/v1/kv/notes/${note}`, {
      method: "PUT",
      headers: { authorization: `Bearer ${ROOT_TOKEN}` },
      body: JSON.stringify({ value: note }),
    });
    const text = await response.text();
    assertEquals(response.ok, true, text);
  }

  read(): Promise<Content[]> {
    return readMembers(this.urlsFrom(0), "notes/");
  }
}

/** One program with `RaftKV.open`. It gets its settings as options. */
export class LoneStore extends Deployment {
  readonly #url = this.urlsFrom(0)[0]!;

  async start(env: Variables): Promise<void> {
    const isSetting = (name: string) => name.startsWith("RAFTKV_");
    const options: Record<string, string> = { directory: `${this.disks}/store` };
    const others: Record<string, string> = {};
    for (const [name, value] of Object.entries(env)) {
      if (!isSetting(name)) others[name] = value;
      else options[fieldOf(name.slice(7).toLowerCase().replaceAll("_", "-"))] = value;
    }
    const args = [`${this.ports[0]}`, JSON.stringify(options)];
    const program = this.run(new URL("./lone_store.ts", import.meta.url), args, others);
    await until("the program to serve", async () => program.hasEnded || await this.read());
    if (program.hasEnded) throw new Error(program.stderr);
  }

  async write(note: string): Promise<void> {
    const response = await fetch(this.#url, { method: "POST", body: note });
    assertEquals([response.status, await response.text()], [200, ""]);
  }

  async read(): Promise<Content[]> {
    return [await (await fetch(this.#url)).json()];
  }
}

async function untilReady(urls: readonly string[]): Promise<void> {
  for (const url of urls) {
    await until(`${url} to be ready`, async () => {
      const response = await fetch(`${url}/readyz`);
      await response.body?.cancel();
      return response.ok;
    });
  }
}

function readMembers(urls: readonly string[], prefix: string): Promise<Content[]> {
  return Array.fromAsync(urls, async (url) => {
    const options = { discover: false, token: ROOT_TOKEN, timeoutMs: 60_000 };
    await using kv = connect({ endpoints: [url], ...options });
    const notes = await Array.fromAsync(kv.list({ prefix }), ({ value }) => value as string);
    return { storeId: (await kv.status()).storeId!, notes };
  });
}
