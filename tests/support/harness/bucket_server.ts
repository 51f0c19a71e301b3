// A real S3-compatible server on loopback, with one empty bucket. It sends no telemetry, and looks for no
// updates.

import { AwsV4Signer } from "aws4fetch";
import { rmSync } from "node:fs";
import { createAuthority, issue } from "../../../transport/issue/x509.ts";
import { Ports } from "./ports.ts";
import { Program } from "./program.ts";
import { TemporaryDirectory } from "./temporary_directory.ts";
import { until } from "./until.ts";

/** The program of MinIO or of SeaweedFS. */
export type BucketProgram = "minio" | "weed";

const BUCKET = "backups";
const CREDENTIALS = { accessKeyId: "test-access-key", secretAccessKey: "test/secret+access=key" };

/** A running server. */
export class BucketServer implements AsyncDisposable {
  readonly endpoint: string;
  /** The variables with which a process of Deno trusts the server's certificate. */
  readonly trust: Readonly<Record<string, string>> = {};
  readonly #owned = new AsyncDisposableStack();
  readonly #directory = this.#owned.use(new TemporaryDirectory());
  readonly #ports = this.#owned.use(new Ports()).numbers;
  readonly #program: Program;
  readonly #client: Deno.HttpClient;

  private constructor(program: BucketProgram, hasTls: boolean) {
    const { path } = this.#directory;
    const authority = createAuthority();
    if (hasTls) {
      const { cert, key } = issue(authority.key, { name: "s3", hosts: ["127.0.0.1"], days: 1 });
      this.#directory.write("public.crt", cert);
      this.#directory.write("private.key", key);
      this.trust = { DENO_CERT: this.#directory.write("ca.pem", authority.cert) };
    }
    this.#client = this.#owned.use(Deno.createHttpClient({ caCerts: [authority.cert] }));
    this.endpoint = `${hasTls ? "https" : "http"}://127.0.0.1:${this.#ports[0]}`;
    Deno.mkdirSync(`${path}/data`);
    this.#program = this.#owned.use(program === "minio" ? this.#runMinio() : this.#runWeed());
  }

  /** Starts a server, and waits until it stores objects. Only MinIO can have TLS here. */
  static async start(program: BucketProgram, { hasTls = false } = {}): Promise<BucketServer> {
    const server = new BucketServer(program, hasTls);
    try {
      await until(`${program} to create a bucket`, () => server.#put(BUCKET));
      // A new SeaweedFS takes one object, and holds the next until it has all its volumes, after 15 s.
      for (const name of ["foreign-1.txt", "foreign-2.txt"]) {
        await until(`${program} to store an object`, () => server.#put(`${BUCKET}/${name}`));
      }
      return server;
    } catch (cause) {
      await server[Symbol.asyncDispose]();
      throw new Error(`Cannot start ${program}: ${server.#program.stderr.slice(-2_000)}`, {
        cause,
      });
    }
  }

  get pid(): number {
    return this.#program.pid;
  }

  /** Returns the variables of a node that keeps its backups below a prefix. */
  envOf(prefix: string): Record<string, string> {
    return {
      RAFTKV_BACKUP_URL: `s3://${BUCKET}/${prefix}`,
      RAFTKV_BACKUP_ENDPOINT: this.endpoint,
      RAFTKV_BACKUP_KEY: "test-backup-key-0123456789abcdefghij",
      RAFTKV_BACKUP_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      RAFTKV_BACKUP_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
      ...this.trust,
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #runMinio(): Program {
    const { path } = this.#directory;
    const flags = ["--address", `127.0.0.1:${this.#ports[0]}`, "--certs-dir", path];
    return new Program("minio", ["server", ...flags, `${path}/data`], {
      env: {
        HOME: path,
        MINIO_ROOT_USER: CREDENTIALS.accessKeyId,
        MINIO_ROOT_PASSWORD: CREDENTIALS.secretAccessKey,
        MINIO_UPDATE: "off",
        MINIO_CALLHOME_ENABLE: "off",
        MINIO_BROWSER: "off",
      },
    });
  }

  #runWeed(): Program {
    const { path } = this.#directory;
    const { accessKeyId: accessKey, secretAccessKey: secretKey } = CREDENTIALS;
    const user = { name: "test", credentials: [{ accessKey, secretKey }], actions: ["Admin"] };
    const ports = ["s3", "master", "volume", "filer"].flatMap((part, at) => {
      const [http, grpc] = this.#ports.slice(2 * at);
      // No flag moves these sockets, and a killed server leaves them behind.
      this.#owned.defer(() => rmSync(`/tmp/seaweedfs-${part}-grpc-${grpc}.sock`, { force: true }));
      return [`-${part}.port=${http}`, `-${part}.port.grpc=${grpc}`];
    });
    return new Program("weed", [
      "-logtostderr",
      "server",
      "-ip=127.0.0.1",
      "-ip.bind=127.0.0.1",
      "-master.telemetry=false",
      "-master.volumeSizeLimitMB=64",
      "-volume.max=32",
      "-volume.minFreeSpace=1MiB",
      `-dir=${path}/data`,
      `-filer.localSocket=${path}/filer.sock`,
      "-s3",
      `-s3.config=${this.#directory.write("s3.json", JSON.stringify({ identities: [user] }))}`,
      `-s3.localSocket=${path}/s3.sock`,
      "-s3.port.iceberg=0",
      ...ports,
    ], { cwd: path, env: { HOME: path, TMPDIR: path } });
  }

  async #put(path: string): Promise<boolean> {
    const request = { method: "PUT", body: path === BUCKET ? null : "not a backup" };
    const url = `${this.endpoint}/${path}`;
    const place = { url, service: "s3", region: "us-east-1" };
    const { headers } = await new AwsV4Signer({ ...request, ...place, ...CREDENTIALS }).sign();
    const response = await fetch(url, { ...request, headers, client: this.#client });
    await response.body?.cancel();
    return response.ok || response.status === 409;
  }
}
