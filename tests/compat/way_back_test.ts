// The last release on a directory of today's. tests/long has the other releases, and clusters.

import { THIRD_RELEASE } from "./release.ts";
import { rollBack, testWith } from "./way_back.ts";

testWith(
  THIRD_RELEASE,
  "a directory opens until the upgrade, and is then refused unchanged",
  rollBack,
);
