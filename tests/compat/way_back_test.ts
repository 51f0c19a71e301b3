// The last release of an older cluster version on a directory of today's.
// tests/long has the other releases, and clusters.

import { OUTDATED_RELEASES, rollBack, testWith } from "./way_back.ts";

testWith(
  OUTDATED_RELEASES.at(-1)!,
  "a directory opens until the upgrade, and is then refused unchanged",
  rollBack,
);
