// The names of the options that each write of the client accepts. A write passes its list to
// `checkOptionNames` before it sends or changes anything. Reads accept any name.
//
// Each list is written out, since the compiler does not look for extra names in a spread.

import type { CertificateOptions, TokenOptions } from "./auth.ts";
import type { BulkOptions } from "./bulk/send.ts";
import type { Claim, ClaimOptions } from "./lease/claim.ts";
import type { RegisterOptions, Registration } from "./lease/registration.ts";
import type { Kv } from "./kv.ts";
import type { OptionNames } from "./option_names.ts";
import type { ElectOptions, LeaseOptions, PutOptions, RemoveOptions } from "./options.ts";
import type { RequestOptions } from "./request_options.ts";
import type { Selection } from "./txn/selection.ts";
import type { IncrementBounds, put, remove } from "./txn/txn_operation.ts";

/** The names of the options that a function takes as its argument number `At`. */
type OptionNamesAt<Write extends (...args: never) => unknown, At extends number> = OptionNames<
  NonNullable<Parameters<Write>[At]>
>;

export const REQUEST_OPTIONS: OptionNames<RequestOptions> = {
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const PUT_OPTIONS: OptionNames<PutOptions> = {
  ifUnchanged: true,
  ttl: true,
  lease: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const DELETE_OPTIONS: OptionNames<RemoveOptions> = {
  ifUnchanged: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const UPDATE_OPTIONS: OptionNamesAt<Kv["update"], 2> = {
  ttl: true,
  lease: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const INCREMENT_OPTIONS: OptionNamesAt<Kv["increment"], 1> = {
  delta: true,
  min: true,
  max: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

/** The keys of a deletion or a condition. Without a misspelled `end`, the range would be open. */
export const SELECTION_OPTIONS: OptionNames<Selection> = { prefix: true, start: true, end: true };

export const TXN_PUT_OPTIONS: OptionNamesAt<typeof put, 2> = {
  ttl: true,
  lease: true,
  prevKv: true,
};

export const TXN_REMOVE_OPTIONS: OptionNamesAt<typeof remove, 1> = { prevKv: true };

export const TXN_INCREMENT_OPTIONS: OptionNames<IncrementBounds> = {
  delta: true,
  min: true,
  max: true,
};

export const BULK_OPTIONS: OptionNames<BulkOptions> = { signal: true, onProgress: true };

export const LEASE_OPTIONS: OptionNames<LeaseOptions> = {
  ttl: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const LOCK_OPTIONS: OptionNames<ClaimOptions> = { ttl: true, signal: true, timeoutMs: true };

export const ELECT_OPTIONS: OptionNames<ElectOptions> = {
  value: true,
  ttl: true,
  signal: true,
  timeoutMs: true,
};

export const RELEASE_OPTIONS: OptionNamesAt<Claim["release"], 0> = {
  confirm: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const REGISTER_OPTIONS: OptionNames<RegisterOptions> = {
  ttl: true,
  signal: true,
  timeoutMs: true,
};

export const REGISTRATION_SET_OPTIONS: OptionNamesAt<Registration["set"], 1> = {
  signal: true,
  timeoutMs: true,
};

export const TOKEN_OPTIONS: OptionNames<TokenOptions> = {
  roles: true,
  ttl: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};

export const CERTIFICATE_OPTIONS: OptionNames<CertificateOptions> = {
  roles: true,
  ttl: true,
  commonName: true,
  signal: true,
  timeoutMs: true,
  requestId: true,
};
