// An S3 server in the test's process, on loopback, with one bucket. It checks the id of the access key
// but no signature: tests/buckets does that against real servers.

import { createHash } from "node:crypto";

/** A request that the server has received. */
export interface S3Request {
  /** `LIST` is a `GET` of the bucket itself. */
  readonly method: "PUT" | "GET" | "DELETE" | "LIST";
  /** The name of the object with its prefix, or the start of the names to list. */
  readonly key: string;
  readonly headers: Headers;
  readonly body: Uint8Array;
}

/** An object in the bucket. */
export interface S3Object {
  bytes: Uint8Array;
  modifiedMs: number;
}

/**
 * Decides the response to a request. Without a result, the server responds as usual. `serve` carries
 * the request out, so a hook can lose or change a true response.
 */
export type S3Hook = (
  request: S3Request,
  serve: () => Response,
) => Response | void | Promise<Response | void>;

/** Returns an error response of S3, such as `s3Error(403, "AccessDenied")`. */
export function s3Error(status: number, code: string, message = code): Response {
  return xmlResponse(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`, status);
}

/** Use it as `await using s3 = new FakeS3()`. */
export class FakeS3 implements AsyncDisposable {
  readonly bucket = "backups";
  /** The prefix that `env` and `options` name. */
  readonly prefix = "store/";
  /** The objects by their names, which include the prefix. */
  readonly objects = new Map<string, S3Object>();
  /** All requests, in the order of their arrival. */
  readonly requests: S3Request[] = [];
  /** Sees each request before the server does. */
  hook: S3Hook | null = null;
  /** The number of objects in a full page of a listing. */
  pageSize = 1_000;
  /** The only access key that the server knows. */
  accessKeyId = "fake-access-key-id";
  readonly #stopped = Promise.withResolvers<void>();
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) => Promise.race([this.#onRequest(request), this.hang()]),
  );

  get endpoint(): string {
    return `http://127.0.0.1:${this.#server.addr.port}`;
  }

  /** The options of an embedded store that backs up to this server. */
  get options() {
    return {
      backupUrl: `s3://${this.bucket}/${this.prefix}`.slice(0, -1),
      backupEndpoint: this.endpoint,
      backupKey: "fake-backup-key-0123456789abcdefghij",
      backupAccessKeyId: this.accessKeyId,
      backupSecretAccessKey: "fake-secret-access-key",
    };
  }

  /** The variables of a node or a command that uses this server. */
  get env() {
    const { options } = this;
    return {
      RAFTKV_BACKUP_URL: options.backupUrl,
      RAFTKV_BACKUP_ENDPOINT: options.backupEndpoint,
      RAFTKV_BACKUP_KEY: options.backupKey,
      RAFTKV_BACKUP_ACCESS_KEY_ID: options.backupAccessKeyId,
      RAFTKV_BACKUP_SECRET_ACCESS_KEY: options.backupSecretAccessKey,
    };
  }

  /** Returns a response that comes only when the server stops: `s3.hook = () => s3.hang()`. */
  hang(): Promise<Response> {
    return this.#stopped.promise.then(() => s3Error(503, "ServiceUnavailable"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.resolve();
    await this.#server.shutdown();
  }

  async #onRequest(received: Request): Promise<Response> {
    const { pathname, searchParams } = new URL(received.url);
    const [, bucket, ...path] = decodeURIComponent(pathname).split("/");
    const isList = searchParams.get("list-type") === "2";
    const body = await received.bytes().catch(() => null);
    if (body === null) return s3Error(400, "IncompleteBody");
    const request: S3Request = {
      method: isList ? "LIST" : received.method as S3Request["method"],
      key: isList ? searchParams.get("prefix") ?? "" : path.join("/"),
      headers: new Headers(received.headers),
      body,
    };
    this.requests.push(request);
    const serve = () => {
      if (!request.headers.get("authorization")?.includes(`Credential=${this.accessKeyId}/`)) {
        return s3Error(403, "InvalidAccessKeyId");
      }
      if (bucket !== this.bucket) return s3Error(404, "NoSuchBucket");
      if (isList) return this.#list(request.key, searchParams.get("continuation-token"));
      return this.#serveObject(request);
    };
    return await this.hook?.(request, serve) ?? serve();
  }

  #serveObject({ method, key, headers, body }: S3Request): Response {
    if (method === "PUT") {
      const digest = createHash("md5").update(body).digest();
      if (headers.get("content-md5") !== digest.toBase64()) return s3Error(400, "BadDigest");
      this.objects.set(key, { bytes: body, modifiedMs: Date.now() });
      return new Response(null, { headers: { etag: `"${digest.toHex()}"` } });
    }
    if (method === "DELETE") {
      this.objects.delete(key);
      return new Response(null, { status: 204 });
    }
    const object = this.objects.get(key);
    return object ? new Response(object.bytes as BodyInit) : s3Error(404, "NoSuchKey");
  }

  #list(start: string, token: string | null): Response {
    // Like a real token, it has characters that need escaping in both XML and a URL.
    const after = token?.replace(/^a&b\+c=/, "") ?? "";
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(start) && key > after);
    const page = keys.sort().slice(0, this.pageSize);
    const contents = page.map((key) => {
      const { bytes, modifiedMs } = this.objects.get(key)!;
      const modified = `<LastModified>${new Date(modifiedMs).toISOString()}</LastModified>`;
      return `<Contents><Key>${key}</Key>${modified}<Size>${bytes.length}</Size></Contents>`;
    });
    const isTruncated = page.length < keys.length;
    const next = `<NextContinuationToken>a&amp;b+c=${page.at(-1)}</NextContinuationToken>`;
    const head = `<IsTruncated>${isTruncated}</IsTruncated>${isTruncated ? next : ""}`;
    return xmlResponse(`<ListBucketResult>${head}${contents.join("")}</ListBucketResult>`, 200);
  }
}

function xmlResponse(xml: string, status: number): Response {
  const headers = { "content-type": "application/xml" };
  return new Response(`<?xml version="1.0" encoding="UTF-8"?>\n${xml}`, { status, headers });
}
