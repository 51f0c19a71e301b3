// The errors of all decoders.

/** The bytes do not match their format. */
export class DecodeError extends Error {
  /** The name of the error class, as shown in messages. */
  override readonly name: string = "DecodeError";
  /** What is wrong with the bytes: the message without its offset. */
  readonly reason: string;
  /** The position in the input at which decoding failed. */
  readonly offsetBytes: number;

  /** Takes what is wrong ("Unexpected end of data") and the position at which decoding failed. */
  constructor(reason: string, offsetBytes: number) {
    super(`Cannot decode at byte ${offsetBytes}: ${reason}`);
    this.reason = reason;
    this.offsetBytes = offsetBytes;
  }
}

/**
 * The format version of data that is too new to read, and the newest version that this release
 * reads.
 */
interface NewerVersion {
  /** The format version that the data was written in. */
  readonly version: number;
  /** The newest format version that this release reads. */
  readonly versionMax: number;
}

/**
 * A snapshot is not corrupt, but cannot be read: a later release or a different state machine wrote
 * it.
 */
export class UnknownFormatError extends DecodeError {
  /** Always `UnknownFormatError`. */
  override readonly name = "UnknownFormatError";
  /** The format versions, if a later release wrote the snapshot. Null if another state machine did. */
  readonly newer: NewerVersion | null;

  /** Builds the message, which asks for an upgrade if `newer` is given. */
  constructor(newer: NewerVersion | null) {
    super(
      newer === null
        ? "Snapshot is of another state machine"
        : `Snapshot is of version ${newer.version}, and this release reads up to ${newer.versionMax}: Upgrade it`,
      0,
    );
    this.newer = newer;
  }
}
