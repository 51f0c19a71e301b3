/** The status codes that nodes send. */
export type StatusCode =
  | 200
  | 204
  | 304
  | 400
  | 403
  | 404
  | 405
  | 408
  | 409
  | 410
  | 412
  | 413
  | 415
  | 422
  | 429
  | 431
  | 500
  | 503
  | 507;

/** Reason phrases. */
export declare const STATUS_TEXT: Readonly<Record<StatusCode, string>>;
