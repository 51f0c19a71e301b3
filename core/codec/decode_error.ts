// The errors of all decoders.

/** The bytes do not match their format. */
export class DecodeError extends Error {
  /** The class, for messages. */
  override readonly name: string = "DecodeError";
  /** The fault, without its offset. */
  readonly reason: string;
  /** The offset of the fault in the decoded bytes. */
  readonly offsetBytes: number;

  /** Takes the fault ("Length passes the end") and its offset. */
  constructor(reason: string, offsetBytes: number) {
    super(`Cannot decode at byte ${offsetBytes}: ${reason}`);
    this.reason = reason;
    this.offsetBytes = offsetBytes;
  }
}

/** A format's version, and the newest one that this release reads. */
export interface NewerVersion {
  /** The version of the bytes. */
  readonly version: number;
  /** The newest known version. */
  readonly versionMax: number;
}

/** A snapshot is not damaged, but a later release or another state machine wrote it. */
export class UnknownFormatError extends DecodeError {
  /** Always `UnknownFormatError`. */
  override readonly name = "UnknownFormatError";
  /** The version of a later release; null for another state machine. */
  readonly newer: NewerVersion | null;

  /** Builds the message. */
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
