// The last release on a directory of today's. tests/long has the first release, and clusters.

import { rollBack, testWith } from "./way_back.ts";

testWith("25ac5b1", "a directory opens until the upgrade, and is then refused unchanged", rollBack);
