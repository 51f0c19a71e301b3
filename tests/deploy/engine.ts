// A container engine with the features that three nodes need: each container has a network, mounts
// and processes of its own. It runs as the first process of such namespaces, so that all it creates
// is gone when it ends.

import { join } from "node:path";
import { Program } from "../support/harness/program.ts";
import type { Service } from "./compose_file.ts";
import { baseMountsOf, type Image } from "./image.ts";
import { addToNetwork, openNetwork } from "./namespaces.ts";

/** Exit code and output of a program in a container. */
export interface Ended {
  readonly code: number;
  readonly output: string;
}

/** A container that was started. */
export class Container {
  readonly #program: Program;
  readonly #user: string;
  readonly #variables: readonly string[];

  constructor(program: Program, { user, variables }: {
    readonly user: string;
    readonly variables: readonly string[];
  }) {
    this.#program = program;
    this.#user = user;
    this.#variables = variables;
  }

  /** Output of its first process so far. */
  get log(): string {
    return this.#program.stdout + this.#program.stderr;
  }

  /** The id of its first process, outside the container. */
  get pid(): number {
    const { pid } = this.#program;
    return Number(Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`));
  }

  /** Sends a signal to its first process and waits for its end. */
  async end(signal: Deno.Signal): Promise<Ended> {
    Deno.kill(this.pid, signal);
    return await this.ended();
  }

  /** Waits until its first process has ended. */
  async ended(): Promise<Ended> {
    const { code } = await this.#program.ended;
    return { code, output: this.log };
  }

  /** The words that run the program after them in it. */
  get execPrefix(): readonly string[] {
    const [uid, gid] = this.#user.split(":");
    return [
      ...["env", "-i", ...this.#variables, "nsenter", `--target=${this.pid}`],
      ...[
        "--net",
        "--pid",
        "--mount",
        "--root",
        "--wd",
        `--setuid=${uid}`,
        `--setgid=${gid}`,
        "--",
      ],
    ];
  }

  /** Runs another program in it, as `docker exec` does. */
  async exec(command: readonly string[]): Promise<Ended> {
    const program = new Program("env", [...this.execPrefix, ...command]);
    const { code } = await program.ended;
    return { code, output: program.stdout + program.stderr };
  }
}

/** Starts containers of one image. */
export class Engine {
  readonly #image: Image;
  readonly #services: Readonly<Record<string, Service>>;
  readonly #volumes: string;
  readonly #networked = new Set<string>();

  /** @param volumes An empty directory for them. */
  constructor(image: Image, { services, volumes }: {
    readonly services: Readonly<Record<string, Service>>;
    readonly volumes: string;
  }) {
    this.#image = image;
    this.#services = services;
    this.#volumes = volumes;
    const hosts = Object.keys(services).map((name) => `${this.addressOf(name)} ${name}\n`);
    Deno.writeTextFileSync(join(image.root, "etc/hosts"), `127.0.0.1 localhost\n${hosts.join("")}`);
    Deno.writeTextFileSync(join(image.root, "etc/nsswitch.conf"), "hosts: files dns\n");
  }

  /** Makes the network on which the containers meet. */
  async open(): Promise<void> {
    await openNetwork("10.0.0.1");
  }

  /**
   * Starts the container of a service, with what an earlier one left in its volumes.
   *
   * @param environment Changes to its variables; null removes one.
   */
  async start(
    name: string,
    environment: Readonly<Record<string, string | null>> = {},
  ): Promise<Container> {
    const service = this.#services[name];
    if (service === undefined) throw new Error(`There is no service ${name}`);
    await this.#connect(name, service);
    const { root, env, entrypoint, command } = this.#image;
    const { user = this.#image.user } = service;
    const whole = service.entrypoint === undefined
      ? [...entrypoint, ...service.command ?? command]
      : [...service.entrypoint, ...service.command ?? []];
    const mounts = service.volumes.map((volume) => this.#mountOf(volume)).join("\n");
    const script = `
      ${service.read_only ? `mount --bind -o ro "${root}" "${root}"` : ""}
      ${baseMountsOf(root)}
      ${mounts}
      exec chroot --userspec=${user} "${root}" "$@"`;
    const variables = Object.entries({ ...env, ...service.environment, ...environment })
      .filter(([, value]) => value !== null)
      .map(([variable, value]) => `${variable}=${value}`);
    const program = new Program("ip", [
      ...["netns", "exec", name, "env", "-i", ...variables],
      ...["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", script, "sh"],
      ...whole,
    ]);
    return new Container(program, { user, variables });
  }

  /** Runs the services that must have completed before a service starts. */
  async runDependenciesOf(service: string): Promise<void> {
    for (const name of Object.keys(this.#services[service]?.depends_on ?? {})) {
      await this.runDependenciesOf(name);
      const { code, output } = await (await this.start(name)).ended();
      if (code !== 0) throw new Error(`The service ${name} has failed: ${output}`);
    }
  }

  /** Gives a service its network, once, and opens its ports on this side. */
  async #connect(name: string, { ports }: Service): Promise<void> {
    if (this.#networked.has(name)) return;
    this.#networked.add(name);
    const address = this.addressOf(name);
    await addToNetwork(name, address);
    for (const published of ports) {
      const [hostname = "", port, target] = published.split(":");
      const listener = Deno.listen({ hostname, port: Number(port) });
      void passOn(listener, { hostname: address, port: Number(target) });
    }
  }

  /** Returns the address of the container of a service. */
  addressOf(name: string): string {
    return `10.0.0.${Object.keys(this.#services).indexOf(name) + 11}`;
  }

  /** A new volume takes the owner of the directory that it is mounted over. */
  #mountOf(volume: string): string {
    const [name = "", path = "", mode] = volume.split(":");
    const directory = join(this.#volumes, name);
    const target = join(this.#image.root, path);
    Deno.mkdirSync(target, { recursive: true });
    const { uid, gid, mode: permissions } = Deno.statSync(target);
    try {
      Deno.mkdirSync(directory);
      Deno.chownSync(directory, uid, gid);
      Deno.chmodSync(directory, (permissions ?? 0) & 0o777);
    } catch (error) {
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    }
    const bind = `mount --bind "${directory}" "${target}"`;
    return mode === "ro" ? `${bind}\nmount -o remount,bind,ro "${target}"` : bind;
  }
}

/** Forwards each connection to `target`. */
async function passOn(listener: Deno.Listener, target: Deno.ConnectOptions): Promise<void> {
  for await (const client of listener) {
    Deno.connect(target).then(
      (server) => {
        client.readable.pipeTo(server.writable).catch(() => {});
        server.readable.pipeTo(client.writable).catch(() => {});
      },
      () => client.close(),
    );
  }
}
