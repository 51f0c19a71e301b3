// The name by which a CA that is derived from the cluster secret is recognized, also in a file.

/** The start of the common name of a derived CA. */
export const DERIVED_CA_NAME_PREFIX = "RaftKV derived CA";
