// The client of an S3-compatible bucket. It uses only the four requests that all providers serve alike:
// no multipart uploads, batch deletes, conditional writes or newer checksum headers.

import { AwsV4Signer } from "aws4fetch";
import { createHash } from "node:crypto";
import { errorMessageOf } from "@raftkv/core";
import type { Bucket, BucketAddress, KeyedRequest } from "./bucket.ts";
import { seal, unseal } from "./system_seal.ts";
import { describeFlagEnvAndOption } from "@raftkv/core/api/setting-names";

/** A response, with its whole body. */
interface BucketResponse {
  readonly status: number;
  /** Whether it is a success, and not the web page of a proxy or of another server. */
  readonly isOk: boolean;
  readonly headers: Headers;
  readonly bytes: Uint8Array;
}

const NOT_A_BUCKET = `The server does not respond as an S3 bucket: Check ${
  describeFlagEnvAndOption("--backup-endpoint")
}`;
const CHECK_REGION = `Check ${describeFlagEnvAndOption("--backup-region")}`;
const CHECK_CREDENTIALS =
  "Check the access key and its rights to list, get, put and delete objects";

/** What helps against each error code of S3. */
const ADVICE_BY_CODE: Readonly<Record<string, string>> = {
  AccessDenied: CHECK_CREDENTIALS,
  InvalidAccessKeyId: "The provider does not know the access key",
  SignatureDoesNotMatch: "The secret of the access key is wrong",
  ExpiredToken: "The session token has expired",
  NoSuchBucket: `Create the bucket, or correct ${describeFlagEnvAndOption("--backup-url")}`,
  PermanentRedirect: CHECK_REGION,
  AuthorizationHeaderMalformed: CHECK_REGION,
  RequestTimeTooSkewed: "Correct the clock of this machine",
};

/** A bucket behind the runtime's `fetch`, and so behind the proxy and the CAs of the process. */
export class SystemBucket implements Bucket {
  readonly #address: BucketAddress;

  constructor(address: BucketAddress) {
    this.#address = address;
  }

  async put(name: string, bytes: Uint8Array, { key, signal }: KeyedRequest): Promise<void> {
    const body = await seal(bytes, { name, key });
    // Some providers check no other digest of the body.
    const headers = { "content-md5": createHash("md5").update(body).digest("base64") };
    const response = await this.#send("PUT", this.#pathOf(name), { body, headers, signal })
      .finally(() => free(body));
    if (!response.isOk || !response.headers.has("etag")) throw failureOf(response);
  }

  async get(name: string, { key, signal }: KeyedRequest): ReturnType<Bucket["get"]> {
    const response = await this.#send("GET", this.#pathOf(name), { signal });
    if (response.isOk) {
      return await unseal(response.bytes, { name, key }).finally(() => free(response.bytes)) ??
        "damaged";
    }
    if (errorCodeOf(response) === "NoSuchKey") return "missing";
    throw failureOf(response);
  }

  async list(
    ...[start, { after, signal }]: Parameters<Bucket["list"]>
  ): ReturnType<Bucket["list"]> {
    const { prefix } = this.#address;
    const page = after === null ? "" : `&continuation-token=${encodeURIComponent(after)}`;
    const query = `?list-type=2&prefix=${encodeURIComponent(prefix + start)}${page}`;
    const response = await this.#send("GET", query, { signal });
    const xml = decoder.decode(response.bytes);
    const next = textOf(xml, "NextContinuationToken") || null;
    const isLast = textOf(xml, "IsTruncated") === "false";
    // Anything else, such as a web page, must not pass for an empty bucket.
    const isWhole = xml.includes("</ListBucketResult>") && (isLast || next !== null);
    if (!response.isOk || !isWhole) throw failureOf(response);
    const objects = xml.split("<Contents>").slice(1).map((item) => ({
      name: textOf(item, "Key").slice(prefix.length),
      sizeBytes: Number(textOf(item, "Size")),
      modifiedMs: Date.parse(textOf(item, "LastModified")),
    }));
    return { objects, next: isLast ? null : next };
  }

  async remove(name: string, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    const response = await this.#send("DELETE", this.#pathOf(name), { signal });
    if (!response.isOk && errorCodeOf(response) !== "NoSuchKey") throw failureOf(response);
  }

  #pathOf(name: string): string {
    return `/${this.#address.prefix}${name}`;
  }

  async #send(
    method: string,
    path: string,
    { body, headers = {}, signal }: {
      readonly body?: Uint8Array;
      readonly headers?: Record<string, string>;
      readonly signal: AbortSignal;
    },
  ): Promise<BucketResponse> {
    const { endpoint, bucket, region, credentials } = this.#address;
    const url = `${endpoint}/${bucket}${path}`;
    const signer = new AwsV4Signer({
      method,
      url,
      headers,
      service: "s3",
      region,
      ...credentials(),
    });
    const signed = await signer.sign();
    try {
      const response = await fetch(signed.url, {
        method,
        headers: signed.headers,
        body: body as BodyInit ?? null,
        redirect: "manual",
        signal,
      });
      const { ok, status, headers } = response;
      const isOk = ok && !headers.get("content-type")?.includes("html");
      return { status, isOk, headers, bytes: await response.bytes() };
    } catch (error) {
      signal.throwIfAborted();
      const cause = errorMessageOf(error instanceof Error ? error.cause ?? error : error);
      // The start of the message has the URL of the object, which differs for each attempt.
      const reason = cause.replace(/^.*for url \(\S*\): /s, "");
      const advice = reason.includes("UnknownIssuer")
        ? ": Set DENO_CERT to the file of its CA"
        : "";
      throw new Error(`Cannot reach ${endpoint}: ${reason}${advice}`);
    }
  }
}

const decoder = new TextDecoder();

/** Frees an object at once, so that its memory serves the next one. */
function free({ buffer }: Uint8Array): void {
  (buffer as ArrayBuffer).transfer(0);
}

/** Returns the error for a response. It leaves out the provider's message, which may quote credentials. */
function failureOf(response: BucketResponse): Error {
  const code = errorCodeOf(response);
  if (code === null) {
    const advice = response.status >= 500
      ? "The provider has failed"
      : response.status === 413
      ? "Let the proxy before the bucket pass requests of 2 MiB"
      : NOT_A_BUCKET;
    return new Error(`HTTP ${response.status}: ${advice}`);
  }
  const advice = Object.hasOwn(ADVICE_BY_CODE, code) ? `: ${ADVICE_BY_CODE[code]}` : "";
  return new Error(`HTTP ${response.status} ${code}${advice}`);
}

function errorCodeOf({ bytes }: BucketResponse): string | null {
  const xml = decoder.decode(bytes.subarray(0, 4_096));
  const code = textOf(xml, "Code");
  return /<Error[\s>]/.test(xml) && /^[\w.]{1,64}$/.test(code) ? code : null;
}

/** Returns the text of the first element of a name; empty if there is none. */
function textOf(xml: string, element: string): string {
  const [, rest = ""] = xml.split(`<${element}>`, 2);
  return rest.split("<", 1)[0]!.replaceAll("&amp;", "&");
}
