// The versions of the state by name, from the table in `../versions.ts`.

import { LATEST_VERSION, type VersionName, VERSIONS } from "../versions.ts";

/** @ignore The names are those of `../versions.ts`, which is not a public entry point. */
type StateVersions = Readonly<Record<VersionName | "latest", number>>;

/** The versions of the state, each named by what it adds. `latest` is the newest that this release reads. */
export const STATE_VERSIONS: StateVersions = Object.fromEntries(
  Object.entries({ ...VERSIONS, latest: LATEST_VERSION }).map(([name, { state }]) => [name, state]),
) as StateVersions;
