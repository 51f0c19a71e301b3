// An S3-compatible bucket, as a node uses it. Each method is one request, and everything that it stores
// is encrypted.

/** The place of a bucket, and the credentials for it. */
export interface BucketAddress {
  /** The URL of the provider, without a path. */
  readonly endpoint: string;
  /** The region that signatures name. */
  readonly region: string;
  /** The name of the bucket. */
  readonly bucket: string;
  /** The start of all names, which is empty or ends with a slash. */
  readonly prefix: string;
  /** Returns the credentials for the next request. */
  readonly credentials: () => {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
}

/** The objects below one prefix. A failed request rejects with the cause, which holds no secret. */
export interface Bucket {
  /** Encrypts bytes with `key`, and stores them. */
  put(name: string, bytes: Uint8Array, request: KeyedRequest): Promise<void>;
  /**
   * Returns the decrypted bytes of an object: `missing` if there is none, and `damaged` if it was
   * changed or renamed.
   */
  get(name: string, request: KeyedRequest): Promise<Uint8Array | "missing" | "damaged">;
  /** Returns one page of the objects whose names begin with `start`. `after` is the last page's `next`. */
  list(
    start: string,
    request: { readonly after: string | null; readonly signal: AbortSignal },
  ): Promise<{ readonly objects: readonly BucketObject[]; readonly next: string | null }>;
  /** Removes an object, if there is one. */
  remove(name: string, request: { readonly signal: AbortSignal }): Promise<void>;
}

/** A request that encrypts or decrypts. */
export interface KeyedRequest {
  /** The backup key. */
  readonly key: string;
  /** Aborts the request. */
  readonly signal: AbortSignal;
}

/** An object in a listing. */
export interface BucketObject {
  /** Its name, without the prefix. */
  readonly name: string;
  /** Its stored size. */
  readonly sizeBytes: number;
  /** When it was stored, by the provider's clock, in milliseconds since 1970. */
  readonly modifiedMs: number;
}
